import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplayingCoordinator } from '../../testing/replaying.ts';

const groupId = 'g';
const bytes = (text) => new TextEncoder().encode(text);
const text = (value) => new TextDecoder().decode(value);

/** Each member's first join ID is its name, which therefore becomes its member ID. */
function start(limits = {}) {
  const log = new ReplayingCoordinator(limits);
  log.topics.set('t', { topicId: 't1', partitionCount: 2 });
  const requests = new Map();
  let joins = 0;
  const decide = (call) => {
    try {
      return log.carryOut(call(log.live.classic, log.moment));
    } catch (error) {
      if (error.code === undefined) throw error;
      log.assertSame();
      return error.code;
    }
  };
  const send = (request) => {
    const result = decide((classic, moment) => classic.join(request, moment));
    if (typeof result === 'string') return result;
    if (result.pending) return 'pending';
    const members = result.members.map(({ memberId, metadata }) => ` ${memberId}:${text(metadata)}`).join('');
    return `${result.generation} ${result.protocolName} led by ${result.leaderId}${members}${result.assigned ? ' assigned' : ''}`;
  };
  const caller = (memberId, generation) => ({
    groupId,
    memberId,
    generation,
    instanceId: requests.get(memberId)?.instanceId ?? '',
  });
  return {
    log,
    join(name, { protocols = ['range'], metadata = name, ...fields } = {}) {
      const isNew = !requests.has(name);
      requests.set(name, {
        groupId,
        memberId: isNew ? '' : name,
        joinId: isNew ? name : `join-${++joins}`,
        instanceId: requests.get(name)?.instanceId ?? '',
        clientId: 'app',
        clientHost: '10.0.0.1',
        protocolType: 'consumer',
        protocols: protocols.map((each) => ({ name: each, metadata: bytes(metadata) })),
        topics: ['t'],
        sessionTimeoutMs: 10_000,
        rebalanceTimeoutMs: 5_000,
        ...fields,
      });
      return send(requests.get(name));
    },
    poll: (name) => send({ ...requests.get(name), memberId: name }),
    retry: (name) => send(requests.get(name)),
    sync(name, generation, assigned = {}) {
      const assignments = Object.entries(assigned).map(([memberId, partitions]) => {
        return {
          memberId,
          assignment: bytes(`[${partitions}]`),
          partitions: partitions.map((partition) => ({ topic: 't', partition })),
        };
      });
      const result = decide((classic, moment) => classic.sync({ ...caller(name, generation), assignments }, moment));
      return typeof result === 'string' ? result : result.pending ? 'pending' : text(result.assignment);
    },
    heartbeat: (name, generation) =>
      decide((classic, moment) => classic.heartbeat(caller(name, generation), moment)) ?? 'OK',
    leave: (name, fields = {}) =>
      decide((classic, moment) => classic.leave({ ...caller(name, 0), ...fields }, moment)) ?? 'OK',
    commit(name, generation, offset, transaction = undefined) {
      const offsets = [{ topic: 't', partition: 0, offset, leaderEpoch: 0, metadata: '', topicId: '' }];
      const result = decide((classic, moment) =>
        classic.commit({ ...caller(name, generation), offsets, transaction }, moment),
      );
      return typeof result === 'string' ? result : (result[0].error?.code ?? 'OK');
    },
    committed: () => log.live.offsets(groupId, [], log.moment)[0]?.offset,
    /** Passes the time second by second, with heartbeats from these members. Returns those that were removed. */
    pass(seconds, alive = []) {
      const removed = [];
      for (let second = 0; second <= seconds; second++, log.nowMs += 1_000) {
        for (const name of alive) this.heartbeat(name, log.live.groups.get(groupId).head.classic.generation);
        for (const decision of log.live.expire(log.moment)) removed.push(...log.carryOut(decision));
      }
      return removed;
    },
  };
}

/** Returns a stable group in generation 2, led by a. */
function pair(fields = { a: {}, b: {} }) {
  const group = start();
  group.join('a', fields.a);
  group.join('b', fields.b);
  group.join('a');
  assert.equal(group.sync('a', 2, { a: [0], b: [1] }), '[0]');
  return group;
}

test('a rebalance does not wait for a member that never got the response to its first join', () => {
  const patient = { sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 300_000 };
  const group = start();
  group.join('lost', patient);
  assert.equal(group.join('retry', patient), 'pending');
  const removed = [];
  for (let second = 0; second < 8; second++) {
    group.poll('retry');
    removed.push(...group.pass(0));
  }
  assert.deepEqual(removed, ['lost']);
  assert.equal(group.poll('retry'), '2 range led by retry retry:retry');
});

test('a new leader may take its time to assign the partitions', () => {
  const patient = { sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 300_000 };
  const group = start();
  group.join('gone', patient);
  group.join('a', patient);
  group.join('b', patient);
  group.leave('gone');
  assert.match(group.poll('a'), /^2 range led by a/);
  assert.deepEqual(group.pass(20, ['b']), []);
});

