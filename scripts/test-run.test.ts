import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { run as runProgram } from './programs.ts';

const directory = mkdtempSync(join(tmpdir(), 'fleetmq-test-run-'));
after(() => rmSync(directory, { recursive: true, force: true }));
let fileCount = 0;
// Node has read this, and a runner that inherited it would run nothing.
delete process.env.NODE_TEST_CONTEXT;

const defaults = { concurrency: 1, timeoutMs: 300_000, loader: '', isStrict: false };

function fileWith(body) {
  const file = join(directory, `${++fileCount}.test.mjs`);
  writeFileSync(file, `import { test, describe, before } from 'node:test';\n${body}\n`);
  return file;
}

/** The runner needs a process of its own, because Node refuses to start one inside a test. */
function runnerOf(bodies, options = {}) {
  return fileWith(`import { runTestFiles } from ${JSON.stringify(import.meta.resolve('./test-run.ts'))};
    const ends = [];
    const announced = [];
    const options = { ...${JSON.stringify({ ...defaults, ...options })}, onEnd: (_, hasPassed) => ends.push(hasPassed) };
    options.onFailure = (_, { name }) => announced.push(name);
    const results = await runTestFiles(${JSON.stringify(bodies.map(fileWith))}, options);
    console.log(JSON.stringify({ results, ends, announced }, (key, value) => (key === 'error' ? String(value.cause ?? value) : value)));`);
}

const runAll = async (bodies, options) => JSON.parse(await runProgram(process.execPath, [runnerOf(bodies, options)]));
const run = async (body, options) => (await runAll([body], options)).results[0];

const counts = ({ passed, failures, skips }) => [passed, failures.length, skips.length];

/** Returns a test that starts a process which would run forever, and functions that wait for that process. */
function leakingTest(rest) {
  const pidFile = join(directory, `${++fileCount}.pid`);
  writeFileSync(pidFile, '');
  const body = `import { spawn } from 'node:child_process';
    import { writeFileSync } from 'node:fs';
    test('a', () => {
      const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'inherit' });
      writeFileSync(${JSON.stringify(pidFile)}, String(child.pid));
      ${rest}
    });`;
  const started = () => waitFor('the start of the process', () => Number(readFileSync(pidFile, 'utf8')) || undefined);
  const ended = async () => {
    const pid = await started();
    await waitFor('the end of the process', () => !isRunning(pid));
  };
  return { body, started, ended };
}

function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    assert.equal(error.code, 'ESRCH');
    return false;
  }
}

test('counts what passed, failed and was skipped, but no suites', async () => {
  const { results, announced } = await runAll([
    `
    test('a', () => {});
    test('b', () => { console.log('printed'); throw new Error('broken', { cause: new Error('deep') }); });
    test('c', { skip: true }, () => {});
    test('d', { todo: true }, () => { throw new Error('later'); });
    describe('s', () => { test('e', () => {}); test('f', () => { throw new Error('inner'); }); });`,
  ]);
  const [result] = results;
  assert.deepEqual(announced, ['b', 'f']);
  assert.deepEqual(counts(result), [2, 2, 2]);
  assert.partialDeepStrictEqual(result.failures, [{ name: 'b', line: 4 }, { name: 'f' }]);
  assert.equal(result.output, 'printed\n');
});

test('reports skipped suites and tests with their reasons, and fails them in a strict run', async () => {
  const body = `
    describe('s', { skip: 'needs root' }, () => { test('a', () => {}); });
    test('b', (t) => t.skip('needs Chromium'));
    test('c', { skip: false }, () => {});`;
  assert.deepEqual((await run(body)).skips, ['s (needs root)', 'b (needs Chromium)']);
  assert.deepEqual(counts(await run(body, { isStrict: true })), [1, 2, 0]);
});

test('a test that fails and also skips itself has failed', async () => {
  assert.deepEqual(counts(await run(`test('a', (t) => { t.skip('too late'); throw new Error('x'); });`)), [0, 1, 0]);
});

test('a file that cannot be loaded, ends early or has no tests has failed', async () => {
  const unloadable = await run(`import './nothing.ts';`);
  assert.deepEqual(counts(unloadable), [0, 1, 0]);
  assert.match(unloadable.output, /Cannot find module/);
  assert.deepEqual(counts(await run(`test('a', () => process.exit(0));`)), [0, 1, 0]);
  assert.deepEqual(counts(await run('')), [0, 1, 0]);
  const killed = await run(`test('a', () => process.kill(process.pid, 'SIGKILL'));`);
  assert.deepEqual(counts(killed), [0, 1, 0]);
  assert.match(killed.output, /ended by SIGKILL/);
});

test('an error after the tests, or in a hook, is one failure', async () => {
  const late = await run(`test('a', () => { setTimeout(() => { throw new Error('late'); }, 20); });`);
  assert.deepEqual(counts(late), [1, 1, 0]);
  assert.match(late.output, /Error: late/);
  const hook = await run(`describe('s', () => { before(() => { throw new Error('hook'); }); test('a', () => {}); });`);
  assert.deepEqual(counts(hook), [0, 1, 0]);
  assert.match(hook.failures[0].details.error, /Error: hook/);
});

test('a subtest that is cancelled fails its file', async () => {
  const result = await run(`test('a', { timeout: 10 }, (t) => t.test('b', () => new Promise(() => {})));`);
  assert.ok(result.failures.length > 0);
});

test('a file that does not end times out', async () => {
  const result = await run(`test('a', () => { for (;;); });`, { timeoutMs: 1_000 });
  assert.deepEqual(counts(result), [0, 1, 0]);
  assert.match(result.output, /The file timed out/);
});

test('the processes of a file end with it', async () => {
  const { body, ended } = leakingTest('child.unref();');
  assert.deepEqual(counts(await run(body)), [1, 0, 0]);
  await ended();
});

test('the processes of a file end when the runner is killed', async () => {
  const { body, started, ended } = leakingTest('');
  const runner = spawn(process.execPath, [runnerOf([body])], { stdio: 'inherit' });
  await started();
  runner.kill('SIGKILL');
  await ended();
});

test('files that run together have different worker IDs, and each end is reported once', async () => {
  const body = `test('a', () => console.log(process.env.NODE_TEST_WORKER_ID));`;
  const { results, ends } = await runAll([body, body], { concurrency: 2 });
  assert.deepEqual(
    results.map(({ output }) => output),
    ['1\n', '2\n'],
  );
  assert.deepEqual(ends, [true, true]);
});

test('counts the CPU time of child processes', { skip: process.platform !== 'linux' }, async () => {
  const result = await run(`
    import { execFileSync } from 'node:child_process';
    test('a', () => execFileSync(process.execPath, ['-e', 'while (process.cpuUsage().user < 3e5);']));`);
  assert.ok(result.cpuMs >= 300, String(result.cpuMs));
});
