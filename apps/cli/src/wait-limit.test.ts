import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { Cancelled, describeFailure } from './failure.ts';
import { pause } from './session.ts';
import { testTerminal } from './testing/terminal.ts';
import { limitTotalWait, limitWait } from './wait-limit.ts';

/** Runs work that advances for 1.5 s under a `--stall-timeout` of 500 ms. */
function advance(maxWait?: number) {
  const options = { timeout: 500, stallTimeout: 500, maxWait };
  return limitTotalWait(testTerminal(), options, performance.now(), (limited) =>
    limitWait(limited, options, async ({ terminal, noteProgress }) => {
      for (let step = 0; step < 75; step++) {
        noteProgress(String(step));
        if (!(await pause(terminal, 20))) throw new Cancelled('stopped waiting');
      }
      return 'done';
    }),
  );
}

test('work that advances outlives --stall-timeout', async () => {
  assert.equal(await advance(), 'done');
});

test('--max-wait ends work that advances', async () => {
  const failure = await advance(700).catch(describeFailure);
  assert.equal(failure.exitCode, 3);
  assert.match(failure.message, /^timed out after 700 ?ms/);
});

test('a stalled wait outlives --timeout, and says so', async () => {
  const terminal = testTerminal();
  const wasInterrupted = await limitWait(terminal, { timeout: 1, isTimeoutExplicit: true }, async (wait) => {
    await waitFor('the notice', () => terminal.err() !== '');
    return wait.terminal.interrupted.aborted;
  });
  assert.equal(wasInterrupted, false);
  assert.match(terminal.err(), /^still waiting: .* use --stall-timeout to limit the wait\n$/);
});
