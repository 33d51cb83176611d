/**
 * Lets a test follow a page of the manual. The test takes the page's blocks in order, each by some text that it contains, and
 * `end()` fails if one is left. It passes over two kinds: a block that directly follows a line `<!-- not run: REASON -->`, and the
 * complete `ts` programs of docs/using with their output, which examples.test.ts runs.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { format } from 'node:util';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startupCaches } from '../../deploy/testing/startup-caches.ts';
import { readPage, root } from './markdown.ts';

export interface Block {
  readonly language: string;
  readonly text: string;
  readonly line: number;
}

export interface Program {
  readonly child: ChildProcess;
  readonly closed: Promise<unknown[]>;
  stdout: string;
  stderr: string;
  /** Waits until stdout or stderr matches, and returns the match. Fails if the program ends first. */
  prints(pattern: RegExp): Promise<RegExpExecArray>;
}

export const needsBash = { skip: process.platform === 'win32' && 'needs bash' };

/** The blocks that a test of this page has to take. */
export function blocksToRun(page: string): Block[] {
  const markdown = readPage(page);
  const fences = [...markdown.matchAll(/^( *<!-- not run: \S[^\n]* -->\n)?( *)```(\w*)\n(.*?)^ *```$/gms)];
  const isProgram = (fence) => fence?.[3] === 'ts' && /^(docs\/using\/|README)/.test(page);
  const isOutputOf = (program, fence) => fence[3] === 'text' && fence.index === program.index + program[0].length + 2;
  return fences
    .filter((fence, index) => !isProgram(fences[index - 1]) || !isOutputOf(fences[index - 1], fence))
    .filter((fence) => fence[1] === undefined && !isProgram(fence))
    .map(({ 2: indent, 3: language, 4: text, index }) => ({
      language,
      text: text.replace(new RegExp(`^${indent}`, 'gm'), ''),
      line: markdown.slice(0, index).split('\n').length,
    }));
}

/**
 * The source of a function that runs a fragment with these names in scope. It first passes `keep` a function that evaluates code
 * inside the fragment, so the next fragment and the test see its variables, even while it still runs.
 */
export function fragmentFunction(fragment: string, names: readonly string[]): string {
  const body = fragment.replace(/^import (.*?) from ('.*?');/gms, (_, imported, from) => {
    const target = /^\w+$/.test(imported) ? `{ default: ${imported} }` : imported.replace('* as ', '');
    return `const ${target.replaceAll(' as ', ': ')} = await import(${from});`;
  });
  return `(async ({ ${names} }, keep) => { { keep((code) => eval(code));\n${body}\n} })`;
}

/** Waits for the line of JSON with which `fleetmq server` or `fleetmq dev` reports that it is ready. */
export async function readyLineOf(server: Program) {
  await waitFor('the server is ready', () => server.stdout.includes('\n') || server.child.stderr.closed);
  assert.notEqual(server.stdout, '', server.stderr);
  return JSON.parse(server.stdout.split('\n')[0]);
}

/** Passes a script's directory, umask, variables and functions on to the next, as one terminal would. */
const keepShellState = `
source "$GUIDE_STATE"
trap '{
  export -p; declare -f; umask -p; printf "cd %q\\n" "$PWD"
  for name in $(compgen -v | grep -vxFf <(bash -c "compgen -v") | grep -vE "^(BASH|PIPESTATUS|FUNCNAME)"); do declare -p $name; done
} > "$GUIDE_STATE"' EXIT`;

