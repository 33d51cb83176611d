import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplayingCoordinator } from '../testing/replaying.ts';

const groupId = 'g';

function start() {
  const log = new ReplayingCoordinator();
  log.topics.set('t', { topicId: 'id', partitionCount: 1 });
  const decideJoin = (newMemberId, fields = {}) => {
    const names = { groupId, memberId: '', newMemberId, instanceId: '', clientId: '', rackId: '' };
    return log.live.join({ ...names, topics: ['t'], topicPattern: '', assignor: '', ...fields }, log.moment);
  };
  const heartbeat = (memberId, fields = {}) => {
    const { epoch, held } = log.live.groups.get(groupId).members.get(memberId);
    const request = { groupId, memberId, memberEpoch: epoch, owned: [...held.values()], topics: [], ...fields };
    return log.carryOut(log.live.heartbeat(request, log.moment));
  };
  return {
    decideJoin,
    heartbeat,
    join: (name, fields) => log.carryOut(decideJoin(name, fields)),
    /** Passes the time second by second, with heartbeats from these members. Returns those that were removed. */
    pass(seconds, alive = []) {
      const removed = [];
      for (let second = 0; second < seconds; second++) {
        log.nowMs += 1_000;
        for (const name of alive) heartbeat(name);
        for (const decision of log.live.expire(log.moment)) removed.push(...log.carryOut(decision));
      }
      return removed;
    },
  };
}

test('a member that never calls again loses its partitions to the retry of its join', () => {
  const group = start();
  group.join('lost');
  assert.deepEqual(group.join('retry').assignment, []);
  assert.deepEqual(group.pass(5, ['retry']), []);
  assert.deepEqual(group.pass(2, ['retry']), ['lost']);
  assert.deepEqual(group.heartbeat('retry').assignment, [{ topic: 't', partition: 0 }]);
});

test('a silent new member stays while nobody could take over', () => {
  const group = start();
  group.join('slow');
  assert.deepEqual(group.pass(30), []);
});

test('a member keeps its session once it has called, or if it is static or has its own timeout', () => {
  const group = start();
  group.join('called');
  group.heartbeat('called');
  group.join('static', { instanceId: 'one' });
  group.join('patient', { sessionTimeoutMs: 60_000 });
  group.join('active');
  assert.deepEqual(group.pass(30, ['active']), []);
});

test('a heartbeat can promise the next call', () => {
  const group = start();
  for (const name of ['lost', 'kept']) {
    group.join(name, { sessionTimeoutMs: 60_000 });
    group.heartbeat(name, { nextCallMs: 10_000 });
  }
  assert.deepEqual(group.pass(9, ['kept']), []);
  assert.deepEqual(group.pass(2, ['kept']), ['lost']);
});

test('a join that was never stored removes nobody', () => {
  const group = start();
  group.join('active');
  group.decideJoin('unstored');
  assert.deepEqual(group.pass(10, ['active']), []);
});
