/** Elections from the candidate's side: who may campaign, what it sends, and how it counts the responses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { appendThread } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { addVoter, changeEntry, entry, message, oneStep, routes } from './testing/values.ts';

const five = [1, 2, 3, 4, 5];

test('an election takes a pre-vote and a vote, and the winner appends an empty entry', () => {
  const node = new TestNode();
  const last = { index: 10, logTerm: 1 };
  node.raft.campaign();
  assert.deepEqual(
    node.drain(),
    [2, 3].map((to) => message('MsgPreVote', { to, ...last })),
  );
  assertHas(node.status, { role: 'StatePreCandidate', term: 1, vote: 0 });

  const requests = node.receive('MsgPreVoteResp', { term: 2 });
  assert.deepEqual(
    requests,
    [2, 3].map((to) => message('MsgVote', { to, ...last })),
  );
  assertHas(node.status, { role: 'StateCandidate', term: 2, vote: 1, lead: 0 });

  const appends = node.receive('MsgVoteResp', { from: 3 });
  assert.deepEqual(
    appends,
    [2, 3].map((to) => message('MsgApp', { to, ...last, entries: [entry(2, 11)], commit: 10 })),
  );
  assertHas(node.status, { role: 'StateLeader', term: 2, lead: 1 });
});

test('timeouts alone do not raise the term', () => {
  const node = new TestNode();
  node.tick(30);
  assertHas(node.status, { role: 'StatePreCandidate', term: 1 });
});

test('a candidate that times out returns to the pre-vote, and keeps its term and vote', () => {
  const node = new TestNode();
  node.tick(10);
  node.receive('MsgPreVoteResp', { term: 2 });
  assertHas(node.tick(10)[0], { type: 'MsgPreVote', term: 3 });
  assertHas(node.status, { role: 'StatePreCandidate', term: 2, vote: 1 });
});

test('a sole voter wins only after its own votes have passed through storage', () => {
  const node = new TestNode({ voters: [1] });
  node.raft.campaign();
  assert.equal(node.status.role, 'StatePreCandidate');
  node.takeReady();
  node.finishWrite();
  assert.equal(node.status.role, 'StateCandidate');
  assert.deepEqual(node.drain(), []);
  assertHas(node.status, { role: 'StateLeader', commit: 11, applied: 11 });
});

test('requests go to the voters of both halves in ascending order, and not to learners', () => {
  const node = new TestNode({ id: 3, voters: [10, 3, 1], votersOutgoing: [3, 2, 1], learners: [4] });
  assert.deepEqual(routes(node.tick(10)), ['MsgPreVote to 1', 'MsgPreVote to 2', 'MsgPreVote to 10']);
});

test('a joint election needs a majority of each half, and is lost with either', () => {
  const setup = { voters: [1, 4, 5], votersOutgoing: [1, 2, 3] };
  const winner = new TestNode(setup);
  winner.stand();
  winner.receive('MsgVoteResp', { from: 4 });
  winner.receive('MsgVoteResp', { from: 5 });
  assert.equal(winner.status.role, 'StateCandidate');
  winner.receive('MsgVoteResp', { from: 3 });
  assert.equal(winner.status.role, 'StateLeader');

  const loser = new TestNode(setup);
  loser.stand();
  loser.receive('MsgVoteResp', { from: 2, reject: true });
  assert.equal(loser.status.role, 'StateCandidate');
  loser.receive('MsgVoteResp', { from: 3, reject: true });
  assertHas(loser.status, { role: 'StateFollower', term: 2, vote: 1, lead: 0 });
});

test('only the first response of each voter counts, and only for the right kind of election', () => {
  const node = new TestNode({ voters: five, learners: [6] });
  node.stand();
  node.receive('MsgVoteResp', { from: 2 });
  node.receive('MsgVoteResp', { from: 2 });
  node.receive('MsgVoteResp', { from: 3, reject: true });
  node.receive('MsgVoteResp', { from: 3 });
  node.receive('MsgPreVoteResp', { from: 4, term: 3 });
  node.receive('MsgVoteResp', { from: 6 });
  assertHas(node.status, { role: 'StateCandidate', term: 2 });
  node.receive('MsgVoteResp', { from: 5 });
  assert.equal(node.status.role, 'StateLeader');
});

test('a late pre-vote for a term that the node has entered does not count for the next', () => {
  const node = new TestNode();
  node.tick(10);
  node.receive('MsgHeartbeat', { from: 3, term: 2 });
  node.tick(10);
  node.receive('MsgPreVoteResp', { term: 2 });
  assert.equal(node.status.role, 'StatePreCandidate');
  node.receive('MsgPreVoteResp', { term: 3 });
  assertHas(node.status, { role: 'StateCandidate', term: 3 });
});

test('a new pre-vote discards the responses to the previous one', () => {
  const node = new TestNode({ voters: five });
  node.tick(10);
  node.receive('MsgPreVoteResp', { from: 2, term: 2 });
  node.tick(10);
  node.receive('MsgPreVoteResp', { from: 3, term: 2 });
  assert.equal(node.status.role, 'StatePreCandidate');
});

test('a lost pre-vote leaves the term as it was', () => {
  const node = new TestNode();
  node.tick(10);
  node.receive('MsgPreVoteResp', { from: 2, reject: true });
  node.receive('MsgPreVoteResp', { from: 3, reject: true });
  assertHas(node.status, { role: 'StateFollower', term: 1, vote: 0 });
});

test('a candidate follows the winner of its term', () => {
  const node = new TestNode();
  node.stand();
  const sent = node.receive('MsgApp', { from: 3, index: 10, logTerm: 1, entries: [entry(2, 11)] });
  assert.deepEqual(sent, [message('MsgAppResp', { to: 3, index: 11 })]);
  assertHas(node.status, { role: 'StateFollower', lead: 3, vote: 1 });
});

test('a leader, a learner and a non-member do not campaign', () => {
  const nodes = [settledLeader(), settledFollower({ voters: [2], learners: [1] }), settledFollower({ voters: [2] })];
  for (const { raft } of nodes) {
    const before = raft.summary();
    raft.campaign();
    assert.deepEqual(raft.summary(), before);
    assert.equal(raft.hasReady(), false);
  }
});

test('a node does not campaign while a committed configuration change is unapplied', () => {
  const node = settledFollower({ maxCommittedSizePerReady: 1 });
  node.isApplyStalled = true;
  const entries = [entry(2, 11), entry(2, 12), changeEntry(2, 13, oneStep(addVoter(4)))];
  node.receive('MsgApp', { index: 10, logTerm: 1, entries, commit: 13 });
  assert.deepEqual(node.tick(10), []);
  assertHas(node.status, { role: 'StateFollower', lead: 2 });
  node.isApplyStalled = false;
  node.drain();
  assert.deepEqual(routes(node.tick(10)), ['MsgPreVote to 2', 'MsgPreVote to 3', 'MsgPreVote to 4']);
});

test('unapplied commands and an uncommitted change do not prevent a campaign', () => {
  const node = settledFollower();
  node.isApplyStalled = true;
  const entries = [entry(2, 11, 'a'), changeEntry(2, 12, oneStep(addVoter(4)))];
  node.receive('MsgApp', { index: 10, logTerm: 1, entries, commit: 11 });
  assert.deepEqual(routes(node.tick(10)), ['MsgPreVote to 2', 'MsgPreVote to 3']);
});

test('vote requests wait for the write, in order with the own vote', () => {
  const node = new TestNode({ id: 2 });
  node.tick(10);
  node.step('MsgPreVoteResp', { from: 1, term: 2 });
  const { messages } = node.takeReady();
  assert.deepEqual(routes(messages), [`MsgStorageAppend to ${appendThread}`]);
  assert.deepEqual(routes(messages[0].responses), ['MsgVote to 1', 'MsgVoteResp to 2', 'MsgVote to 3']);
});