export class Guide implements AsyncDisposable {
  readonly #scratch = mkdtempSync(join(tmpdir(), 'fleetmq-guide-'));
  /** The reader's working directory and home. It is also this process's working directory once a fragment has run. */
  readonly directory = join(this.#scratch, 'home');
  /** An executable file here is on the PATH. */
  readonly bin = join(this.#scratch, 'bin');
  /** What stands in for the page's ports, hosts and paths. Nothing else may be replaced. */
  readonly replace: Record<string, string>;
  readonly env: Record<string, string>;
  /** The lines that fragments have passed to `console.log`. */
  readonly logged: string[] = [];
  readonly #page: string;
  readonly #blocks: Block[];
  readonly #programs: Program[] = [];
  // biome-ignore lint/security/noGlobalEval: the code is the manual's.
  #evaluate = (code: string) => eval(code);

  constructor(page: string, { replace = {}, env = {} } = {}) {
    this.#page = page;
    this.#blocks = blocksToRun(page);
    this.replace = replace;
    const PATH = `${this.bin}${delimiter}${process.env.PATH}`;
    this.env = { PATH, HOME: this.directory, GUIDE_STATE: join(this.#scratch, 'state'), ...startupCaches, ...env };
    mkdirSync(this.directory);
    mkdirSync(this.bin);
    writeFileSync(this.env.GUIDE_STATE, '');
    const launcher = `#!/bin/sh\nexec "${process.execPath}" "${join(root, 'apps/cli/src/main.ts')}" "$@"\n`;
    writeFileSync(join(this.bin, 'fleetmq'), launcher, { mode: 0o755 });
    symlinkSync(join(root, 'test', 'node_modules'), join(this.#scratch, 'node_modules'), 'junction');
  }

  /** Returns the next block, which must contain `text`, for the test to use. */
  take(text: string): string {
    const block = this.#blocks.shift();
    assert.ok(block, `${this.#page} has no further block, but the test expects one with "${text}"`);
    assert.ok(block.text.includes(text), `${this.#page}:${block.line} is the next block, and lacks "${text}"`);
    return Object.entries(this.replace).reduce((result, [from, to]) => result.replaceAll(from, to), block.text);
  }

  /** Runs the next block in bash, and returns its output. */
  sh(text: string): Promise<string> {
    return this.run(this.take(text));
  }

  /** Runs the next block as JavaScript. It sees `scope`, and the variables and scopes of the earlier fragments. */
  js(text: string, scope: object = {}): Promise<void> {
    return this.runJs(this.take(text), scope);
  }

  /** Checks that the next block is this output. */
  shows(output: string): void {
    assert.equal(output, this.take(''));
  }

  end(): void {
    const left = this.#blocks.map(({ line }) => `${this.#page}:${line}`);
    assert.deepEqual(left, [], 'these blocks were neither run nor marked');
  }

  /** Runs a script in the reader's terminal, and returns its output. If a command fails, the error has its `code`. */
  async run(script: string): Promise<string> {
    const program = this.#spawn(`${keepShellState}\n${script}`);
    const [code] = await program.closed;
    if (code !== 0) throw Object.assign(new Error(`${script}\n${program.stdout}${program.stderr}`), { code });
    return program.stdout;
  }

  /** Starts a script that keeps running, in a copy of the reader's terminal. A single command becomes the `child` itself. */
  start(script: string): Program {
    const isSingle = /^fleetmq [^\n|;&]*$/.test(script.replaceAll('\\\n', '').trim());
    return this.#spawn(`source "$GUIDE_STATE"\n${isSingle ? 'exec ' : ''}${script}`);
  }

  async runJs(fragment: string, scope: object = {}): Promise<void> {
    process.chdir(this.directory);
    const log = (...values) => void this.logged.push(format(...values));
    const names = { console: { ...console, log }, ...scope };
    await this.#evaluate(fragmentFunction(fragment, Object.keys(names)))(names, (evaluate) => {
      this.#evaluate = evaluate;
    });
  }

  /** Evaluates an expression inside the latest fragment. */
  value(expression: string) {
    return this.#evaluate(expression);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { child } of this.#programs) {
      try {
        if (!child.stdout.closed || !child.stderr.closed) process.kill(-child.pid, 'SIGKILL');
      } catch {
        // Its processes have ended.
      }
    }
    await Promise.all(this.#programs.map(({ closed }) => closed));
    process.chdir(root);
    rmSync(this.#scratch, { recursive: true, maxRetries: 5 });
  }

  #spawn(script: string): Program {
    // Each script leads a process group, so that disposal also ends what it has started.
    const options = { cwd: this.directory, env: this.env, detached: true };
    const child = spawn('bash', ['-euo', 'pipefail', '-c', script], { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
    const prints = async (pattern: RegExp) => {
      const match = () => pattern.exec(program.stdout) ?? pattern.exec(program.stderr);
      await waitFor(
        `${pattern} from ${script}`,
        () => match() !== null || (child.stdout.closed && child.stderr.closed),
      ).catch(() => {});
      return match() ?? assert.fail(`${script}\ndid not print ${pattern}:\n${program.stdout}${program.stderr}`);
    };
    const program = { child, closed: once(child, 'close'), stdout: '', stderr: '', prints };
    for (const stream of ['stdout', 'stderr']) {
      child[stream].setEncoding('utf8').on('data', (chunk) => {
        program[stream] += chunk;
      });
    }
    this.#programs.push(program);
    return program;
  }
}
