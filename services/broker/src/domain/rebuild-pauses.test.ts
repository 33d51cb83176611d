import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RebuildPauses } from './rebuild-pauses.ts';

/** When a log is rebuilt that fails `lifeMs` after each rebuild, looked at each 100 ms. */
function rebuiltAt(count: number, lifeMs: (life: number) => number): number[] {
  const pauses = new RebuildPauses({ rebuildPauseMs: 1_000, rebuildPauseMaxMs: 8_000 });
  const times: number[] = [];
  for (let nowMs = 0, failedAtMs = 0; times.length < count; nowMs += 100) {
    if (nowMs < failedAtMs || !pauses.begin('log', nowMs)) continue;
    times.push(nowMs);
    failedAtMs = nowMs + lifeMs(times.length);
  }
  return times;
}

test('a log that keeps failing is rebuilt immediately, and then with capped exponential backoff', () => {
  assert.deepEqual(
    rebuiltAt(7, () => 0),
    [0, 1_000, 3_000, 7_000, 15_000, 23_000, 31_000],
  );
});

test('the backoff resets once a log has been healthy for long enough', () => {
  assert.deepEqual(
    rebuiltAt(5, (life) => (life === 3 ? 20_000 : 0)),
    [0, 1_000, 3_000, 23_000, 24_000],
  );
});

test('each log has its own backoff', () => {
  const pauses = new RebuildPauses({ rebuildPauseMs: 1_000, rebuildPauseMaxMs: 8_000 });
  assert.deepEqual(
    ['a', 'a', 'b'].map((folder) => pauses.begin(folder, 5)),
    [true, false, true],
  );
  pauses.forget('a');
  assert.equal(pauses.begin('a', 6), true);
});
