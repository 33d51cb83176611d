import assert from 'node:assert/strict';
import { test } from 'node:test';
import { faultsMax, findFaults } from './jobs.ts';

test('the faults of a batch are the same wherever its time slices end', async () => {
  const faultsOf = async (recordCount, sliceLength) => {
    const run = async (_, { from }) => {
      const end = Math.min(recordCount, from + sliceLength);
      const records = Array.from({ length: end - from }, (_, step) => ({ index: from + step, message: 'odd' }));
      return { faults: records.filter(({ index }) => index % 2), next: end < recordCount ? end : undefined };
    };
    return (await findFaults({ run }, {}, new Uint8Array())).map(({ index }) => index);
  };
  for (const sliceLength of [1, 2, 7]) {
    assert.deepEqual(await faultsOf(4, sliceLength), [1, 3]);
    assert.equal((await faultsOf(1_000, sliceLength)).length, faultsMax);
  }
});
