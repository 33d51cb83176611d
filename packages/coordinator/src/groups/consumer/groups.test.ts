import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplayingCoordinator } from '../../testing/replaying.ts';

const groupId = 'g';
const own = (...partitions) => ({ owned: [{ topicId: 't1', partitions }] });

/** Member "a" has joined, and holds both partitions in epoch 1. Results are text, or the code of the error. */
function start(first = {}) {
  const log = new ReplayingCoordinator();
  log.topics.set('t', { topicId: 't1', partitionCount: 2 });
  const decide = (call, format) => {
    try {
      return format(log.carryOut(call(log.live.consumer, log.moment)));
    } catch (error) {
      if (error.name !== 'DomainError') throw error;
      return error.code;
    }
  };
  const beat = (memberId, memberEpoch, fields = {}) => {
    const request = { groupId, memberId, memberEpoch, instanceId: '', clientId: 'app', clientHost: 'host', ...fields };
    const listed = (topics) => topics?.map(({ topicId, partitions }) => `${topicId}:${partitions}`).join(' ');
    return decide(
      (groups, moment) => groups.heartbeat(request, moment),
      (status) => `${status.memberEpoch} [${listed(status.assignment) ?? 'same'}]`,
    );
  };
  const join = (memberId, fields) => beat(memberId, 0, { topics: ['t'], owned: [], ...fields });
  const commit = (memberId, generation, partition, offset) => {
    const offsets = [{ topic: 't', partition, offset, leaderEpoch: 0, metadata: '', topicId: '' }];
    return decide(
      (groups, moment) => groups.commit({ groupId, memberId, generation, offsets }, moment),
      ([result]) => result.offset,
    );
  };
  assert.equal(join('a', first), '1 [t1:0,1]');
  return { log, beat, join, commit };
}

test('a partition moves only after a list omits it, and a retried heartbeat gets the same response', () => {
  const { beat, join } = start();
  assert.equal(beat('a', 1, own()), '1 [same]');
  assert.equal(join('b'), '2 []');
  assert.deepEqual([beat('a', 1), beat('a', 1), beat('a', 1, own(0, 1))], Array(3).fill('1 [t1:1]'));
  assert.equal(beat('b', 2), '2 [same]');
  assert.deepEqual([beat('a', 1, own(1)), beat('a', 1, own(1))], Array(2).fill('3 [t1:1]'));
  assert.deepEqual([beat('b', 2), beat('b', 2)], Array(2).fill('4 [t1:0]'));
  assert.deepEqual(
    [beat('a', 1, own(0, 1)), beat('a', 9), beat('c', 1)],
    ['STALE_EPOCH', 'STALE_EPOCH', 'UNKNOWN_MEMBER'],
  );
});

test('a revoked partition returns in a new epoch, and a delayed list cannot release it again', () => {
  const { beat, join } = start();
  join('b');
  beat('a', 1);
  beat('b', -1);
  assert.deepEqual([beat('a', 1), beat('a', 1, own(1))], ['1 [t1:1]', '3 [t1:0,1]']);
  join('c');
  assert.deepEqual([beat('a', 1, own()), beat('c', 4)], ['3 [t1:0,1]', '4 [same]']);
});

test('a member is removed after its own rebalance timeout, even if the partition has returned to its target', () => {
  const { log, beat, join } = start({ rebalanceTimeoutMs: 3_600_000 });
  join('b');
  beat('a', 1);
  beat('b', -1);
  const removedAt = (nowMs) => {
    log.nowMs = nowMs;
    beat('a', 1);
    return [...log.live.expire(log.moment)].flatMap(({ answer }) => answer);
  };
  assert.deepEqual([0, 3_599_000, 3_600_000].map(removedAt), [[], [], ['a']]);
});

test('an empty list unsubscribes, a pattern can change, and a recreated topic is revoked first', () => {
  const { log, beat } = start();
  assert.deepEqual([beat('a', 1, { topics: [] }), beat('a', 1, own())], ['1 []', '2 []']);
  assert.equal(beat('a', 2, { topicPattern: 't.*' }), '3 [t1:0,1]');
  log.topics.set('t', { topicId: 't2', partitionCount: 2 });
  assert.deepEqual([beat('a', 3, own(0, 1)), beat('a', 3, own())], ['3 []', '4 [t2:0,1]']);
  assert.equal(beat('a', 4, { topicPattern: '' }), '4 []');
});

test('a static member is replaced only after it has stopped, and its successor gets its partitions', () => {
  const instance = { instanceId: 'i' };
  const { beat, join, commit } = start(instance);
  join('b');
  assert.equal(join('next', instance), 'INSTANCE_IN_USE');
  assert.equal(beat('a', -2, instance), '-2 [same]');
  assert.deepEqual([beat('a', 1), commit('a', 1, 1, 5)], ['STALE_EPOCH', 'STALE_MEMBER_EPOCH']);
  assert.deepEqual([beat('b', 2), join('next', instance)], ['3 [t1:0]', '4 [t1:1]']);
  assert.equal(beat('a', 1, instance), 'MEMBER_FENCED');
});

test('a commit may rewind, and an earlier epoch is valid only for the partitions held since then', () => {
  const { beat, join, commit } = start();
  join('b');
  beat('a', 1, own(1));
  assert.deepEqual([commit('a', 3, 1, 9), commit('a', 1, 1, 4), commit('a', 3, 0, 2)], [9, 4, 2]);
  assert.deepEqual([commit('a', 1, 0, 5), commit('a', 4, 1, 5)], Array(2).fill('STALE_MEMBER_EPOCH'));
  assert.equal(commit('', -1, 0, 5), 'UNKNOWN_MEMBER');
});

test('offsets that no log can have survive a replay, and count for lag and backups only if they are a position', () => {
  const { log } = start();
  log.topics.set('t', { topicId: 't1', partitionCount: 3 });
  const values = [-1n, -2n, -(2n ** 63n)];
  const offsets = values.map((kafkaOffset, partition) => {
    return { topic: 't', partition, offset: 0, kafkaOffset, leaderEpoch: 0, metadata: '', topicId: '' };
  });
  const transaction = { producerId: 1n, producerEpoch: 0 };
  log.carryOut(log.live.consumer.commit({ groupId, memberId: '', generation: -1, offsets, transaction }, log.moment));
  log.carryOut(log.live.endTransaction(groupId, { producerId: 1n, nextEpoch: 1, isCommitted: true }));
  assert.deepEqual(
    log.live.kafkaOffsets(groupId, [], log.moment).map(({ kafkaOffset }) => kafkaOffset),
    values,
  );
  assert.deepEqual(log.live.offsets(groupId, [], log.moment), []);
  const progress = log.live.progress(groupId, log.moment.topics);
  assert.deepEqual(
    progress.map(({ target, offset, isNew }) => [target.partition, offset, isNew]),
    [[1, undefined, true]],
  );
});
