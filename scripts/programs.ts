/** Runs outside programs, and installs them into a cache outside the repository, for conformance tests and benchmarks. */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

export const userCache: string = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');

export interface RunOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly input?: string;
  /** Sends the program SIGTERM, and does not wait for it to exit. */
  readonly signal?: AbortSignal;
  /** Default: ten minutes. */
  readonly timeoutMs?: number;
}

export interface RunResult {
  readonly stdout: string;
  readonly stderr: string;
  /** Says why the program failed, unless its exit code was 0. */
  readonly failure?: string;
}

/** Resolves when the program has ended, even if it failed. */
export function tryRun(program: string, args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
  const { cwd, env, input, signal, timeoutMs: timeout = 600_000 } = options;
  const settings = { cwd, env: { ...process.env, ...env }, signal, timeout, maxBuffer: 256 << 20 };
  return new Promise((resolve) => {
    const child = execFile(program, args, { ...settings, killSignal: 'SIGKILL' }, (error, stdout, stderr) => {
      if (error === null) return resolve({ stdout, stderr });
      const reason = error.code === 'ENOENT' ? 'is not installed' : `ended with ${error.code ?? error.signal}`;
      resolve({ stdout, stderr, failure: `${program} ${error.killed ? `timed out after ${timeout} ms` : reason}` });
    });
    // A program may exit without reading its input.
    child.stdin?.on('error', () => undefined).end(input);
  });
}

/** Resolves with the program's standard output, or throws with the end of its output if it fails. */
export async function run(program: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
  const { stdout, stderr, failure } = await tryRun(program, args, options);
  if (failure !== undefined) throw new Error(`${failure}\n${stdout.slice(-2_000)}${stderr.slice(-4_000)}`);
  return stdout;
}

/** Empties `directory` and has `install` fill it, unless an earlier run finished that for the same `version`. Returns it. */
export async function installOnce(
  directory: string,
  install: (directory: string) => Promise<unknown>,
  version = '',
): Promise<string> {
  const stamp = join(directory, '.installed');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === version) return directory;
  process.stderr.write(`  installing ${directory}\n`);
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  await install(directory);
  writeFileSync(stamp, version);
  return directory;
}

/** The arguments with which `mvn` copies a POM's runtime dependencies into `directory`. */
export function copyJarsArguments(pom: string, directory: string): string[] {
  return [
    '-q',
    '-B',
    '-f',
    pom,
    'dependency:copy-dependencies',
    '-DincludeScope=runtime',
    `-DoutputDirectory=${directory}`,
  ];
}
