/** The contents of a Ready, the synchronous protocol with `advance`, and the limit on entries to apply. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionFailure } from '@fleetmq/shared';
import type { MessageType, Ready } from '../index.ts';
import { assertHas, testBothModes } from './testing/expect.ts';
import { type NodeSetup, settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { bytes, entry, type Fields, indexes, message, snapshot } from './testing/values.ts';

const nothing: Ready = {
  softState: undefined,
  hardState: undefined,
  readStates: [],
  entries: [],
  snapshot: undefined,
  committedEntries: [],
  messages: [],
  mustSync: false,
};

testBothModes('an idle node has an empty Ready', (mode) => {
  const { raft } = settledLeader(mode);
  assert.equal(raft.hasReady(), false);
  assert.deepEqual(raft.ready(), nothing);
  assert.deepEqual(raft.ready(), nothing);
});

test('a Ready has all the work, with immediate messages before held ones, and hands it out once', () => {
  const node = new TestNode();
  const entries = [entry(2, 11, 'a'), entry(2, 12, 'b')];
  node.step('MsgApp', { term: 2, index: 10, logTerm: 1, entries, commit: 11 });
  node.step('MsgHeartbeat');
  node.step('MsgReadIndexResp', { index: 11, context: bytes('r') });
  assert.deepEqual(node.raft.ready(), {
    softState: { lead: 2, role: 'StateFollower' },
    hardState: { term: 2, vote: 0, commit: 11 },
    readStates: [{ index: 11, context: bytes('r') }],
    entries,
    snapshot: undefined,
    committedEntries: [entries[0]],
    messages: [message('MsgHeartbeatResp', { to: 2 }), message('MsgAppResp', { to: 2, index: 12 })],
    mustSync: true,
  });
  assert.equal(node.raft.hasReady(), false);
});

const syncs: [string, MessageType, Fields, boolean][] = [
  ['a term', 'MsgHeartbeat', { term: 3 }, true],
  ['a vote', 'MsgVote', { index: 11, logTerm: 2 }, true],
  ['an entry', 'MsgApp', { index: 11, logTerm: 2, entries: [entry(2, 12)] }, true],
  ['a commit index', 'MsgHeartbeat', { commit: 11 }, false],
  ['a snapshot', 'MsgSnap', { snapshot: snapshot(2, 20) }, false],
];
for (const [what, type, fields, mustSync] of syncs) {
  testBothModes(`\`mustSync\` is ${mustSync} for ${what}`, (mode) => {
    const node = new TestNode({ ...mode, log: [2] });
    node.step(type, fields);
    assert.equal(node.takeReady().mustSync, mustSync);
  });
}

test('a state that has changed back is not reported', () => {
  const node = settledFollower();
  node.raft.forgetLeader();
  node.step('MsgHeartbeat');
  assert.equal(node.takeReady().softState, undefined);
});

test('`advance` acknowledges exactly the entries of its Ready', () => {
  const { raft, storage } = settledLeader({ voters: [1] });
  raft.propose(bytes('a'));
  const first = raft.ready();
  assertHas(first, { entries: [entry(2, 12, 'a')], committedEntries: [], messages: [] });
  raft.propose(bytes('b'));
  storage.append(first.entries);
  raft.advance();
  assertHas(raft.summary(), { commit: 12, applied: 11, lastIndex: 13 });
  const second = raft.ready();
  assertHas(second, { entries: [entry(2, 13, 'b')], committedEntries: [entry(2, 12, 'a')] });
  storage.append(second.entries);
  raft.advance();
  assertHas(raft.summary(), { commit: 13, applied: 12 });
});

test('entries that are replaced between `ready` and `advance` are written again', () => {
  const node = settledFollower();
  node.step('MsgApp', { index: 10, logTerm: 1, entries: [entry(2, 11, 'kept'), entry(2, 12, 'replaced')] });
  const ready = node.raft.ready();
  node.step('MsgApp', { from: 3, term: 3, index: 11, logTerm: 2, entries: [entry(3, 12, 'new')], commit: 12 });
  node.storage.append(ready.entries);
  node.raft.advance();
  assert.deepEqual(node.takeReady().entries, [entry(3, 12, 'new')]);
  assert.deepEqual(node.commands, ['kept', 'new']);
});

test('a second Ready is refused while `advance` is due', () => {
  const { raft } = settledLeader();
  raft.propose(bytes('a'));
  raft.ready();
  assert.throws(() => raft.ready(), AssertionFailure);
});

test('`advance` without a Ready does nothing', () => {
  const { raft } = settledLeader();
  raft.propose(bytes('a'));
  raft.advance();
  assertHas(raft.status().progress.get(1), { match: 11 });
});

/** Makes a follower store entries of these encoded sizes from index 11 onward, none of them committed. */
function followerWith(sizes: readonly number[], setup: NodeSetup): TestNode {
  const node = settledFollower(setup);
  const entries = sizes.map((size, position) => entry(2, 11 + position, 'x'.repeat(size - 8)));
  node.receive('MsgApp', { index: 10, logTerm: 1, entries });
  return node;
}

testBothModes('`maxCommittedSizePerReady` splits the entries to apply, and an oversized one goes alone', (mode) => {
  const node = followerWith([10, 15, 10, 60, 10], { ...mode, maxCommittedSizePerReady: 25 });
  node.step('MsgHeartbeat', { commit: 15 });
  for (const batch of [[11, 12], [13], [14], [15]]) {
    assert.deepEqual(indexes(node.takeReady().committedEntries), batch);
    assert.equal(node.raft.hasReady(), !mode.asyncStorageWrites && batch[0] < 15);
    node.finishApply();
  }
});

test('batches that are still being applied count toward the limit', () => {
  const node = followerWith([10, 10, 10, 10, 10], { asyncStorageWrites: true, maxCommittedSizePerReady: 25 });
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
