import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';

const fixture = fileURLToPath(new URL('../testing/lifecycle-service.ts', import.meta.url));

interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the fixture. For each of `steps` in order, it waits for the word on stdout and then sends the signals. */
function run(
  flags: readonly string[],
  steps: Readonly<Record<string, readonly NodeJS.Signals[]>> = {},
  environment: Readonly<Record<string, string>> = {},
): Promise<Ended> {
  const env = { ...process.env, ...environment };
  const child = spawn(process.execPath, [fixture, ...flags], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = { code: null as number | null, stdout: '', stderr: '' };
  const waiting = Object.entries(steps);
  child.stderr.on('data', (chunk) => {
    ended.stderr += chunk;
  });
  child.stdout.on('data', (chunk) => {
    ended.stdout += chunk;
    for (let next = waiting[0]; next !== undefined && ended.stdout.includes(`${next[0]}\n`); next = waiting[0]) {
      waiting.shift();
      for (const signal of next[1]) child.kill(signal);
    }
  });
  return new Promise((resolve) => child.on('close', (code) => resolve({ ...ended, code })));
}

describe('a service process', () => {
  test('has the memory limit that its configuration states', async () => {
    const { stderr } = await run(['--memory.limit-bytes=200MiB'], { up: ['SIGTERM'] });
    assert.match(stderr, /"limitBytes":209715200/);
    assert.doesNotMatch(stderr, /exceeds the memory/);
  });

  test('starts, and stops in reverse order on SIGTERM or SIGINT, with code 0', async () => {
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      const ended = await run([], { up: [signal] });
      assert.deepEqual([ended.code, ended.stdout], [0, 'up\nstopping\nclosed\n'], ended.stderr);
      assert.match(ended.stderr, new RegExp(`"signal":"${signal}".*"stopping"`));
      assert.match(ended.stderr, /"message":"stopped"/);
    }
  });

  test('ignores SIGHUP without a terminal', { skip: process.platform === 'win32' }, async () => {
    const child = spawn(process.execPath, [fixture]);
    const closed = once(child, 'close');
    child.stdout.once('data', () => child.kill('SIGHUP'));
    let log = '';
    child.stderr.on('data', (chunk) => {
      log += chunk;
      if (`${chunk}`.includes('signal ignored')) child.kill('SIGTERM');
    });
    assert.deepEqual(await closed, [0, null]);
    assert.match(log, /signal ignored.*"signal":"SIGTERM"/s);
  });

  test('takes --config FILE and --key VALUE with a space', async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'fleetmq-lifecycle-'));
    t.after(() => rmSync(directory, { recursive: true }));
    const file = join(directory, 'a=b.yaml');
    writeFileSync(file, 'behaviour: { stop: hang }');
    const { stdout } = await run(['--config', file, '--listen.port', '7', '--print-config']);
    assert.match(stdout, /listen.port = 7 .*behaviour.stop = "hang"/s);
    const missing = await run(['--config', '--print-config']);
    assert.deepEqual(
      [missing.code, missing.stderr],
      [2, 'fleetmq fixture: configuration: --config needs a file name\n'],
    );
  });

  test('exits immediately on a second signal', async () => {
    const ended = await run(['--behaviour.stop=hang'], { up: ['SIGTERM'], stopping: ['SIGINT'] });
    assert.deepEqual([ended.code, ended.stdout], [130, 'up\nstopping\n']);
    assert.match(ended.stderr, /second signal/);
  });

  test('abandons a shutdown that takes too long', async () => {
    const ended = await run(['--behaviour.stop=hang'], { up: ['SIGTERM'] });
    assert.equal(ended.code, 1);
    assert.match(ended.stderr, /shutdown timed out/);
  });

  test('logs a failed shutdown, closes the remaining resources and exits with code 1', async () => {
    const ended = await run(['--behaviour.stop=throw'], { up: ['SIGTERM'] });
    assert.deepEqual([ended.code, ended.stdout], [1, 'up\nstopping\nclosed\n']);
    assert.match(ended.stderr, /broken stop/);
  });

  test('logs leaked resources and exits anyway', async () => {
    const ended = await run(['--behaviour.stop=leak'], { up: ['SIGTERM'] });
    assert.equal(ended.code, 0);
    assert.match(ended.stderr, /"open":\[.*"Timeout".*left open/);
  });

  const full = '/dev/full';
  for (const name of ['stdout', 'stderr'] as const) {
    const skip = !existsSync(full) && `there is no ${full}`;
    test(`keeps running when ${name} is on a full disk`, { skip }, async () => {
      const file = openSync(full, 'w');
      const stdio = name === 'stdout' ? (['ignore', file, 'pipe'] as const) : (['ignore', 'pipe', file] as const);
      const child = spawn(process.execPath, [fixture], { stdio: [...stdio] });
      closeSync(file);
      let told = '';
      (child.stdout ?? child.stderr)?.on('data', (chunk) => {
        if (!told.includes('up') && `${chunk}`.includes('up')) child.kill('SIGTERM');
        told += chunk;
      });
      const [code] = await once(child, 'close');
      assert.equal(code, 0, told);
      assert.match(told, /stopping/);
    });
  }

  test('with --stop-with-stdin, shuts down gracefully when stdin closes, and not before', async () => {
    const child = spawn(process.execPath, [fixture, '--stop-with-stdin'], { stdio: ['pipe', 'pipe', 'ignore'] });
    let told = '';
    child.stdout.on('data', (chunk) => {
      told += chunk;
      if (told === 'up\n') child.stdin.write('anything', () => child.stdin.end());
    });
    const [code] = await once(child, 'close');
    assert.deepEqual([code, told], [0, 'up\nstopping\nclosed\n']);
    assert.equal((await run(['--stop-with-stdin'])).code, 0, 'stdin that has ended before');
  });

  test('a signal during startup aborts it', async () => {
    const ended = await run(['--behaviour.start=hang'], { starting: ['SIGTERM'] });
    assert.deepEqual([ended.code, ended.stdout], [0, 'starting\nclosed\n'], ended.stderr);
  });
});

