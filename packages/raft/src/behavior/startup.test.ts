/** What a node takes from its storage when it starts, and which stored states it refuses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionFailure } from '@fleetmq/shared';
import { type ConfState, MemoryStorage, Raft } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { TestNode } from './testing/test-node.ts';
import { entry, snapshot } from './testing/values.ts';

/** Creates storage with a snapshot at index 10, the entries 11 to 14, and a vote in term 4. */
function storageWith(commit: number): MemoryStorage {
  const storage = new MemoryStorage();
  storage.applySnapshot(snapshot(1, 10));
  storage.append([entry(2, 11), entry(2, 12), entry(3, 13), entry(3, 14)]);
  storage.setHardState({ term: 4, vote: 3, commit });
  return storage;
}

function start(storage: MemoryStorage, applied = 0): Raft {
  return new Raft({ id: 2, storage, applied, random: () => 0 });
}

test('a node with empty storage is an idle follower', () => {
  const raft = start(new MemoryStorage());
  assert.equal(raft.id, 2);
  assert.deepEqual(raft.summary(), {
    id: 2,
    role: 'StateFollower',
    lead: 0,
    term: 0,
    vote: 0,
    commit: 0,
    applied: 0,
    lastIndex: 0,
  });
  assert.equal(raft.hasReady(), false);
});

test('a bootstrapped node is in term 0, and counts its snapshot as applied', () => {
  const storage = new MemoryStorage();
  storage.applySnapshot(snapshot(1, 7));
  assertHas(start(storage).summary(), { term: 0, commit: 7, applied: 7, lastIndex: 7 });
});

test('a node resumes with its term and vote, and hands out the committed entries after `applied`', () => {
  const raft = start(storageWith(13), 11);
  assertHas(raft.summary(), { role: 'StateFollower', term: 4, vote: 3, commit: 13, applied: 11, lastIndex: 14 });
  const ready = raft.ready();
  assertHas(ready, { softState: undefined, hardState: undefined });
  assert.equal(ready.messages.length, 1);
  assertHas(ready.messages[0], { type: 'MsgStorageApply', entries: [entry(2, 12), entry(3, 13)] });
});

test('applied and compacted entries are committed, even if the stored commit index is lower', () => {
  assertHas(start(storageWith(11), 13).summary(), { commit: 13, applied: 13 });
  assertHas(start(storageWith(4)).summary(), { commit: 10, applied: 10 });
});

test('a node refuses to start if entries have been lost', () => {
  assert.throws(() => start(storageWith(15)), AssertionFailure);
  assert.throws(() => start(storageWith(14), 15), AssertionFailure);
  assert.throws(() => start(storageWith(14), 9), AssertionFailure);
});

test('a node refuses a stored configuration that leaves no voter', () => {
  assert.throws(() => new TestNode({ voters: [], learners: [1] }), { code: 'INVALID_REQUEST' });
  assert.throws(() => new TestNode({ voters: [1], learners: [1] }), { code: 'INVALID_REQUEST' });
  assert.throws(() => new TestNode({ voters: [], votersOutgoing: [1] }), { code: 'INVALID_REQUEST' });
});

const contradictions: Partial<ConfState>[] = [
  { voters: [1, 2, 2] },
  { voters: [1, 0] },
  { voters: [1, 2], learners: [2] },
  { voters: [1], learners: [2], votersOutgoing: [1, 2] },
  { voters: [1], learnersNext: [2] },
];
for (const lists of contradictions) {
  test(`a node refuses the stored configuration ${JSON.stringify(lists)}`, () => {
    assert.throws(() => new TestNode(lists), { code: 'INVALID_REQUEST' });
  });
}

test('a restarted leader is a follower, and replays its committed log', () => {
  const cluster = new TestCluster();
  cluster.propose(1, 'a', 'b');
  const node = cluster.node(1);
  node.restart();
  assert.deepEqual(node.drain(), []);
  assertHas(node.status, { role: 'StateFollower', lead: 0, term: 2, vote: 1 });
  assert.deepEqual(node.commands, ['a', 'b']);
});
