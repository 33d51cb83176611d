/** The contents of a Ready, and the limit on entries to apply. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertHas } from './testing/expect.ts';
import { type NodeSetup, settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { bytes, entry, indexes } from './testing/values.ts';

const nothing = { softState: undefined, hardState: undefined, readStates: [], messages: [] };

test('an idle node has an empty Ready', () => {
  const { raft } = settledLeader();
  assert.equal(raft.hasReady(), false);
  assert.deepEqual(raft.ready(), nothing);
  assert.deepEqual(raft.ready(), nothing);
});

test('a Ready reports the changed states, and hands out its work once', () => {
  const node = new TestNode();
  node.step('MsgApp', { term: 2, index: 10, logTerm: 1, entries: [entry(2, 11, 'a'), entry(2, 12, 'b')], commit: 11 });
  assertHas(node.raft.ready(), {
    softState: { lead: 2, role: 'StateFollower' },
    hardState: { term: 2, vote: 0, commit: 11 },
  });
  assert.equal(node.raft.hasReady(), false);
  assert.deepEqual(node.raft.ready(), nothing);
});

test('a state that has changed back is not reported', () => {
  const node = settledFollower();
  node.raft.forgetLeader();
  node.step('MsgHeartbeat');
  assert.equal(node.takeReady().softState, undefined);
});

test('a completed write acknowledges exactly the entries of its Ready', () => {
  const leader = settledLeader({ voters: [1] });
  leader.raft.propose(bytes('a'));
  assertHas(leader.takeReady(), { entries: [entry(2, 12, 'a')], committedEntries: [] });
  leader.raft.propose(bytes('b'));
  leader.finishWrite();
  assertHas(leader.status, { commit: 12, applied: 11, lastIndex: 13 });
  assertHas(leader.takeReady(), { entries: [entry(2, 13, 'b')], committedEntries: [entry(2, 12, 'a')] });
  leader.finishWrite();
  leader.finishApply();
  assertHas(leader.status, { commit: 13, applied: 12 });
});

test('entries that are replaced while they are being written are written again', () => {
  const node = settledFollower();
  node.step('MsgApp', { index: 10, logTerm: 1, entries: [entry(2, 11, 'kept'), entry(2, 12, 'replaced')] });
  node.takeReady();
  node.step('MsgApp', { from: 3, term: 3, index: 11, logTerm: 2, entries: [entry(3, 12, 'new')], commit: 12 });
  node.finishWrite();
  assert.deepEqual(node.takeReady().entries, [entry(3, 12, 'new')]);
  node.drain();
  assert.deepEqual(node.commands, ['kept', 'new']);
});

/** Makes a follower store entries of these encoded sizes from index 11 onward, none of them committed. */
function followerWith(sizes: readonly number[], setup: NodeSetup): TestNode {
  const node = settledFollower(setup);
  const entries = sizes.map((size, position) => entry(2, 11 + position, 'x'.repeat(size - 8)));
  node.receive('MsgApp', { index: 10, logTerm: 1, entries });
  return node;
}

test('`maxCommittedSizePerReady` splits the entries to apply, and an oversized one goes alone', () => {
  const node = followerWith([10, 15, 10, 60, 10], { maxCommittedSizePerReady: 25 });
  node.step('MsgHeartbeat', { commit: 15 });
  for (const batch of [[11, 12], [13], [14], [15]]) {
    assert.deepEqual(indexes(node.takeReady().committedEntries), batch);
    assert.equal(node.raft.hasReady(), false);
    node.finishApply();
  }
});

test('batches that are still being applied count toward the limit', () => {
  const node = followerWith([10, 10, 10, 10, 10], { maxCommittedSizePerReady: 25 });
  const batchAt = (commit: number): number[] => {
    node.step('MsgHeartbeat', { commit });
    return indexes(node.takeReady().committedEntries);
  };
  assert.deepEqual(batchAt(11), [11]);
  assert.deepEqual(batchAt(12), [12]);
  assert.deepEqual(batchAt(13), [13], 'a batch has at least one entry');
  assert.deepEqual(batchAt(15), []);
  node.finishApply();
  assert.deepEqual(batchAt(15), [14]);
});
