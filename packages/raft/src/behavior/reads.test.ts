/** Linearizable reads: when they complete, with which index, and when they are rejected or lost. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes } from '../index.ts';
import { assertHas, testBothModes } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledLeader, TestNode } from './testing/test-node.ts';
import { bytes, message, oneStep, remove, routes } from './testing/values.ts';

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

testBothModes('a sole voter needs no confirmation, but waits for its first commit too', (mode) => {
  const node = new TestNode({ ...mode, voters: [1], preVote: false });
  node.raft.campaign();
  node.takeReady();
  node.finishWrite();
  assert.equal(node.raft.readIndex(bytes('early')), undefined);
  assert.deepEqual(node.takeReady().readStates, []);
  node.drain();
  assert.deepEqual(node.reads, [read(11, 'early')]);
  node.raft.readIndex(bytes('late'));
  assert.deepEqual(node.takeReady().readStates, [read(11, 'late')]);
});

test('lease-based reads need no heartbeats, but wait for the first commit too', () => {
  const leader = new TestNode({ readOnlyOption: 'lease-based' });
  leader.win();
  leader.raft.readIndex(bytes('early'));
  leader.drain();
  assert.deepEqual(leader.reads, []);
  assert.deepEqual(routes(leader.receive('MsgAppResp', { index: 11 })), ['MsgApp to 2']);
  leader.raft.readIndex(bytes('late'));
  const sent = leader.receive('MsgReadIndex', { from: 3, term: 0, context: bytes('remote') });
  assert.deepEqual(sent, [message('MsgReadIndexResp', { to: 3, ...read(11, 'remote') })]);
  assert.deepEqual(leader.reads, [read(11, 'early'), read(11, 'late')]);
});

testBothModes("a follower's or learner's read goes through the leader", (mode) => {
  const cluster = new TestCluster({ ...mode, learners: [4] });
  cluster.propose(1, 'a');
  for (const id of [2, 4]) {
    assert.equal(cluster.node(id).raft.readIndex(bytes('r')), undefined);
    const sent = cluster.node(id).drain();
    assert.deepEqual(sent, [message('MsgReadIndex', { from: id, to: 1, term: 0, context: bytes('r') })]);
    cluster.settle(sent);
    assert.deepEqual(cluster.node(id).reads, [read(12, 'r')]);
  }
  assert.deepEqual(cluster.node(1).reads, []);
});

test('the append that a heartbeat response causes precedes the reads that it completes', () => {
  const leader = settledLeader();
  leader.raft.propose(bytes('a'));
  leader.receive('MsgReadIndex', { from: 3, term: 0 });
  const sent = leader.receive('MsgHeartbeatResp', { readSequence: 1 });
  assert.deepEqual(routes(sent), ['MsgApp to 2', 'MsgReadIndexResp to 3']);
  assert.deepEqual(sent[1].context, emptyBytes);
});

test('a node without a leader rejects reads', () => {
  const node = new TestNode();
  assertHas(node.raft.readIndex(bytes('r')), { code: 'NOT_AVAILABLE' });
  node.tick(10);
  assertHas(node.step('MsgReadIndex', { term: 0 }), { code: 'NOT_AVAILABLE' });
});

test('`maxPendingReads` counts a read until a Ready has taken its result', () => {
  const leader = new TestNode({ maxPendingReads: 1 });
  const full = { code: 'LIMIT_EXCEEDED' };
  leader.win();
  assert.equal(leader.raft.readIndex(bytes('first')), undefined);
  assertHas(leader.raft.readIndex(bytes('before the first commit')), full);
  leader.receive('MsgAppResp', { index: 11 });
  assertHas(leader.step('MsgReadIndex', { term: 0 }), full);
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
