/** A user who has this machine's Node and npm, and works in an empty directory outside the checkout. npm's cache is reused. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { root } from '../../../scripts/tools.ts';
import { version } from '../../../scripts/version.ts';
import { connectWire } from '../../kafka/testing/wire-client.ts';

export const cache = join(root, 'node_modules', '.cache');
/** The output of `npm run package`, which prepare.ts writes once for each run. */
export const builtArchives = join(cache, 'test-archives');
const { PATH = '' } = process.env;

const environment = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^npm_(?!config_)|^NODE_(ENV|TEST_CONTEXT)$/.test(name)),
  ),
  PATH: [dirname(process.execPath), ...PATH.split(delimiter).filter((path) => !path.includes('node_modules'))].join(
    delimiter,
  ),
  npm_config_prefer_offline: 'true',
  npm_config_audit: 'false',
};

interface Result {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Returns the first `npm install` line after a heading of a page, with the paths of the built archives. */
export function installCommand(page: string, heading: string): string {
  const section = readFileSync(join(root, page), 'utf8').split(`# ${heading}\n`)[1] ?? '';
  const [command] = /^npm install .*/m.exec(section) ?? assert.fail(`${page} installs nothing under "${heading}"`);
  const withVersion = command.replaceAll('VERSION', version);
  return withVersion.replace(/(?<= )(\/path\/to\/fleetmq\/dist\/packages|\.)(?=\/)/g, () => `"${builtArchives}"`);
}

export class Project {
  readonly directory: string = mkdtempSync(join(tmpdir(), 'fleetmq-project-'));

  constructor() {
    after(() => rmSync(this.directory, { recursive: true, force: true }));
    this.write('package.json', '{ "type": "module" }');
  }

  write(path: string, content: string): void {
    writeFileSync(join(this.directory, path), content);
  }

  /** Takes the manifest and the libraries of a prepared project. */
  async copyLibraries(from: string): Promise<void> {
    // Hard links are much faster than copies, but need one file system. npm rewrites only the files that this leaves out.
    const copy = (flags) => `cp ${flags} "${from}"/node_modules/* node_modules`;
    await this.run(`cp "${from}"/*.json . && mkdir node_modules && (${copy('-Rl')} || ${copy('-Rn')})`);
  }

  /** Starts a Bash command line. `$CLONE` is the checkout. */
  start(command: string): ChildProcess {
    const env = { ...environment, CLONE: root };
    return spawn('bash', ['-c', command], { cwd: this.directory, env, stdio: ['ignore', 'pipe', 'pipe'] });
  }

  async attempt(command: string): Promise<Result> {
    const child = this.start(command);
    const [stdout, stderr, [code]] = await Promise.all([
      text(child.stdout!),
      text(child.stderr!),
      once(child, 'close'),
    ]);
    return { code, stdout, stderr };
  }

  /** Returns the stdout of a command that must succeed. */
  async run(command: string): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(command);
    assert.equal(code, 0, `${command}\n${stdout}${stderr}`);
    return stdout;
  }
}

/** Runs the README's first program against a server that an installed command starts. */
export async function assertReadmeWorks(project: Project, fleetmq: string): Promise<void> {
  const readme = readFileSync(join(root, 'README.md'), 'utf8');
  const [, source, output] = /```ts\n(.*?)```\n\n```text\n(.*?)```/s.exec(readme)!;
  const server = await serve(project, `${fleetmq} server --listen.client.port 0 --log.level error`);
  try {
    project.write('orders.mjs', source!.replace('http://127.0.0.1:7600', server.ready.url));
    assert.deepEqual(await project.attempt('node orders.mjs'), { code: 0, stdout: output, stderr: '' });
  } finally {
    server.child.kill('SIGTERM');
  }
  assert.deepEqual(await server.ended, [[0, null], '']);
}

/** Writes a record to `server` and reads it from `dev` in the same data directory, with an installed command. */
export async function assertCommandWorks(project: Project, fleetmq: string): Promise<void> {
  await project.run(
    `${fleetmq} proto export stubs && ls stubs/fleetmq/client/producer.proto stubs/grpc-service-config.json`,
  );
  const server = await serve(project, `${fleetmq} server --data.folder data --listen.client.port 0 --log.level error`);
  try {
    const produce = `${fleetmq} produce greetings --create --compression zstd --url ${server.ready.url}`;
    await project.run(`echo hello | ${produce}`);
    using kafka = await connectWire(`tcp://${server.ready.kafka}`);
    assert.deepEqual((await kafka.fetch('greetings')).values, ['hello']);
    const download = async (path) => (await fetch(`${server.ready.url}/${path}`)).text();
    const script = /assets\/[^"]+\.js/.exec(await download(''))?.[0];
    const screens = /screens-\w+\.js/.exec(await download(script))?.[0];
    assert.ok((await download(`assets/${screens}`)).includes('No queues yet'), 'the gateway serves the console');
    assert.match(await download('docs/operating/runbooks.html'), /id="free-disk-space"/);
    assert.match(await download('docs/repository/examples-README.html'), /<h1/);
  } finally {
    // The pipes close only if the server is the process that the command started as.
    server.child.kill('SIGKILL');
  }
  assert.deepEqual(await server.ended, [[null, 'SIGKILL'], '']);

  const dev = await serve(project, `${fleetmq} dev --controllers 1 --brokers 1 --data data --port 0 --quiet`);
  try {
    const consume = `${fleetmq} consume greetings --from earliest --until end --quiet --url ${dev.ready.gateway.url}`;
    assert.deepEqual(await project.attempt(consume), { code: 0, stdout: 'hello\n', stderr: '' });
    // The gateway evaluates this in a child process, whose entry point must have been packed too.
    const query = `${fleetmq} query greetings --select 'size(text) as n' -o ndjson --url ${dev.ready.gateway.url}`;
    assert.equal(await project.run(query), '{"n":5}\n');
  } finally {
    dev.child.kill('SIGTERM');
  }
  assert.deepEqual(await dev.ended, [[0, null], '']);
}

/** Starts a command and waits for its line of JSON. `ended` resolves with the exit status and stderr. */
async function serve(project: Project, command: string) {
  const child = project.start(`exec ${command}`);
  const ended = Promise.all([once(child, 'close'), text(child.stderr!)]);
  let output = '';
  child.stdout!.on('data', (chunk) => {
    output += chunk;
  });
  try {
    await waitFor(`${command} is ready`, () => output.endsWith('\n') || child.exitCode !== null, {
      timeoutMs: 120_000,
    });
    if (child.exitCode !== null) assert.fail((await ended)[1]);
    return { child, ended, ready: JSON.parse(output) };
  } catch (error) {
    child.kill('SIGTERM');
    throw error;
  }
}
