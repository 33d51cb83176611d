import assert from 'node:assert/strict';
import { test } from 'node:test';
import { omissionsIn } from './evidence.ts';

const complete = {
  midwayStarts: [10, 20],
  finalStarts: [30, 40],
  backupLagMinutes: 0.2,
  backedUpRecords: 50,
  retainedRecords: 50,
};

test('a run in which everything happened has no omissions', () => {
  assert.deepEqual(omissionsIn(complete), []);
});

for (const [change, expected] of [
  [{ midwayStarts: [10, 0] }, /^1 partitions rolled and deleted no segment before/],
  [{ finalStarts: [10, 20] }, /^2 partitions rolled and deleted no segment after/],
  [{ backupLagMinutes: undefined }, /never completed/],
  [{ backupLagMinutes: 3 }, /3\.0 minutes behind/],
  [{ backedUpRecords: 49 }, /49 of the topic's 50 records/],
]) {
  test(`an omission is reported: ${expected.source}`, () => {
    assert.match(omissionsIn({ ...complete, ...change }).join(), expected);
  });
}
