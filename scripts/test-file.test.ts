import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type FileResult, formatFailure, runTestFile, signalGroup } from './test-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'fleetmq-test-file-'));
after(() => rmSync(folder, { recursive: true, force: true }));
let files = 0;

function run(body: string, timeoutMs = 60_000): Promise<FileResult> {
  const file = join(folder, `${++files}.test.ts`);
  writeFileSync(file, `import { test, describe, before } from 'node:test';\n${body}\n`);
  return runTestFile(file, timeoutMs);
}

const counts = ({ passed, failed, skips }: FileResult): readonly number[] => [passed, failed, skips.length];

test('only on macOS does EPERM mean that a process group has ended', (t) => {
  t.mock.method(process, 'kill', () => {
    throw Object.assign(new Error('kill EPERM'), { code: 'EPERM' });
  });
  signalGroup({ pid: process.pid }, 'SIGCONT', 'darwin');
  assert.throws(() => signalGroup({ pid: process.pid }, 'SIGCONT', 'linux'), { code: 'EPERM' });
});

describe('the verdict on a test file', () => {
  test('counts what passed, failed and was skipped; suites do not count', async () => {
    const result = await run(`
      test('a', () => {});
      test('b', () => { console.log('printed'); throw new Error('broken', { cause: new Error('deep') }); });
      test('c', { skip: true }, () => {});
      test('d', { todo: true }, () => { throw new Error('later'); });
      describe('s', () => { test('e', () => {}); test('f', () => { throw new Error('inner'); }); });`);
    assert.deepEqual(counts(result), [2, 2, 2]);
    assert.deepEqual(
      result.failures.map((failure) => failure.name),
      ['b', 'f'],
    );
    assert.match(result.output, /printed/);
    assert.match(formatFailure(result.failures[0] as never), /FAILED {2}b\n {2}at .*1\.test\.ts:4\n.*broken.*deep/s);
  });

  test('reports skipped suites and tests that skip themselves, with their reasons', async () => {
    const result = await run(`
      describe('s', { skip: 'needs root' }, () => { test('a', () => {}); });
      test('b', (t) => t.skip('needs Chromium'));
      test('c', { skip: false }, () => {});`);
    assert.deepEqual(counts(result), [1, 0, 2]);
    assert.deepEqual(
      result.skips.map(({ name, reason }) => `${name}: ${reason}`),
      ['s: needs root', 'b: needs Chromium'],
    );
  });

  test('a test that fails and also skips itself has failed', async () => {
    const result = await run(`test('a', (t) => { t.skip('too late'); throw new Error('broken'); });`);
    assert.equal(result.failed, 1);
  });

  test('a file that cannot be loaded, or ends early, has failed', async () => {
    const unloadable = await run(`import './nothing.ts';`);
    assert.deepEqual(counts(unloadable), [0, 1, 0]);
    assert.match(unloadable.output, /Cannot find module/);
    assert.deepEqual(counts(await run(`test('a', () => process.exit(0));`)), [0, 1, 0]);
    assert.deepEqual(counts(await run(`test('a', () => process.kill(process.pid, 'SIGKILL'));`)), [0, 1, 0]);
  });

  test('an error after the tests, or in a hook, has failed', async () => {
    const late = await run(`test('a', () => { setTimeout(() => { throw new Error('late'); }, 20); });`);
    assert.ok(late.failed >= 1, JSON.stringify(late));
    assert.match(late.failures.map(formatFailure).join('\n'), /\.test\.ts\n.*Error: late/);
    const hook = await run(
      `describe('s', () => { before(() => { throw new Error('hook'); }); test('a', () => {}); });`,
    );
    assert.ok(hook.failed >= 1, JSON.stringify(hook));
    assert.equal(hook.failures.length, 1, 'the cancelled tests do not hide the cause');
    assert.match(formatFailure(hook.failures[0]), /Error: hook/);
  });

  test('a file that does not end is ended, with the processes that it started', async (t) => {
    const pidFile = join(folder, 'pid');
    writeFileSync(pidFile, '');
    const timers = t.mock.method(globalThis, 'setTimeout').mock;
    const running = run(
      `import { spawn } from 'node:child_process';
       import { writeFileSync } from 'node:fs';
       test('a', () => {
         const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'ignore' });
         writeFileSync(${JSON.stringify(pidFile)}, String(child.pid));
         setInterval(() => {}, 1000);
       });`,
      90_000,
    );
    const pid = () => Number(readFileSync(pidFile, 'utf8'));
    await waitFor('the child has started', () => pid() > 0);
    const [expire] = timers.calls.find((call) => call.arguments[1] === 90_000).arguments;
    expire();
    const result = await running;
    assert.ok(result.failed >= 1);
    assert.match(result.failures.map((failure) => failure.error).join('\n'), /timed out/);
    await waitUntilGone(pid());
  });

  test('names the last test of a file that did not finish', async () => {
    const result = await run(`
      import { readFileSync } from 'node:fs';
      const report = process.execArgv.at(-1).split('=')[1];
      test('first', () => {});
      test('second', () => new Promise(() => setInterval(() => {
        if (readFileSync(report, 'utf8').includes('second')) process.kill(process.pid, 'SIGKILL');
      }, 10)));`);
    assert.match(result.failures[0].error, /killed by SIGKILL\nThe last test to start was: second/);
  });

  test('counts the CPU time of child processes', { skip: process.platform !== 'linux' }, async () => {
    const result = await run(`
      import { execFileSync } from 'node:child_process';
      test('a', () => execFileSync(process.execPath, ['-e', 'while (process.cpuUsage().user < 1e6);']));`);
    assert.ok(result.cpuMs >= 1_000, String(result.cpuMs));
  });
});

async function waitUntilGone(pid: number): Promise<void> {
  const deadline = Date.now() + 10_000;
  for (;;) {
    try {
      process.kill(pid, 0);
    } catch (error) {
      assert.equal((error as NodeJS.ErrnoException).code, 'ESRCH');
      return;
    }
    assert.ok(Date.now() < deadline, `process ${pid} is still there`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}
