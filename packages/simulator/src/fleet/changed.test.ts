/** Apart from the other runs of fleets, which take long enough. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from './run.ts';
import { changeKinds } from './seed.ts';

test('operators change a topic, its replicas and the brokers, and make another topic anew, while everything runs', async () => {
  const changes = {
    changes: changeKinds,
    changeEveryMs: 1_000,
    firstPartitions: 1,
    remakesTopic: true,
    hasKeyedCaller: true,
  };
  const fixed = { ...changes, runsOutOfFiles: true, faultsMs: 30_000, partitions: 3, brokers: 4 };
  const { failure, counts } = await runFleet({ seed: 1, fixed });
  assert.equal(failure, undefined, JSON.stringify(failure));
  for (const name of ['topics made anew', 'change: partitions', 'change: replication-factor', 'change: drain']) {
    assert.ok(counts.get(name) > 0, `the seed has not shown "${name}"`);
  }
});
