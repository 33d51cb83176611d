/** The leader's quorum check, the lease that followers grant it, and `forgetLeader`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MessageType } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { type Fields, message } from './testing/values.ts';

const request = { from: 3, term: 3, index: 11, logTerm: 2 };

test('a leader that hears from nobody steps down at its first check, without a last heartbeat', () => {
  const node = new TestNode();
  node.win();
  node.tick(9);
  assert.equal(node.status.role, 'StateLeader');
  assert.deepEqual(node.tick(), []);
  assertHas(node.status, { role: 'StateFollower', term: 2, vote: 1, lead: 0 });
});

const responses: [string, MessageType, Fields][] = [
  ['a heartbeat response', 'MsgHeartbeatResp', {}],
  ['a duplicate acknowledgment', 'MsgAppResp', { index: 11 }],
  ['a stale rejection', 'MsgAppResp', { index: 4, reject: true }],
];
for (const [what, type, fields] of responses) {
  test(`${what} makes a voter active for one check`, () => {
    const leader = settledLeader();
    leader.tick(10);
    assert.deepEqual(
      [1, 2].map((id) => leader.progress(id)?.recentActive),
      [true, false],
    );
    leader.receive(type, fields);
    leader.tick(19);
    assert.equal(leader.status.role, 'StateLeader');
    leader.tick();
    assert.equal(leader.status.role, 'StateFollower');
  });
}

test('neither a learner nor one half of a joint configuration keeps a leader in office', () => {
  const leader = settledLeader({ voters: [1, 2], votersOutgoing: [1, 3], learners: [4] });
  leader.tick(10);
  leader.receive('MsgHeartbeatResp', { from: 2 });
  leader.receive('MsgHeartbeatResp', { from: 4 });
  leader.tick(10);
  assert.equal(leader.status.role, 'StateFollower');
});

test('transfer requests do not postpone the check', () => {
  const node = new TestNode();
  node.win();
  for (const target of [2, 3, 2, 3, 2]) {
    node.raft.transferLeader(target);
    node.tick(2);
  }
  assert.equal(node.status.role, 'StateFollower');
});

test('a leader and its followers ignore requests for a newer term, unless a transfer caused them', () => {
  for (const node of [settledLeader(), settledFollower()]) {
    assert.deepEqual(node.receive('MsgPreVote', request), []);
    assert.deepEqual(node.receive('MsgVote', request), []);
    assert.equal(node.status.term, 2);
    const sent = node.receive('MsgVote', { ...request, transfer: true });
    assert.deepEqual(sent, [message('MsgVoteResp', { to: 3, term: 3 })]);
  }
});

test("the lease ends after `electionTicks`, even if the follower's own timeout is longer", () => {
  const node = settledFollower({ random: () => 0.9 });
  node.tick(9);
  assert.deepEqual(node.receive('MsgPreVote', request), []);
  node.tick();
  assert.deepEqual(node.receive('MsgPreVote', request), [message('MsgPreVoteResp', { to: 3, term: 3 })]);
});

test('a node that was cut off rejoins without disturbing the leader', () => {
  const cluster = new TestCluster();
  cluster.isolate(2);
  cluster.tick(2, 35);
  cluster.heal();
  cluster.tick(2, 5);
  assert.equal(cluster.node(2).status.role, 'StatePreCandidate');
  cluster.tick(1);
  assertHas(cluster.node(2).status, { role: 'StateFollower', term: 2, lead: 1 });
});

test('a lost leader is replaced once a majority has timed out, and then steps down', () => {
  const cluster = new TestCluster();
  cluster.isolate(1);
  cluster.tick(2, 10);
  assert.deepEqual(cluster.leaders, [1]);
  cluster.tick(3, 10);
  assert.deepEqual(cluster.leaders, [1, 3]);
  cluster.tick(1, 20);
  assert.deepEqual(cluster.leaders, [3]);
});

test('an early election succeeds only when a majority has forgotten the leader', () => {
  const cluster = new TestCluster({ voters: [1, 2, 3, 4, 5] });
  cluster.node(4).raft.forgetLeader();
  cluster.campaign(5);
  assert.deepEqual(cluster.leaders, [1]);
  cluster.node(3).raft.forgetLeader();
  cluster.campaign(5);
  assert.deepEqual(cluster.leaders, [5]);
});

test('a forgotten leader is back with its next message', () => {
  const node = settledFollower();
  node.raft.forgetLeader();
  assertHas(node.takeReady(), { softState: { lead: 0, role: 'StateFollower' }, hardState: undefined, messages: [] });
  node.receive('MsgHeartbeat');
  assert.equal(node.status.lead, 2);
  assert.deepEqual(node.receive('MsgPreVote', request), []);
});

test('a leader does not forget itself', () => {
  const leader = settledLeader();
  leader.raft.forgetLeader();
  assertHas(leader.status, { role: 'StateLeader', lead: 1 });
});
