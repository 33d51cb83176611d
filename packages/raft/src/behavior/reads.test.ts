/** Linearizable reads: when they complete, with which index, and when they are rejected or lost. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { bytes, message, oneStep, remove } from './testing/values.ts';

const read = (index: number, context: string) => ({ index, context: bytes(context) });

test('a read completes when a quorum has confirmed it, with the commit index at its arrival', () => {
  const leader = settledLeader({ voters: [1, 2, 3, 4], learners: [5] });
  assert.equal(leader.raft.readIndex(bytes('r')), undefined);
  assert.deepEqual(
    leader.drain(),
    [2, 3, 4, 5].map((to) => message('MsgHeartbeat', { to, commit: 11, readSequence: 1 })),
  );
  leader.raft.propose(bytes('a'));
  for (const from of [2, 3]) leader.receive('MsgAppResp', { from, index: 12 });
  for (const from of [2, 2, 5]) leader.receive('MsgHeartbeatResp', { from, readSequence: 1 });
  leader.receive('MsgHeartbeatResp', { from: 3 });
  assert.deepEqual(leader.reads, []);
  leader.receive('MsgHeartbeatResp', { from: 3, readSequence: 1 });
  assert.deepEqual(leader.reads, [read(11, 'r')]);
});

test('a response confirms the reads up to its number, and heartbeats repeat the newest open number', () => {
  const leader = settledLeader();
  for (const context of ['same', 'same', 'last']) leader.raft.readIndex(bytes(context));
  assert.deepEqual(
    leader.drain().map(({ readSequence }) => readSequence),
    [1, 1, 2, 2, 3, 3],
  );
  leader.receive('MsgHeartbeatResp', { readSequence: 2 });
  assert.deepEqual(leader.reads, [read(11, 'same'), read(11, 'same')]);
  assert.equal(leader.tick()[0].readSequence, 3);
  leader.receive('MsgHeartbeatResp', { readSequence: 3 });
  assert.equal(leader.tick()[0].readSequence, 0);
  leader.raft.readIndex(bytes('next'));
  assert.equal(leader.drain()[0].readSequence, 4);
  leader.receive('MsgHeartbeatResp', { from: 3, readSequence: 3 });
  assert.equal(leader.reads.length, 3);
});

test('a joint configuration confirms a read with both halves', () => {
  const leader = settledLeader({ voters: [1, 2], votersOutgoing: [1, 3] });
  leader.raft.readIndex(bytes('r'));
  leader.receive('MsgHeartbeatResp', { from: 2, readSequence: 1 });
  assert.deepEqual(leader.reads, []);
  leader.receive('MsgHeartbeatResp', { from: 3, readSequence: 1 });
  assert.deepEqual(leader.reads, [read(11, 'r')]);
});

test("reads wait for the leader's first commit, and their heartbeats precede its appends", () => {
  const leader = new TestNode({ voters: [1, 2], log: [1] });
  leader.win();
  leader.raft.readIndex(bytes('a'));
  leader.raft.readIndex(bytes('b'));
  assert.deepEqual(leader.tick(), [message('MsgHeartbeat', { to: 2 })]);
  assert.deepEqual(leader.receive('MsgAppResp', { index: 12 }), [
    message('MsgHeartbeat', { to: 2, commit: 12, readSequence: 1 }),
    message('MsgHeartbeat', { to: 2, commit: 12, readSequence: 2 }),
    message('MsgApp', { to: 2, index: 12, logTerm: 2, commit: 12 }),
  ]);
  leader.receive('MsgHeartbeatResp', { readSequence: 2 });
  assert.deepEqual(leader.reads, [read(12, 'a'), read(12, 'b')]);
});

test('a sole voter needs no confirmation, but waits for its first commit too', () => {
  const node = new TestNode({ voters: [1] });
  node.raft.campaign();
  for (const role of ['StateCandidate', 'StateLeader']) {
    node.takeReady();
    node.finishWrite();
    assert.equal(node.status.role, role);
  }
  assert.equal(node.raft.readIndex(bytes('early')), undefined);
  assert.deepEqual(node.takeReady().readStates, []);
  node.drain();
  assert.deepEqual(node.reads, [read(11, 'early')]);
  node.raft.readIndex(bytes('late'));
  assert.deepEqual(node.takeReady().readStates, [read(11, 'late')]);
});

test('a node that does not lead rejects reads', () => {
  const node = settledFollower();
  assertHas(node.raft.readIndex(bytes('r')), { code: 'NOT_AVAILABLE' });
  node.tick(10);
  assertHas(node.raft.readIndex(bytes('r')), { code: 'NOT_AVAILABLE' });
});

test('`maxPendingReads` counts a read until a Ready has taken its result', () => {
  const leader = new TestNode({ maxPendingReads: 1 });
  const full = { code: 'LIMIT_EXCEEDED' };
  leader.win();
  assert.equal(leader.raft.readIndex(bytes('first')), undefined);
  assertHas(leader.raft.readIndex(bytes('before the first commit')), full);
  leader.receive('MsgAppResp', { index: 11 });
  assertHas(leader.raft.readIndex(bytes('before the confirmation')), full);
  leader.step('MsgHeartbeatResp', { readSequence: 1 });
  assertHas(leader.raft.readIndex(bytes('before the Ready')), full);
  leader.drain();
  assert.equal(leader.raft.readIndex(bytes('second')), undefined);
});

test('an unconfirmed read is lost with its leadership, and the next one numbers its reads from 1', () => {
  const node = settledLeader();
  node.raft.readIndex(bytes('completed'));
  node.raft.readIndex(bytes('lost'));
  node.step('MsgHeartbeatResp', { readSequence: 1 });
  node.receive('MsgHeartbeat', { term: 3 });
  node.win();
  node.receive('MsgAppResp', { index: 12 });
  node.raft.readIndex(bytes('new'));
  assert.equal(node.drain()[0].readSequence, 1);
  node.receive('MsgHeartbeatResp', { term: 2, readSequence: 2 });
  assert.deepEqual(node.reads, [read(11, 'completed')]);
  node.receive('MsgHeartbeatResp', { readSequence: 1 });
  assert.deepEqual(node.reads, [read(11, 'completed'), read(12, 'new')]);
});

test('a deposed leader that does not know it completes no read', () => {
  const cluster = new TestCluster();
  cluster.isolate(1);
  cluster.failOverTo(2);
  cluster.propose(2, 'newer');
  assert.equal(cluster.node(1).raft.readIndex(bytes('stale')), undefined);
  cluster.heal();
  cluster.tick(1);
  assert.deepEqual(cluster.node(1).reads, []);
});

test('a configuration change completes the reads that the new quorum has confirmed', () => {
  const leader = settledLeader({ voters: [1, 2] });
  leader.raft.proposeConfChange(oneStep(remove(2)));
  leader.raft.readIndex(bytes('r'));
  leader.receive('MsgAppResp', { index: 12 });
  assert.deepEqual(leader.reads, [read(11, 'r')]);
});
