import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionImage } from '@fleetmq/metadata';
import { mayBeginAnew } from './rebuild-permit.ts';

const permit = { leaderEpoch: 3, sincePartitionEpoch: 8 };
const known = { leaderId: 1, leaderEpoch: 3, partitionEpoch: 8, inSyncReplicas: [1] };

const cases: readonly (readonly [string, object, boolean])[] = [
  ['knows what its leader knows', {}, true],
  ['knows more', { partitionEpoch: 9 }, true],
  ['has not heard that it joined the in-sync replicas, left them, and is eligible', { partitionEpoch: 6 }, false],
  ['is eligible', { eligibleReplicas: [2] }, false],
  ['is in sync', { inSyncReplicas: [1, 2] }, false],
  ['has the word of an earlier leader', { leaderEpoch: 4 }, false],
  ['has no leader', { leaderId: 0 }, false],
];

for (const [name, change, expected] of cases) {
  test(`P14: a failed replica that ${name} ${expected ? 'begins anew' : 'keeps its log'}`, () => {
    const partition = { ...known, ...change } as unknown as PartitionImage;
    assert.equal(mayBeginAnew(permit, partition, 2), expected);
    assert.equal(mayBeginAnew(undefined, partition, 2), false);
  });
}
