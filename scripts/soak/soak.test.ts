import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { replayCommand, runCommand } from './command.ts';
import { runStages } from './schedule.ts';

const stage = (name, weight) => ({ name, weight, runMsMin: 10, command: (seed) => ({ script: name, args: [seed] }) });

/** Runs the stages on a fake clock, where each run takes 10 ms. `failureOf` decides how a run ends. */
async function soak(stages, budgetMs, failureOf = () => undefined) {
  const interrupt = new AbortController();
  let nowMs = 0;
  let seed = 0;
  const results = await Array.fromAsync(
    runStages(stages, budgetMs, {
      nowMs: () => nowMs,
      freshSeed: () => ++seed,
      run: async (_, { args }) => {
        nowMs += 10;
        return { failure: failureOf(args[0], interrupt), output: '' };
      },
      onStageStart: () => undefined,
      signal: interrupt.signal,
    }),
  );
  return results.map(({ passed, failed }) => (failed === undefined ? passed : `seed ${failed.command.args[0]} failed`));
}

test('stages share the time by weight, and each runs at least once', async () => {
  assert.deepEqual(await soak([stage('a', 1), stage('b', 3)], 400), [10, 30]);
  assert.deepEqual(await soak([stage('a', 1), stage('b', 3)], 1), [1, 1]);
});

test('a stage ends at its first failure and leaves its time to the others', async () => {
  const failureOf = (seed) => (seed === 2 ? 'exit code 1' : undefined);
  assert.deepEqual(await soak([stage('a', 1), stage('b', 3)], 400, failureOf), ['seed 2 failed', 38]);
});

test('an interrupted run is not a failure, and no further stage starts', async () => {
  const failureOf = (seed, interrupt) => {
    if (seed < 3) return undefined;
    interrupt.abort();
    return 'killed by SIGTERM';
  };
  assert.deepEqual(await soak([stage('a', 1), stage('b', 3)], 400, failureOf), [2]);
});

test('a failed script is reported with its output and a replay command', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'fleetmq-soak-test-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const command = { script: 'test', args: ['no-such-file'], env: { FLEETMQ_TEST_SEED: '7' } };
  const { failure, output } = await runCommand(command, { directory, timeoutMs: 60_000, signal: t.signal });
  assert.equal(failure, 'exit code 2');
  assert.match(output, /no test file matches no-such-file/);
  assert.equal(replayCommand(command, output), 'FLEETMQ_TEST_SEED=7 npm run test -- no-such-file');
});
