import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isFromSlowClock } from './produce.ts';

const nowMs = 1_800_000_000_000;
const dayMs = 86_400_000;
/** The wall clock has just jumped forward. */
const clock = { earliestMs: nowMs - dayMs, latestMs: nowMs };

test('a default timestamp may be behind by 3 minutes', () => {
  const verdicts = [-dayMs, 180_000, 180_001].map((behindMs) => isFromSlowClock(nowMs - behindMs, clock));
  assert.deepEqual(verdicts, [false, false, true]);
  assert.equal(isFromSlowClock(0, clock), false, 'a batch without timestamps already has the append time');
});
