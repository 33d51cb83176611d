import assert from 'node:assert/strict';
import { test } from 'node:test';
import { wouldExpireEarly } from './produce.ts';

const nowMs = 1_800_000_000_000;
const dayMs = 86_400_000;
/** The wall clock has just jumped forward. */
const clock = { earliestMs: nowMs - dayMs, latestMs: nowMs };

test('a default timestamp may be behind by 3 minutes or a tenth of the retention, whichever is less', () => {
  const cases = [
    [180_000, 7 * dayMs, false],
    [180_001, 7 * dayMs, true],
    [500, 5_000, false],
    [501, 5_000, true],
    [-dayMs, 5_000, false],
    [dayMs, undefined, false],
  ];
  for (const [behindMs, retentionMs, expected] of cases)
    assert.equal(wouldExpireEarly(nowMs - behindMs, clock, retentionMs), expected, `${behindMs} of ${retentionMs}`);
  assert.equal(wouldExpireEarly(0, clock, 5_000), false, 'a batch without timestamps already has the append time');
});