test('a rebalance waits for every member, and then for the assignment, also across failovers', () => {
  const group = start();
  assert.equal(group.join('a'), '1 range led by a a:a');
  assert.equal(group.sync('a', 1, { a: [0, 1] }), '[0,1]');
  assert.deepEqual(
    [group.join('b'), group.retry('b'), group.heartbeat('a', 1)],
    ['pending', 'pending', 'REBALANCE_IN_PROGRESS'],
  );
  assert.equal(group.commit('a', 1, 5), 'OK');
  group.log.moveOn();
  assert.deepEqual([group.join('a'), group.poll('b')], ['2 range led by a a:a b:b', '2 range led by a']);
  assert.deepEqual(
    [group.sync('b', 2), group.heartbeat('b', 2), group.commit('b', 2, 6)],
    ['pending', 'OK', 'REBALANCE_IN_PROGRESS'],
  );
  group.log.moveOn();
  assert.deepEqual([group.sync('a', 2, { b: [0, 1] }), group.sync('b', 2)], ['', '[0,1]']);
  assert.deepEqual(
    [group.heartbeat('a', 1), group.commit('a', 1, 9), group.committed()],
    ['STALE_EPOCH', 'STALE_EPOCH', 5],
  );
  const { state, protocolType, members } = group.log.live.describe(groupId, group.log.moment.topics);
  assert.deepEqual(
    [state, protocolType, members.map(({ assignment }) => assignment.length).sort()],
    ['stable', 'consumer', [0, 2]],
  );
});

test('only the leader, or a member with a new subscription, starts a rebalance by joining again', () => {
  assert.equal(pair().join('b'), '2 range led by a assigned');
  assert.equal(pair().join('b', { metadata: 'more' }), 'pending');
  assert.equal(pair().join('a'), 'pending');
});

test('a late poll does not count as joining the next generation', () => {
  const group = pair();
  group.join('c');
  assert.deepEqual([group.join('a'), group.poll('b'), group.poll('c')], ['pending', '2 range led by a', 'pending']);
  assert.equal(group.sync('b', 2), 'REBALANCE_IN_PROGRESS');
});

test('the protocol is one that all members support, chosen by vote', () => {
  const group = start();
  group.join('a', { protocols: ['own', 'range', 'sticky'] });
  group.join('b', { protocols: ['sticky', 'range'] });
  group.join('c', { protocols: ['sticky', 'range'] });
  assert.equal(group.join('d', { protocols: ['own'] }), 'INCONSISTENT_PROTOCOL');
  assert.equal(group.join('e', { protocolType: 'connect' }), 'INCONSISTENT_PROTOCOL');
  assert.match(group.join('a', { protocols: ['own', 'range', 'sticky'] }), /^2 sticky/);
});

test('each member has its own session timeout', () => {
  const group = pair({ a: {}, b: { sessionTimeoutMs: 3_000 } });
  assert.deepEqual(group.pass(3), ['b']);
  assert.deepEqual(
    [group.heartbeat('b', 2), group.poll('b'), group.join('a')],
    ['UNKNOWN_MEMBER', 'UNKNOWN_MEMBER', '3 range led by a a:a'],
  );
});

test('a barrier removes a member that sends heartbeats but does not join, and a leader that does not assign', () => {
  const group = pair();
  group.join('c');
  group.join('b');
  assert.deepEqual(group.pass(5, ['a', 'b', 'c']), ['a']);
  assert.equal(group.poll('b'), '3 range led by b b:b c:c');
  assert.deepEqual(group.pass(5, ['b', 'c']), ['b']);
  assert.equal(group.sync('c', 3), 'REBALANCE_IN_PROGRESS');
});

test('a static member restarts without a rebalance, and fences its predecessor', () => {
  const group = pair({ a: { instanceId: 'one' }, b: {} });
  assert.equal(group.join('a2', { instanceId: 'one' }), '2 range led by a2 b:b a2:a2 assigned');
  assert.deepEqual([group.sync('a2', 2), group.heartbeat('b', 2)], ['[0]', 'OK']);
  assert.deepEqual(
    [group.heartbeat('a', 2), group.poll('a'), group.commit('a', 2, 1), group.leave('a')],
    new Array(4).fill('MEMBER_FENCED'),
  );
  assert.equal(group.join('a3', { instanceId: 'one', topics: ['t', 'u'] }), 'pending');
  assert.equal(group.leave('', { instanceId: 'one' }), 'OK');
  assert.equal(group.join('b'), '3 range led by b b:b');
});

