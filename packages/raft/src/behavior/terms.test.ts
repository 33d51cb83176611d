/** What a node does with messages of newer and older terms, and with those that its role has no use for. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MessageType } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { bytes, entry, type Fields, message, snapshot } from './testing/values.ts';

const newer: [MessageType, Fields, lead: number][] = [
  ['MsgApp', { index: 10, logTerm: 1 }, 2],
  ['MsgHeartbeat', {}, 2],
  ['MsgSnap', { snapshot: snapshot(1, 10) }, 2],
  ['MsgAppResp', {}, 0],
  ['MsgHeartbeatResp', {}, 0],
  ['MsgVote', { transfer: true }, 0],
  ['MsgVoteResp', {}, 0],
  ['MsgPreVoteResp', { reject: true }, 0],
];
for (const [type, fields, lead] of newer) {
  test(`a ${type} of a newer term deposes a leader and clears its vote`, () => {
    const node = settledLeader();
    node.receive(type, { ...fields, term: 7 });
    assertHas(node.status, { role: 'StateFollower', term: 7, vote: 0, lead, progress: new Map() });
  });
}

test('a pre-vote request or grant for a newer term deposes nobody', () => {
  const node = settledLeader();
  node.receive('MsgPreVote', { term: 7, index: 11, logTerm: 2, transfer: true });
  node.receive('MsgPreVoteResp', { term: 7 });
  assertHas(node.status, { role: 'StateLeader', term: 2 });
});

test('a stale leader is told the current term', () => {
  const node = new TestNode({ log: [4] });
  const expected = [message('MsgAppResp', { to: 2, term: 4 })];
  assert.deepEqual(node.receive('MsgHeartbeat', { term: 3, commit: 11 }), expected);
  assert.deepEqual(node.receive('MsgApp', { term: 3, index: 10, logTerm: 1, entries: [entry(3, 11)] }), expected);
  assertHas(node.status, { lead: 0, commit: 10 });
});

test('a stale pre-vote is rejected with the current term', () => {
  const node = new TestNode({ log: [4] });
  const sent = node.receive('MsgPreVote', { term: 3, index: 50, logTerm: 2 });
  assert.deepEqual(sent, [message('MsgPreVoteResp', { to: 2, term: 4, reject: true })]);
});

test('other stale messages are ignored', () => {
  const node = settledLeader();
  node.raft.propose(bytes('a'));
  node.drain();
  const fields = { term: 1, index: 12, logTerm: 2, snapshot: snapshot(1, 20) };
  for (const type of ['MsgVote', 'MsgSnap', 'MsgAppResp', 'MsgHeartbeatResp'] as const) {
    assert.equal(node.step(type, fields), undefined);
    assert.equal(node.raft.hasReady(), false, type);
  }
});

test('each role ignores the messages of its term that are meant for another', () => {
  const candidate = new TestNode();
  candidate.stand();
  const cases: [TestNode, MessageType[]][] = [
    [settledFollower(), ['MsgAppResp', 'MsgHeartbeatResp', 'MsgVoteResp', 'MsgPreVoteResp']],
    [candidate, ['MsgAppResp', 'MsgHeartbeatResp', 'MsgTimeoutNow']],
    [settledLeader(), ['MsgApp', 'MsgHeartbeat', 'MsgVoteResp', 'MsgTimeoutNow']],
  ];
  for (const [node, types] of cases) {
    for (const type of types) {
      assert.equal(node.step(type), undefined);
      assert.equal(node.raft.hasReady(), false, `${type} in ${node.status.role}`);
    }
  }
});

test('messages that were created before a change of term are still sent', () => {
  const node = settledLeader();
  node.raft.tick();
  assert.deepEqual(node.receive('MsgHeartbeat', { term: 3 }), [
    message('MsgHeartbeat', { to: 2, commit: 11 }),
    message('MsgHeartbeat', { to: 3, commit: 11 }),
    message('MsgHeartbeatResp', { to: 2, term: 3 }),
  ]);
});

test('a leader that missed an election learns of it from the responses to its heartbeats', () => {
  const cluster = new TestCluster();
  cluster.isolate(1);
  cluster.failOverTo(3);
  assert.deepEqual(cluster.leaders, [1, 3]);
  cluster.heal();
  cluster.tick(1);
  assert.deepEqual(cluster.leaders, [3]);
  assert.equal(cluster.node(1).status.term, 3);
});
