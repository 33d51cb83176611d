import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { connect, createServer, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { after, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { waitFor } from '../testing/wait.ts';
import type { DroppedLines } from './line-buffer.ts';

const fixture = fileURLToPath(new URL('../testing/logging-service.ts', import.meta.url));
const directory = mkdtempSync(join(tmpdir(), 'fleetmq-output-'));
after(() => rmSync(directory, { recursive: true }));
let pathCount = 0;

/** An output that nothing reads until `read` is called. */
interface Output extends Disposable {
  readonly target: number | Socket;
  read(): Readable;
}

async function fifo(): Promise<Output & { readonly readFd: number }> {
  const path = join(directory, String(pathCount++));
  execFileSync('mkfifo', [path]);
  const readFd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const target = openSync(path, 'w');
  let reader: Socket | undefined;
  return {
    target,
    readFd,
    read() {
      reader = new Socket({ fd: readFd, writable: false });
      return reader;
    },
    [Symbol.dispose]() {
      closeSync(target);
      if (reader === undefined) closeSync(readFd);
      else reader.destroy();
    },
  };
}

/** A stream socket, like journald's. */
async function socket(): Promise<Output> {
  const path = join(directory, String(pathCount++));
  const server = createServer({ pauseOnConnect: true }).listen(path);
  const target = connect(path);
  const [[reader]] = await Promise.all([once(server, 'connection'), once(target, 'connect')]);
  server.close();
  return {
    target,
    read: () => reader.resume(),
    [Symbol.dispose]() {
      target.destroy();
      reader.destroy();
    },
  };
}

/** A terminal whose user has pressed Ctrl-S. */
async function terminal(): Promise<Output> {
  const relay = spawn('script', ['-qc', 'tty; exec cat >/dev/null', '/dev/null'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const [name] = await once(relay.stdout, 'data');
  relay.stdout.pause();
  relay.stdin.write('\x13');
  const target = openSync(String(name).trim(), constants.O_WRONLY | constants.O_NOCTTY);
  return {
    target,
    read() {
      relay.stdin.write('\x11');
      return relay.stdout.resume();
    },
    [Symbol.dispose]() {
      closeSync(target);
      relay.kill('SIGKILL');
    },
  };
}

async function start({ target }: Output) {
  const child = spawn(process.execPath, [fixture], { stdio: ['ignore', target, target, 'ipc'] });
  const exited = once(child, 'exit');
  await once(child, 'message');
  return {
    child,
    exitCode: async () => (await exited)[0],
    async run(command: string, count = 0): Promise<DroppedLines> {
      child.send([command, count]);
      return (await once(child, 'message'))[0];
    },
    [Symbol.dispose]: () => void child.kill('SIGKILL'),
  };
}

/** Returns a function that finds the lines whose message begins with some text. A torn line fails the test. */
function collect(output: Output): (start: string) => Record<string, unknown>[] {
  const lines: { message: string }[] = [];
  let rest = '';
  output.read().on('data', (chunk) => {
    const pieces = (rest + chunk).split('\n');
    rest = pieces.pop() ?? '';
    for (const piece of pieces) lines.push(JSON.parse(piece));
  });
  return (start) => lines.filter(({ message }) => message.startsWith(start));
}

const isLinux = process.platform === 'linux';
const hasScript = isLinux && spawnSync('script', ['--version']).status === 0;

for (const [open, skip] of [
  [fifo, process.platform === 'win32' && 'needs mkfifo'],
  [socket, process.platform === 'win32' && 'needs Unix sockets'],
  [terminal, !hasScript && "needs util-linux's script"],
] as const) {
  describe(`a service whose output is a stalled ${open.name}`, { skip }, () => {
    test('keeps running, drops audit lines last, and reports both losses when the reader resumes', async () => {
      using output = await open();
      using service = await start(output);
      await service.run('share');
      assert.ok((await service.run('log', 3_000)).other > 0);
      assert.equal((await service.run('audit', 1_000)).audit, 0);
      const dropped = await service.run('audit', 4_000);
      assert.ok(dropped.audit > 0);

      const find = collect(output);
      const reported = (start: string) => find(start).reduce((sum, line) => sum + Number(line['dropped']), 0);
      await waitFor(
        'the reports',
        () => reported('audit lines') === dropped.audit && reported('log lines') === dropped.other,
      );
      await waitFor('the audit lines', () => find('audited').length === 5_000 - dropped.audit);
      assert.equal(find('ordinary').length, 3_000 - dropped.other);
      assert.equal(find('audit lines')[0]?.['audit'], true);
    });

    test('does not wait for other writes either, and stops on SIGTERM', async () => {
      using output = await open();
      using service = await start(output);
      await service.run('log', 3_000);
      await service.run('share');
      await service.run('print');
      service.child.kill('SIGTERM');
      assert.equal(await service.exitCode(), 0);
    });

    test('delivers a fatal error behind a full buffer if the reader resumes', async () => {
      using output = await open();
      using service = await start(output);
      const { other } = await service.run('log', 3_000);
      await service.run('crash');
      const find = collect(output);
      assert.equal(await service.exitCode(), 1);
      await waitFor('the error', () => find('uncaught error').length === 1);
      assert.equal(find('ordinary').length, 3_000 - other);
    });
  });
}

test('the writes of streams and threads reach a healthy reader', { skip: process.platform === 'win32' }, async () => {
  using output = await fifo();
  const find = collect(output);
  using service = await start(output);
  await service.run('print');
  await waitFor('the lines', () => ['stdout', 'stderr', 'thread'].every((name) => find(name).length === 1));
});

test('an invalid setting ends a service whose stderr is full', { skip: process.platform === 'win32' }, async () => {
  using output = await fifo();
  assert.throws(() => {
    for (;;) writeSync(output.readFd, '\n');
  }, /EAGAIN/);
  const child = spawn(process.execPath, [fixture, '--unknown=1'], { stdio: ['ignore', 'ignore', output.target] });
  assert.deepEqual(await once(child, 'exit'), [2, null]);
});