describe('startup failures', () => {
  test('an invalid configuration prints one line and exits with code 2', async () => {
    const ended = await run(['--behaviour.strt=up']);
    assert.equal(ended.code, 2);
    assert.equal(
      ended.stderr,
      'fleetmq fixture: configuration: unknown key --behaviour.strt in the flags (did you mean --behaviour.start?)\n',
    );
  });

  test('a port in use prints the address, closes open resources and exits with code 3', async () => {
    const taken = createServer().listen(0, '127.0.0.1');
    await new Promise((resolve) => taken.once('listening', resolve));
    const { port } = taken.address() as { port: number };
    const ended = await run([`--listen.port=${port}`]);
    taken.close();
    assert.deepEqual([ended.code, ended.stdout], [3, 'closed\n']);
    assert.match(
      ended.stderr,
      new RegExp(`^fleetmq fixture: port in use: another process is listening on 127\\.0\\.0\\.1:${port};.*\n$`),
    );
  });

  test('an address or host name that may appear later exits with code 1, which supervisors retry', async () => {
    for (const how of ['no-address', 'no-name']) {
      const ended = await run([`--behaviour.start=${how}`]);
      assert.equal(ended.code, 1);
      assert.match(ended.stderr, /does not have the address to listen on \((listen|getaddrinfo) E/);
    }
  });

  test('a domain error prints its message, code and advice, and exits with code 1', async () => {
    const ended = await run(['--behaviour.start=wrong-cluster']);
    assert.deepEqual([ended.code, ended.stdout], [1, 'closed\n']);
    assert.equal(
      ended.stderr,
      'fleetmq fixture: cannot start: the folder is of cluster c1 ' +
        '(WRONG_CLUSTER; check the controller addresses and the data directories of the controllers, and keep all data)\n',
    );
  });

  test('a bug prints its message and stack, and exits with code 1', async () => {
    const ended = await run(['--behaviour.start=throw']);
    assert.deepEqual([ended.code, ended.stdout], [1, 'closed\n']);
    assert.match(ended.stderr, /^fleetmq fixture: cannot start: broken start\n/);
    assert.match(ended.stderr, /lifecycle-service\.ts/);
  });
});

describe('failures after startup', () => {
  for (const how of ['throw', 'reject']) {
    test(`an uncaught error (${how}) is logged and ends the process`, async () => {
      const ended = await run([`--behaviour.run=${how}`]);
      assert.equal(ended.code, 1);
      assert.match(ended.stderr, /"message":"a bug".*uncaught error; exiting/);
      assert.doesNotMatch(ended.stdout, /closed/);
    });
  }

  test('a fatal error shuts the service down gracefully with code 1', async () => {
    const ended = await run(['--behaviour.run=fail']);
    assert.deepEqual([ended.code, ended.stdout], [1, 'up\nstopping\nclosed\n'], ended.stderr);
    assert.match(ended.stderr, /the disk is gone/);
  });
});

describe('printing the configuration', () => {
  test('ignores every variable in the reference of the CLI', async () => {
    const read = (page) => readFileSync(new URL(`../../../../docs/reference/${page}`, import.meta.url), 'utf8');
    // The section of `fleetmq server` has the services' own variables.
    const text = read('cli.md') + read('commands.md').replace(/^## `server`.*?^## /ms, '');
    const names = text.match(/FLEETMQ_[A-Z_]+/g);
    const ended = await run(['--print-config'], {}, Object.fromEntries(names.map((name) => [name, 'x'])));
    assert.deepEqual([ended.code, ended.stderr], [0, '']);
  });

  test('with values and origins, without starting', async () => {
    const ended = await run(['--listen.port=1', '--print-config']);
    assert.equal(ended.code, 0);
    assert.match(ended.stdout, /^listen\.port = 1 +# flag --listen\.port\n/);
    assert.doesNotMatch(ended.stdout, /up$/m);
  });

  test('as a JSON Schema', async () => {
    const ended = await run(['--print-config-schema']);
    assert.equal((JSON.parse(ended.stdout) as { type: string }).type, 'object');
  });

  test('--help lists the available flags', async () => {
    for (const flag of ['--help', '-h']) {
      const ended = await run([flag]);
      assert.deepEqual([ended.code, ended.stderr], [0, '']);
      assert.match(
        ended.stdout,
        /^fleetmq fixture .*--section\.key VALUE .*--config FILE .*--print-config .*--print-config-schema /s,
      );
    }
  });
});
