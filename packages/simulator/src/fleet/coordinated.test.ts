/** Apart from the other runs of fleets, which take long enough. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from './run.ts';

test('transactions, a group, and both together, with the same trace when they are run again', async () => {
  const fixed = { faultsMs: 10_000, transactionalIds: 1, groupMembers: 2, transforms: true, partitions: 2 };
  const { failure, counts, traceHash } = await runFleet({ seed: 1, fixed });
  assert.equal(failure, undefined, JSON.stringify(failure));
  for (const name of ['transactions committed', 'partitions given to members', 'inputs with an output']) {
    assert.ok(counts.get(name) > 0, `the seed has not shown "${name}"`);
  }
  assert.equal((await runFleet({ seed: 1, fixed })).traceHash, traceHash);
});
