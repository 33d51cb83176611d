import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareKeyed } from './keyed-load.ts';

test("a round's CPU time per record is its total time divided by its records, even if a slice stalls", () => {
  const slice = (perSecond, serverUs) => ({ client: 'fleetmq', perSecond, serverUs, clientUs: 1 });
  const [stalling, steady] = [
    [slice(9_900, 50), slice(100, 5_050)],
    [slice(1_000, 10), slice(1_000, 30)],
  ];
  const { value, baseline, slices } = compareKeyed('serverUs', stalling, steady);
  assert.deepEqual([value, baseline], [100, 20]);
  assert.deepEqual(slices, { value: [50, 5_050], baseline: [10, 30] });
  assert.equal(compareKeyed('perSecond', stalling, steady).value, 5_000);
});
