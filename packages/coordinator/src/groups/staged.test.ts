import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideEnd } from './staged.ts';
import type { CommittedOffset, Group } from './values.ts';

/**
 * Returns a partition's committed offset after the commit of a transaction that staged offset 7 in member epoch 3, for
 * the topic ID 'old'.
 */
function standing(known: Partial<CommittedOffset> | undefined): number | undefined {
  const value = { topic: 't', partition: 0, topicId: 'old', offset: 7, leaderEpoch: 0, metadata: '', committedAtMs: 1 };
  const staged = { ...value, memberEpoch: 3, producerId: 5n, producerEpoch: 1 };
  const before = known && { ...value, memberEpoch: 3, ...known };
  const group: Group = {
    groupId: 'g',
    head: { epoch: 9, partitionCounts: new Map(), emptySinceMs: 0 },
    members: new Map(),
    offsets: new Map(before && [['t-0', before]]),
    staged: new Map([['5 t-0', staged]]),
  };
  const { records } = decideEnd(group, { producerId: 5n, nextEpoch: 2, isCommitted: true });
  const [told] = records.flatMap((record) => (record.kind === 'offset' ? [record.value?.offset] : []));
  return told ?? before?.offset;
}

const cases: readonly [string, Partial<CommittedOffset> | undefined, number][] = [
  ['nothing was committed', undefined, 7],
  ['the same owner committed a lower offset', { offset: 6 }, 7],
  ['the same owner committed a higher offset', { offset: 8 }, 8],
  ['a later owner committed a lower offset', { offset: 2, memberEpoch: 4 }, 2],
  ['an operator reset the offset', { offset: 8, memberEpoch: 0 }, 7],
  ['the topic was re-created, and a later owner has read it', { offset: 2, memberEpoch: 4, topicId: 'new' }, 2],
  [
    'the committed offset belongs to an earlier topic with the same name',
    { offset: 8, memberEpoch: 2, topicId: 'older' },
    7,
  ],
];

for (const [what, known, offset] of cases) {
  test(`offsets of a committed transaction: ${what}`, () => assert.equal(standing(known), offset));
}
