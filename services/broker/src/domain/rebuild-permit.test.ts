import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionImage } from '@fleetmq/metadata';
import { mayBeginAnew } from './rebuild-permit.ts';

const permit = { leaderEpoch: 3, sincePartitionEpoch: 8 };
const known = { leaderId: 1, leaderEpoch: 3, partitionEpoch: 8, inSyncReplicas: [1] };

const cases: readonly (readonly [string, object, boolean])[] = [
  ['has the same metadata as its leader', {}, true],
  ['has newer metadata', { partitionEpoch: 9 }, true],
  ['has not learned that it joined the ISR, left it and is eligible', { partitionEpoch: 6 }, false],
  ['is eligible', { eligibleReplicas: [2] }, false],
  ['is in sync', { inSyncReplicas: [1, 2] }, false],
  ['has a permit from an earlier leader', { leaderEpoch: 4 }, false],
  ['has no leader', { leaderId: 0 }, false],
];

for (const [name, change, expected] of cases) {
  test(`P14: a failed replica that ${name} ${expected ? 'is rebuilt' : 'keeps its log'}`, () => {
    const partition = { ...known, ...change } as unknown as PartitionImage;
    assert.equal(mayBeginAnew(permit, partition, 2), expected);
    assert.equal(mayBeginAnew(undefined, partition, 2), false);
  });
}
