import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecordTimes } from './record-times.ts';

const hours = 7_200_000;

/** Sends a batch with each offset every second. Those that are hours away are refused. */
function run(
  seconds: number,
  offsetsAt: (second: number) => number[],
  times = new RecordTimes(),
  from = 0,
): RecordTimes {
  for (let second = from; second <= from + seconds; second++) {
    const wallMs = 1e12 + second * 1_000;
    const clock = { earliestMs: wallMs, latestMs: wallMs };
    for (const offsetMs of offsetsAt(second)) {
      times.onBatch(wallMs + offsetMs, clock, second * 1_000);
      if (Math.abs(offsetMs) >= hours) times.onRefused(wallMs + offsetMs, clock, second * 1_000);
    }
  }
  return times;
}

test('only lasting refusals at one offset, with no client that agrees, are a condition', () => {
  for (const [name, seconds, offsetsAt, expected] of [
    ['a clock that is behind', 30, () => [hours], hours],
    ['a clock that is ahead', 30, () => [-hours], -hours],
    ['a short burst', 29, () => [hours], undefined],
    ['one wrong client', 200, (second) => (second === 0 ? [0] : [hours]), undefined],
    ['an accepted backfill', 200, () => [-hours / 2], undefined],
    ['a refused backfill', 200, (second) => [-100 * hours + second * 60_000], undefined],
  ] as const) {
    assert.equal(run(seconds, offsetsAt as never).refusedOffsetMs(seconds * 1_000), expected, name);
  }
});

test('the condition ends with a correct timestamp or with the refusals', () => {
  const times = run(40, () => [hours]);
  assert.deepEqual([times.refusedOffsetMs(41_000), times.refusedOffsetMs(100_000)], [hours, undefined]);
  assert.equal(run(0, () => [0], times, 41).refusedOffsetMs(41_000), undefined);
});
