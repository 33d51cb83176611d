/** This test has its own file because the other fleet tests are already slow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from './run.ts';
import { changeKinds } from './seed.ts';

test('operators change a topic, its replicas and the brokers, and recreate another topic, under load', async () => {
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
