import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cancelled, describeFailure } from './failure.ts';
import { pause } from './session.ts';
import { testTerminal } from './testing/terminal.ts';
import { limitTotalWait, limitWait } from './wait-limit.ts';

/** Runs work that advances for 1.5 s under a `--timeout` of 500 ms. */
function advance(maxWait?: number) {
  const options = { timeout: 500, isTimeoutExplicit: true, maxWait };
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

test('work that advances outlives --timeout', async () => {
  assert.equal(await advance(), 'done');
});

test('--max-wait ends work that advances', async () => {
  const failure = await advance(700).catch(describeFailure);
  assert.equal(failure.exitCode, 3);
  assert.match(failure.message, /^timed out after 700 ?ms/);
});
