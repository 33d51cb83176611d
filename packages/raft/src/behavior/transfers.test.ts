/** Leadership transfers: how they begin, what they block, and how they end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { addLearner, bytes, enterJoint, leaveJoint, message, remove, routes } from './testing/values.ts';

test('a target that is up to date takes over despite the lease, without a pre-vote', () => {
  const cluster = new TestCluster();
  cluster.node(1).raft.transferLeader(3);
  const sent = cluster.node(1).drain();
  assert.deepEqual(sent, [message('MsgTimeoutNow', { to: 3 })]);
  const before = cluster.delivered.length;
  cluster.settle(sent);
  const request = { from: 3, term: 3, index: 11, logTerm: 2, transfer: true };
  assert.deepEqual(
    cluster.delivered.slice(before + 1, before + 3),
    [1, 2].map((to) => message('MsgVote', { to, ...request })),
  );
  assertHas(cluster.node(1).status, { role: 'StateFollower', term: 3, lead: 3, leadTransferee: 0 });
});

test('a lagging target is told to campaign only when it has the whole log', () => {
  const leader = settledLeader({ voters: [1, 2] });
  leader.raft.propose(bytes('a'));
  leader.raft.propose(bytes('b'));
  leader.drain();
  leader.raft.transferLeader(2);
  assert.deepEqual(leader.drain(), [message('MsgApp', { to: 2, index: 13, logTerm: 2, commit: 11 })]);
  assert.deepEqual(routes(leader.receive('MsgAppResp', { index: 12 })), ['MsgApp to 2']);
  assert.deepEqual(routes(leader.receive('MsgAppResp', { index: 13 })), ['MsgApp to 2', 'MsgTimeoutNow to 2']);
  assert.deepEqual(leader.receive('MsgAppResp', { index: 13 }), []);
});

test('a target that missed entries gets them, and then takes over', () => {
  const cluster = new TestCluster();
  cluster.isolate(2);
  cluster.propose(1, 'a', 'b');
  cluster.heal();
  cluster.node(1).raft.transferLeader(2);
  cluster.settle();
  assert.deepEqual(cluster.leaders, [2]);
  assert.deepEqual(cluster.node(2).commands, ['a', 'b']);
});

test('a transfer blocks proposals but not reads, for `electionTicks` from its own beginning', () => {
  const leader = settledLeader();
  leader.tick(6);
  leader.raft.transferLeader(2);
  leader.tick(9);
  assertHas(leader.raft.propose(bytes('a')), { code: 'PROPOSAL_DROPPED' });
  assert.equal(leader.raft.readIndex(bytes('read')), undefined);
  leader.tick();
  assert.equal(leader.status.leadTransferee, 0);
  assert.equal(leader.raft.propose(bytes('a')), undefined);
});

const secondRequests: [string, target: number, sent: string[], now: number, later: number][] = [
  ['the same target does not extend it', 2, [], 2, 0],
  ['a learner leaves it alone', 4, [], 2, 0],
  ['a stranger leaves it alone', 9, [], 2, 0],
  ['the leader abandons it', 1, [], 0, 0],
  ['another voter replaces it', 3, ['MsgTimeoutNow to 3'], 3, 3],
];
for (const [what, target, sent, now, later] of secondRequests) {
  test(`during a transfer, a request for ${what}`, () => {
    const leader = settledLeader({ learners: [4] });
    leader.raft.transferLeader(2);
    leader.tick(5);
    leader.raft.transferLeader(target);
    assert.deepEqual(routes(leader.drain()), sent);
    assert.equal(leader.status.leadTransferee, now);
    leader.tick(5);
    assert.equal(leader.status.leadTransferee, later);
  });
}

test('a transfer lasts while its target is an outgoing voter, and proposals resume when it no longer is', () => {
  const leader = new TestNode({ voters: [1, 2, 3, 4, 5] });
  leader.win();
  leader.raft.transferLeader(5);
  leader.raft.applyConfChange(enterJoint(addLearner(5), remove(4)), 11);
  assertHas(leader.raft.propose(bytes('a')), { code: 'PROPOSAL_DROPPED' });
  leader.raft.applyConfChange(leaveJoint, 12);
  assert.equal(leader.status.leadTransferee, 0);
  assert.equal(leader.raft.propose(bytes('a')), undefined);
});

test('a follower ignores a request', () => {
  const { raft } = settledFollower();
  raft.transferLeader(2);
  assert.equal(raft.hasReady(), false);
});

test('a learner and a pre-candidate ignore the order to campaign', () => {
  const preCandidate = settledFollower();
  preCandidate.tick(10);
  for (const node of [settledFollower({ voters: [2], learners: [1] }), preCandidate]) {
    assert.deepEqual(node.receive('MsgTimeoutNow'), []);
    assert.equal(node.status.term, 2);
  }
});
