/** What happens to a running cluster when members are added, promoted, replaced and removed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConfChange } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledLeader, TestNode } from './testing/test-node.ts';
import {
  addLearner,
  addVoter,
  bytes,
  changeEntry,
  enterJoint,
  leaveJoint,
  members,
  oneStep,
  remove,
  routes,
} from './testing/values.ts';

function change(cluster: TestCluster, confChange: ConfChange): void {
  assert.equal(cluster.node(1).raft.proposeConfChange(confChange), undefined);
  cluster.settle();
}

test("a new member counts as active, and is probed with the leader's last entry", () => {
  const leader = settledLeader();
  const add = oneStep(addLearner(4));
  leader.raft.proposeConfChange(add);
  leader.drain();
  const sent = leader.receive('MsgAppResp', { index: 12 });
  assert.deepEqual(routes(sent), ['MsgApp to 2', 'MsgApp to 3', 'MsgApp to 4']);
  assertHas(sent[2], { index: 11, logTerm: 2, entries: [changeEntry(2, 12, add)], commit: 12 });
  assertHas(leader.progress(4), { state: 'StateProbe', match: 0, next: 12, recentActive: true, isLearner: true });
});

test('a node with empty storage joins through a snapshot, and is promoted', () => {
  const cluster = new TestCluster();
  const newcomer = cluster.join(4);
  change(cluster, oneStep(addLearner(4)));
  cluster.node(1).compact();
  cluster.propose(1, 'a');
  assert.deepEqual(newcomer.commands, ['a']);
  assert.deepEqual(newcomer.confState, members({ voters: [1, 2, 3], learners: [4] }));
  change(cluster, oneStep(addVoter(4)));
  assert.deepEqual(newcomer.confState, members({ voters: [1, 2, 3, 4] }));
});

test('a member keeps its progress through a demotion, but not through a removal', () => {
  const leader = settledLeader({ learners: [4] });
  leader.raft.applyConfChange(oneStep(addLearner(3)), 11);
  assertHas(leader.progress(3), { state: 'StateReplicate', match: 11, isLearner: true });
  leader.raft.applyConfChange(enterJoint(remove(4), addLearner(4)), 12);
  assertHas(leader.progress(4), { state: 'StateProbe', match: 0 });
});

test("the vote of a node that still takes itself for a learner counts in its candidate's configuration", () => {
  const candidate = new TestNode({ voters: [1, 5, 6, 7, 8] });
  const promoted = [7, 8].map((id) => new TestNode({ id, voters: [1, 5, 6], learners: [7, 8] }));
  const requests = candidate.stand();
  for (const node of promoted) {
    assert.equal(candidate.status.role, 'StateCandidate');
    node.raft.step(requests.find(({ to }) => to === node.raft.id));
    for (const response of node.drain()) candidate.raft.step(response);
  }
  assert.equal(candidate.status.role, 'StateLeader');
});

test('a joint configuration needs both halves until the host leaves it', () => {
  const cluster = new TestCluster({ learners: [4] });
  const leader = cluster.node(1);
  change(cluster, enterJoint(remove(2), addVoter(4)));
  assert.deepEqual(leader.confState, members({ voters: [1, 3, 4], votersOutgoing: [1, 2, 3] }));
  cluster.isolate(1, 4);
  cluster.propose(1, 'joint');
  assert.deepEqual(leader.commands, []);
  cluster.heal();
  cluster.tick(1);
  change(cluster, leaveJoint);
  assert.equal(leader.progress(2), undefined);
  cluster.isolate(1, 4);
  cluster.propose(1, 'alone');
  assert.deepEqual(leader.commands, ['joint', 'alone']);
});

test('leaving a joint configuration commits what only its outgoing half was holding back', () => {
  const leader = settledLeader({ voters: [1, 4, 5], votersOutgoing: [1, 2, 3] });
  leader.raft.proposeConfChange(leaveJoint);
  for (const command of ['x', 'y', 'z']) leader.raft.propose(bytes(command));
  leader.receive('MsgAppResp', { from: 5, index: 14 });
  assert.equal(leader.status.commit, 11);
  leader.receive('MsgAppResp', { from: 3, index: 12 });
  assert.deepEqual(leader.commands, ['x', 'y']);
});

for (const [what, operation] of [
  ['removed', remove(1)],
  ['demoted', addLearner(1)],
] as const) {
  test(`a ${what} leader steps down, stays passive, and is replaced`, () => {
    const cluster = new TestCluster();
    change(cluster, oneStep(operation));
    cluster.tick(1, 30);
    assertHas(cluster.node(1).status, { role: 'StateFollower', lead: 0, term: 2 });
    assertHas(cluster.node(1).raft.propose(bytes('a')), { code: 'PROPOSAL_DROPPED' });
    cluster.failOverTo(3);
    assert.deepEqual(cluster.leaders, [3]);
  });
}

test('a leader that is an outgoing voter leads until the joint configuration is left', () => {
  const cluster = new TestCluster();
  change(cluster, enterJoint(addLearner(1)));
  assertHas(cluster.node(1).progress(1), { isLearner: false });
  change(cluster, leaveJoint);
  assert.deepEqual(cluster.leaders, []);
});

test("the last voter learns from a removed leader's rejection that it may continue alone", () => {
  const cluster = new TestCluster({ voters: [1, 2] });
  // Node 2 receives the change, but neither the entry after it nor the news that the change is committed.
  cluster.loses = ({ type, index }) => type === 'MsgApp' && index >= 12;
  cluster.node(1).raft.proposeConfChange(oneStep(remove(1)));
  cluster.propose(1, 'only on node 1');
  cluster.heal();
  assert.deepEqual(cluster.leaders, []);
  assertHas(cluster.node(2).status, { commit: 11, lastIndex: 12 });
  cluster.campaign(2);
  assert.deepEqual(cluster.node(2).confState.voters, [2]);
  cluster.campaign(2);
  assert.deepEqual(cluster.leaders, [2]);
});