test('a static member that misses a rebalance stays in the group until its session times out', () => {
  const group = pair({ a: { instanceId: 'one' }, b: {} });
  group.join('b', { metadata: 'more' });
  assert.deepEqual(group.pass(5, ['b']), []);
  assert.equal(group.poll('b'), '3 range led by b a:a b:more');
  group.sync('b', 3);
  assert.deepEqual(group.pass(5, ['b']), ['a']);
});

test('the latest commit wins, even over a transaction that staged an offset earlier', () => {
  const group = pair();
  const end = (nextEpoch) =>
    group.log.carryOut(group.log.live.endTransaction(groupId, { producerId: 7n, nextEpoch, isCommitted: true }));
  assert.deepEqual([group.commit('a', 2, 9), group.commit('b', 2, 4), group.committed()], ['OK', 'OK', 4]);
  assert.deepEqual(
    [group.commit('', -1, 1), group.commit('', -1, 2, { producerId: 7n, producerEpoch: 0 })],
    ['UNKNOWN_MEMBER', 'OK'],
  );
  end(1);
  assert.equal(group.committed(), 2);
  group.commit('a', 2, 8, { producerId: 7n, producerEpoch: 1 });
  group.commit('a', 2, 3);
  end(2);
  assert.equal(group.committed(), 3);
});

test('the two kinds of member share offsets, but cannot be in a group at the same time', () => {
  const group = pair();
  const { log } = group;
  const own = {
    groupId,
    memberId: '',
    newMemberId: 'n',
    instanceId: '',
    clientId: '',
    rackId: '',
    topics: ['t'],
    topicPattern: '',
    assignor: '',
  };
  assert.throws(() => log.live.join(own, log.moment), { code: 'INCONSISTENT_PROTOCOL', message: /Kafka client/ });
  assert.throws(() => log.live.leave({ groupId, memberId: 'a', memberEpoch: 2 }, log.moment), {
    code: 'UNKNOWN_MEMBER',
  });
  assert.throws(() => log.live.commit({ groupId, memberId: 'a', memberEpoch: 2, offsets: [] }, log.moment), {
    code: 'UNKNOWN_MEMBER',
  });
  group.commit('a', 2, 5);
  assert.deepEqual(
    [group.leave('a'), group.leave('b'), log.live.describeClassic(groupId).phase],
    ['OK', 'OK', 'empty'],
  );
  log.carryOut(log.live.join(own, log.moment));
  assert.deepEqual(
    [group.committed(), group.join('c'), group.heartbeat('n', 2)],
    [5, 'INCONSISTENT_PROTOCOL', 'UNKNOWN_MEMBER'],
  );
  assert.equal(group.commit('', -1, 1, { producerId: 7n, producerEpoch: 0 }), 'UNKNOWN_MEMBER');
  assert.equal(log.live.describeClassic(groupId).members[0].partitions.length, 2);
  log.carryOut(
    log.live.leave(
      { groupId, memberId: 'n', memberEpoch: log.live.groups.get(groupId).members.get('n').epoch },
      log.moment,
    ),
  );
  const { phase, protocolType } = log.live.describeClassic(groupId);
  assert.deepEqual([phase, protocolType], ['empty', '']);
});

test('members whose subscriptions are opaque keep their offsets, and their lag counts', () => {
  const group = start({ offsetsRetentionMs: 30_000 });
  const { live, moment } = group.log;
  group.join('a', { protocolType: 'custom', topics: [] });
  group.sync('a', 1);
  group.commit('a', 1, 5);
  assert.equal(live.progress(groupId, moment.topics)[0].isUnsubscribed, false);
  assert.throws(() => live.deleteOffsets(groupId, 't', moment), { code: 'GROUP_NOT_EMPTY' });
  assert.deepEqual(group.pass(130, ['a']), []);
  group.leave('a');
  assert.deepEqual(group.pass(130), ['t-0']);
});

test('offsets outlive their retention while their topic is subscribed, and a group without offsets is deleted once empty', () => {
  const group = start({ offsetsRetentionMs: 30_000 });
  group.join('a');
  group.sync('a', 1);
  group.commit('a', 1, 5);
  assert.deepEqual(group.pass(130, ['a']), []);
  group.leave('a');
  assert.deepEqual(group.pass(130), ['t-0']);
  group.join('b');
  group.leave('b');
  assert.equal(group.log.live.groups.size, 0);
});

test('subscriptions are limited per member and per coordinator', () => {
  assert.equal(start().join('a', { metadata: 'x'.repeat(2 ** 20 + 1) }), 'LIMIT_EXCEEDED');
  const group = start({ offsetBytesMax: 1_000 });
  group.join('a', { metadata: 'x'.repeat(600) });
  assert.equal(group.join('b', { metadata: 'x'.repeat(600) }), 'LIMIT_EXCEEDED');
  group.leave('a');
  assert.match(group.join('c', { metadata: 'x'.repeat(600) }), /^1 range/);
});
