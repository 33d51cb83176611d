/** This test has its own file because the other fleet tests are already slow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from './run.ts';

test('a run with transactions, a group and an exactly-once pipeline passes and is deterministic', async () => {
  const fixed = { faultsMs: 10_000, transactionalIds: 1, groupMembers: 2, transforms: true, partitions: 2 };
  const { failure, counts, traceHash } = await runFleet({ seed: 1, fixed });
  assert.equal(failure, undefined, JSON.stringify(failure));
  for (const name of ['transactions committed', 'partitions given to members', 'inputs with an output']) {
    assert.ok(counts.get(name) > 0, `the seed has not shown "${name}"`);
  }
  assert.equal((await runFleet({ seed: 1, fixed })).traceHash, traceHash);
});
