import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MessageGroup } from '@fleetmq/broker/sim';
import { runFleet } from './run.ts';
import { unchanged } from './seed.ts';

test('brokers group their replication messages only once the cluster has been upgraded to level 18', async (t) => {
  const { mock } = t.mock.method(MessageGroup.prototype, 'take');
  for (const [afterMs, isUpgraded] of [
    [3_600_000, false],
    [2_000, true],
  ] as const) {
    const fixed = {
      ...unchanged,
      fleetFaults: ['transfer'] as const,
      faultsMs: 6_000,
      upgrade: { fromLevel: 17, afterMs },
    };
    const { failure } = await runFleet({ seed: 1, fixed });
    assert.equal(failure, undefined, JSON.stringify(failure));
    assert.equal(mock.callCount() > 0, isUpgraded);
  }
});
