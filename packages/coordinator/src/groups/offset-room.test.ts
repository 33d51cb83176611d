import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplayingCoordinator } from '../testing/replaying.ts';
import { memoryOf } from './offset-room.ts';
import type { CommitRequest } from './requests.ts';

type Transaction = CommitRequest['transaction'];

const plain = { topic: 't', topicId: '', leaderEpoch: 0 };
const kept = { ...plain, partition: 0, offset: 0, memberEpoch: 0, committedAtMs: 0 };

test('above the offset memory limit, new or larger entries are refused, and other commits continue', () => {
  const short = memoryOf({ ...kept, metadata: '' });
  const long = memoryOf({ ...kept, metadata: 'x'.repeat(4_000) });
  const held = new ReplayingCoordinator({ offsetBytesMax: long + 2 * short });
  held.topics.set('t', { topicId: 't', partitionCount: 9 });
  /** Commits, and returns each partition's offset or error code. */
  const commit = (groupId: string, partitions: readonly number[], metadata = '', transaction?: Transaction) => {
    const offsets = partitions.map((partition) => ({ ...plain, partition, offset: 5, metadata }));
    const request = { groupId, memberId: '', memberEpoch: 0, offsets, transaction };
    return held.carryOut(held.live.commit(request, held.moment)).map(({ offset, error }) => error?.code ?? offset);
  };
  assert.deepEqual(commit('a', [0], 'x'.repeat(4_000)), [5]);
  assert.deepEqual(commit('b', [0, 1, 2]), [5, 5, 'LIMIT_EXCEEDED']);
  assert.deepEqual(commit('b', [0, 1]), [5, 5]);
  assert.deepEqual(commit('b', [0], 'x'), ['LIMIT_EXCEEDED']);
  held.moveOn();
  assert.deepEqual(commit('c', [0]), ['LIMIT_EXCEEDED']);
  held.carryOut(held.live.deleteGroup('a'));
  // Staged offsets count towards the limit, and are not counted twice once their transaction commits.
  assert.deepEqual(commit('c', [0], 'x'.repeat(4_000), { producerId: 7n, producerEpoch: 0 }), [5]);
  assert.deepEqual(commit('d', [0]), ['LIMIT_EXCEEDED']);
  held.carryOut(held.live.endTransaction('c', { producerId: 7n, nextEpoch: 1, isCommitted: true }));
  assert.deepEqual(commit('d', [0]), ['LIMIT_EXCEEDED']);
  assert.deepEqual(commit('c', [0]), [5]);
  assert.deepEqual(commit('d', [0]), [5]);
});
