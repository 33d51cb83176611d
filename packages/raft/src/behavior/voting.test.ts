/** Elections from the voter's side: who gets a vote, and what a rejection carries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyHardState } from '../values/state.ts';
import { assertHas } from './testing/expect.ts';
import { settledFollower, TestNode } from './testing/test-node.ts';
import { changeEntry, entry, message, oneStep, remove, routes } from './testing/values.ts';

const upToDate = { index: 10, logTerm: 1 };

const lastEntries: [logTerm: number, index: number, reject: boolean][] = [
  [2, 99, true],
  [3, 11, true],
  [3, 12, false],
  [3, 13, false],
  [4, 11, false],
];
for (const [logTerm, index, reject] of lastEntries) {
  test(`a voter whose log ends at 3/12 ${reject ? 'rejects' : 'accepts'} one that ends at ${logTerm}/${index}`, () => {
    const node = new TestNode({ log: [2, 3] });
    const preVote = node.receive('MsgPreVote', { term: 5, index, logTerm });
    assert.deepEqual(preVote, [message('MsgPreVoteResp', { to: 2, term: reject ? 3 : 5, reject })]);
    assertHas(node.status, { term: 3, vote: 0 });
    const vote = node.receive('MsgVote', { term: 5, index, logTerm });
    assert.deepEqual(vote, [message('MsgVoteResp', { to: 2, term: 5, reject })]);
    assertHas(node.status, { term: 5, vote: reject ? 0 : 2, lead: 0 });
  });
}

test('a node has one vote in a term, even across a restart, and repeats it on request', () => {
  const node = new TestNode();
  node.step('MsgVote', { from: 3, term: 6, ...upToDate });
  assertHas(node.takeReady(), { hardState: { term: 6, vote: 3, commit: 10 } });
  node.drain();
  node.restart();
  assertHas(node.receive('MsgVote', { from: 2, ...upToDate })[0], { to: 2, reject: true });
  assertHas(node.receive('MsgVote', { from: 3, ...upToDate })[0], { to: 3, reject: false });
  assertHas(node.receive('MsgVote', { from: 2, term: 7, ...upToDate })[0], { to: 2, reject: false });
});

test('grants and rejections wait for the disk', () => {
  const node = new TestNode();
  node.isDiskStalled = true;
  assert.deepEqual(node.receive('MsgVote', { from: 2, term: 2, ...upToDate }), []);
  assert.deepEqual(node.receive('MsgVote', { from: 3, term: 2, ...upToDate }), []);
  assert.deepEqual(node.receive('MsgPreVote', { from: 3, term: 3, ...upToDate }), []);
  node.isDiskStalled = false;
  assert.deepEqual(routes(node.drain()), ['MsgVoteResp to 2', 'MsgVoteResp to 3', 'MsgPreVoteResp to 3']);
});

test('a node that has voted grants pre-votes for the next term to everyone, but not for its own term', () => {
  const node = new TestNode();
  node.receive('MsgVote', { term: 2, ...upToDate });
  for (const from of [2, 3]) {
    assertHas(node.receive('MsgPreVote', { from, term: 3, ...upToDate })[0], { term: 3, reject: false });
  }
  assertHas(node.receive('MsgPreVote', { from: 3, term: 2, ...upToDate })[0], { term: 2, reject: true });
});

test('a node that knows the leader of a term gives no vote in it', () => {
  const node = settledFollower();
  assert.deepEqual(node.receive('MsgVote', { from: 3, ...upToDate }), [
    message('MsgVoteResp', { to: 3, reject: true }),
  ]);
});

test('a node in term 0 stays silent instead of rejecting a pre-vote', () => {
  const node = new TestNode();
  node.storage.setHardState(emptyHardState);
  node.restart();
  assert.deepEqual(node.receive('MsgPreVote', { term: 1, index: 3, logTerm: 1 }), []);
});

test('a learner votes, even for a node that it does not know', () => {
  const node = new TestNode({ voters: [2, 3], learners: [1] });
  assert.deepEqual(node.receive('MsgVote', { from: 8, term: 2, ...upToDate }), [message('MsgVoteResp', { to: 8 })]);
});

test("a non-voter's rejection names its last committed entry", () => {
  const node = new TestNode({ voters: [2, 3], log: [2, 2] });
  node.receive('MsgHeartbeat', { commit: 11 });
  const committedEntry = { index: 11, term: 2 };
  const sent = node.receive('MsgVote', { from: 3, ...upToDate });
  assert.deepEqual(sent, [message('MsgVoteResp', { to: 3, reject: true, committedEntry })]);
});

test('a node adopts a committed entry that its log has, even from a stale rejection', () => {
  const node = new TestNode({ log: [2, 3] });
  node.receive('MsgVoteResp', { reject: true, committedEntry: { index: 12, term: 2 } });
  node.receive('MsgVoteResp', { reject: true, committedEntry: { index: 13, term: 3 } });
  assert.equal(node.status.commit, 10);
  node.receive('MsgVoteResp', { term: 2, reject: true, committedEntry: { index: 11, term: 2 } });
  assert.equal(node.status.commit, 11);
});

test('a leader does not adopt a committed entry', () => {
  const node = new TestNode({ log: [1] });
  node.win();
  node.receive('MsgVoteResp', { reject: true, committedEntry: { index: 11, term: 1 } });
  assert.equal(node.status.commit, 10);
});

test('a campaign ends when the node learns that a configuration change is committed', () => {
  const node = settledFollower({ voters: [1, 2, 3, 4, 5] });
  node.receive('MsgApp', { index: 10, logTerm: 1, entries: [entry(2, 11), changeEntry(2, 12, oneStep(remove(2)))] });
  node.tick(10);
  node.step('MsgPreVoteResp', { reject: true, committedEntry: { index: 11, term: 2 } });
  assertHas(node.status, { role: 'StatePreCandidate', commit: 11 });
  node.step('MsgPreVoteResp', { reject: true, committedEntry: { index: 12, term: 2 } });
  assertHas(node.status, { role: 'StateFollower', commit: 12, term: 2 });
});
