/** Who accepts, forwards and rejects proposals, and the limit on uncommitted bytes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes } from '../index.ts';
import { assertHas, testBothModes } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { addVoter, bytes, changeEntry, entry, message, oneStep } from './testing/values.ts';

const dropped = { code: 'PROPOSAL_DROPPED', leaderHint: undefined };

testBothModes('every node applies the commands in the order of their proposal', (mode) => {
  const cluster = new TestCluster(mode);
  cluster.propose(1, 'a', 'b', 'c');
  for (const id of [1, 2, 3]) assert.deepEqual(cluster.node(id).commands, ['a', 'b', 'c']);
});

test('a leader appends a proposal and sends it to every other member at once', () => {
  const leader = settledLeader({ voters: [3, 1], learners: [2] });
  assert.equal(leader.raft.propose(bytes('a')), undefined);
  const append = { index: 11, logTerm: 2, entries: [entry(2, 12, 'a')], commit: 11 };
  assert.deepEqual(
    leader.drain(),
    [2, 3].map((to) => message('MsgApp', { to, ...append })),
  );
});

test('a node without a leader rejects proposals, even if it may forward them', () => {
  const node = new TestNode({ disableProposalForwarding: false });
  assertHas(node.raft.propose(bytes('as a follower')), dropped);
  node.tick(10);
  assertHas(node.raft.propose(bytes('as a pre-candidate')), dropped);
  node.receive('MsgPreVoteResp', { term: 2 });
  assertHas(node.raft.proposeConfChange(oneStep(addVoter(4))), dropped);
  assert.equal(node.raft.hasReady(), false);
});

test('by default, a follower rejects a proposal with the decimal ID of its leader', () => {
  const node = new TestNode({ voters: [1, 26] });
  node.receive('MsgHeartbeat', { from: 26 });
  assertHas(node.raft.propose(bytes('a')), { code: 'PROPOSAL_DROPPED', leaderHint: '26' });
  assert.deepEqual(node.drain(), []);
});

test('a forwarded proposal has no term, and keeps its origin', () => {
  const node = settledFollower({ disableProposalForwarding: false });
  const change = oneStep(addVoter(4));
  node.raft.propose(bytes('own'));
  node.raft.proposeConfChange(change);
  node.step('MsgProp', { from: 3, term: 0, entries: [entry(0, 0, 'other')] });
  assert.deepEqual(node.drain(), [
    message('MsgProp', { to: 2, term: 0, entries: [entry(0, 0, 'own')] }),
    message('MsgProp', { to: 2, term: 0, entries: [changeEntry(0, 0, change)] }),
    message('MsgProp', { from: 3, to: 2, term: 0, entries: [entry(0, 0, 'other')] }),
  ]);
});

testBothModes('a forwarded proposal is committed', (mode) => {
  const cluster = new TestCluster({ ...mode, disableProposalForwarding: false });
  cluster.propose(3, 'from afar');
  assert.deepEqual(cluster.node(2).commands, ['from afar']);
});

test('the entries of one proposal get consecutive indexes, and travel together', () => {
  const leader = settledLeader();
  const sent = leader.receive('MsgProp', { term: 0, entries: [entry(0, 0, 'a'), entry(9, 99, 'b')] });
  assert.deepEqual(sent[0].entries, [entry(2, 12, 'a'), entry(2, 13, 'b')]);
});

test('proposals may fill the uncommitted limit exactly, and empty ones always fit', () => {
  const leader = settledLeader({ maxUncommittedEntriesSize: 6 });
  assert.equal(leader.raft.propose(bytes('1234')), undefined);
  assertHas(leader.step('MsgProp', { entries: [entry(0, 0, '5'), entry(0, 0, '67')] }), dropped);
  assert.equal(leader.raft.propose(bytes('56')), undefined);
  assertHas(leader.raft.propose(bytes('7')), dropped);
  assert.equal(leader.raft.propose(emptyBytes), undefined);
  assert.equal(leader.status.lastIndex, 14);
});

test('an oversized proposal is accepted alone, and counts until it is applied', () => {
  const leader = settledLeader({ maxUncommittedEntriesSize: 6, asyncStorageWrites: true });
  leader.isApplyStalled = true;
  assert.equal(leader.raft.propose(bytes('far more than six bytes')), undefined);
  leader.receive('MsgAppResp', { index: 12 });
  assert.equal(leader.status.commit, 12);
  assertHas(leader.raft.propose(bytes('a')), dropped);
  leader.finishApply();
  assert.equal(leader.raft.propose(bytes('a')), undefined);
});

test('a new leadership counts uncommitted bytes from zero', () => {
  const node = settledLeader({ maxUncommittedEntriesSize: 6 });
  node.raft.propose(bytes('123456'));
  node.receive('MsgHeartbeat', { term: 3 });
  node.win();
  assert.equal(node.raft.propose(bytes('123456')), undefined);
});
