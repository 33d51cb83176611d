/** The storage messages, and what late responses may and may not confirm. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { appendThread, applyThread, type Message } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { bytes, entry, type Fields, indexes, message, snapshot } from './testing/values.ts';

const afterSnapshot = { index: 10, logTerm: 1 };

function written(fields: Fields): Message {
  return message('MsgStorageAppendResp', { from: appendThread, to: 1, ...fields });
}

test('a write carries the hard state, the entries and the held messages, and follows the immediate ones', () => {
  const node = new TestNode();
  const entries = [entry(2, 11, 'a')];
  node.step('MsgVote', { term: 2, ...afterSnapshot });
  node.step('MsgApp', { ...afterSnapshot, entries, commit: 11 });
  node.step('MsgHeartbeat');
  const responses = [
    message('MsgVoteResp', { to: 2 }),
    message('MsgAppResp', { to: 2, index: 11 }),
    written({ index: 11, logTerm: 2 }),
  ];
  assertHas(node.takeReady(), {
    hardState: { term: 2, vote: 2, commit: 11 },
    messages: [
      message('MsgHeartbeatResp', { to: 2 }),
      message('MsgStorageAppend', { to: appendThread, term: 2, vote: 2, commit: 11, entries, responses }),
    ],
  });
});

test('entries to apply follow the write, and count as applied with the response', () => {
  const node = new TestNode({ log: [2] });
  const entries = [entry(2, 11)];
  node.step('MsgHeartbeat', { commit: 11 });
  const responses = [message('MsgStorageApplyResp', { from: applyThread, to: 1, term: 0, entries })];
  assert.deepEqual(node.takeReady().messages, [
    message('MsgHeartbeatResp', { to: 2 }),
    message('MsgStorageAppend', { to: appendThread, commit: 11 }),
    message('MsgStorageApply', { to: applyThread, term: 0, entries, responses }),
  ]);
  node.step('MsgHeartbeat', { term: 5 });
  assert.equal(node.status.applied, 10);
  node.finishApply();
  assert.equal(node.status.applied, 11);
});

test("a leader's write has its own acknowledgments, and no hard state if that is unchanged", () => {
  const leader = settledLeader({ voters: [1] });
  leader.raft.propose(bytes('a'));
  leader.raft.propose(bytes('b'));
  const entries = [entry(2, 12, 'a'), entry(2, 13, 'b')];
  const responses = [
    message('MsgAppResp', { to: 1, index: 12 }),
    message('MsgAppResp', { to: 1, index: 13 }),
    written({ index: 13, logTerm: 2 }),
  ];
  assert.deepEqual(leader.takeReady().messages, [
    message('MsgStorageAppend', { to: appendThread, term: 0, entries, responses }),
  ]);
});

test('a held message with nothing to write still queues behind the earlier writes', () => {
  const node = settledFollower();
  node.step('MsgApp', { ...afterSnapshot, entries: [entry(2, 11)] });
  node.takeReady();
  node.step('MsgApp', { index: 11, logTerm: 2 });
  const responses = [message('MsgAppResp', { to: 2, index: 11 }), written({ index: 11, logTerm: 2 })];
  assert.deepEqual(node.takeReady().messages, [message('MsgStorageAppend', { to: appendThread, term: 0, responses })]);
});

test('a write of an older term confirms nothing, but the write of the new term covers its entries', () => {
  const node = settledFollower();
  node.isDiskStalled = true;
  node.receive('MsgApp', { ...afterSnapshot, entries: [entry(2, 11, 'a')], commit: 11 });
  node.receive('MsgHeartbeat', { from: 3, term: 3 });
  node.finishWrite();
  node.drain();
  assert.deepEqual(node.commands, []);
  node.finishWrite();
  node.drain();
  assert.deepEqual(node.commands, ['a']);
});

test('an entry that is replaced and then restored is applied only after its last write', () => {
  const node = settledFollower();
  node.isDiskStalled = true;
  const original = entry(2, 11, 'original');
  node.receive('MsgApp', { ...afterSnapshot, entries: [original] });
  node.receive('MsgApp', { ...afterSnapshot, from: 3, term: 3, entries: [entry(3, 11, 'rival')] });
  node.receive('MsgApp', { ...afterSnapshot, term: 4, entries: [original], commit: 11 });
  for (const expected of [[], [], ['original']]) {
    node.finishWrite();
    node.drain();
    assert.deepEqual(node.commands, expected);
  }
});

test('a write confirms nothing if its last entry has been replaced in the same term', () => {
  const node = settledFollower();
  node.isDiskStalled = true;
  node.step('MsgApp', { ...afterSnapshot, entries: [entry(2, 11, 'kept'), entry(2, 12, 'replaced')] });
  node.receive('MsgHeartbeat', { from: 3, term: 3 });
  node.receive('MsgApp', { from: 3, index: 11, logTerm: 2, entries: [entry(3, 12, 'new')], commit: 12 });
  for (const expected of [[], ['kept', 'new']]) {
    node.finishWrite();
    node.drain();
    assert.deepEqual(node.commands, expected);
  }
});

test("a snapshot's write counts in a later term", () => {
  const node = settledFollower();
  const offered = snapshot(2, 20);
  node.step('MsgSnap', { snapshot: offered });
  const responses = [message('MsgAppResp', { to: 2, index: 20 }), written({ snapshot: offered })];
  assert.deepEqual(node.takeReady().messages, [
    message('MsgStorageAppend', { to: appendThread, commit: 20, snapshot: offered, responses }),
  ]);
  node.step('MsgHeartbeat', { from: 3, term: 3 });
  node.finishWrite();
  assertHas(node.status, { applied: 20, pendingSnapshot: 0 });
});

test('a newer snapshot stays pending when an older one is installed', () => {
  const node = settledFollower();
  node.isDiskStalled = true;
  node.receive('MsgSnap', { snapshot: snapshot(2, 20) });
  node.receive('MsgSnap', { snapshot: snapshot(2, 30) });
  node.finishWrite();
  assertHas(node.status, { applied: 20, pendingSnapshot: 30 });
  node.finishWrite();
  assertHas(node.status, { applied: 30, pendingSnapshot: 0 });
});

test('a batch that a snapshot has overtaken frees its bytes, and does not lower the applied index', () => {
  const node = settledFollower({ maxCommittedSizePerReady: 1 });
  node.isApplyStalled = true;
  node.receive('MsgApp', { ...afterSnapshot, entries: [entry(2, 11, 'overtaken')], commit: 11 });
  node.receive('MsgSnap', { snapshot: snapshot(2, 20) });
  node.receive('MsgApp', { index: 20, logTerm: 2, entries: [entry(2, 21, 'a')], commit: 21 });
  node.finishApply();
  assert.equal(node.status.applied, 20);
  assert.deepEqual(indexes(node.takeReady().committedEntries), [21]);
});
