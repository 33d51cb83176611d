/** When a leader sends appends, and how large they are: probing, pipelining, the window and lost messages. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Message } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { bytes, indexes, message } from './testing/values.ts';

/** Proposes the commands one by one, and returns the indexes of the entries in each resulting append. */
function propose(leader: TestNode, ...commands: string[]): number[][] {
  for (const command of commands) leader.raft.propose(bytes(command));
  return contents(leader.drain());
}

function contents(appends: readonly Message[]): number[][] {
  return appends.map(({ entries }) => indexes(entries));
}

/** The learner is the only recipient, and its acknowledgments never move the commit index, which voter 1 sets alone. */
const withLearner = { voters: [1], learners: [2] };
const pair = { voters: [1, 2] };

test('a probe waits for a response, and each heartbeat response repeats it', () => {
  const leader = new TestNode(pair);
  assert.deepEqual(contents(leader.win()), [[11]]);
  assertHas(leader.progress(2), { state: 'StateProbe', match: 0, next: 11, isPaused: true, recentActive: false });
  assert.deepEqual(propose(leader, 'a', 'b'), []);
  assert.deepEqual(contents(leader.receive('MsgHeartbeatResp')), [[11, 12, 13]]);
  assert.deepEqual(propose(leader, 'c'), []);
});

test('an acknowledged probe starts the pipeline', () => {
  const leader = new TestNode(pair);
  leader.win();
  propose(leader, 'a', 'b');
  assert.deepEqual(contents(leader.receive('MsgAppResp', { index: 11 })), [[12, 13]]);
  assert.deepEqual(propose(leader, 'c', 'de'), [[14], [15]]);
  assertHas(leader.progress(2), { state: 'StateReplicate', match: 11, next: 16, isPaused: false });
});

// Each of the entries has an encoded size of 10 bytes.
const sizes: [number, number[][]][] = [
  [0, [[12], [13], [14]]],
  [19, [[12], [13], [14]]],
  [20, [[12, 13], [14]]],
  [30, [[12, 13, 14]]],
];
for (const [maxSizePerMsg, expected] of sizes) {
  test(`appends of at most ${maxSizePerMsg} bytes span stored and unwritten entries`, () => {
    const leader = new TestNode({ ...pair, maxSizePerMsg });
    leader.win();
    propose(leader, 'aa');
    leader.raft.propose(bytes('bb'));
    leader.raft.propose(bytes('cc'));
    assert.deepEqual(contents(leader.receive('MsgAppResp', { index: 11 })), expected);
  });
}

test('`maxInflightMsgs` holds back entries until an acknowledgment frees a place', () => {
  const leader = settledLeader({ ...pair, maxInflightMsgs: 3 });
  assert.deepEqual(propose(leader, 'a', 'b', 'c', 'd', 'e'), [[12], [13], [14]]);
  assertHas(leader.progress(2), { next: 15, isPaused: true });
  assert.deepEqual(contents(leader.receive('MsgAppResp', { index: 12 })), [[15, 16]]);
  assertHas(leader.progress(2), { next: 17, isPaused: true });
});

test('`maxInflightBytes` counts payload, and one append may overshoot it', () => {
  const leader = settledLeader({ ...pair, maxSizePerMsg: 0, maxInflightBytes: 5 });
  assert.deepEqual(propose(leader, '1234', '567', '8'), [[12], [13]]);
  assertHas(leader.progress(2), { next: 14, isPaused: true });
  assert.deepEqual(contents(leader.receive('MsgAppResp', { index: 12 })), [[14]]);
});

test('a full window gets one empty append for each heartbeat response', () => {
  const leader = settledLeader({ ...pair, maxInflightMsgs: 1 });
  propose(leader, 'a', 'b');
  assert.deepEqual(leader.receive('MsgHeartbeatResp'), [
    message('MsgApp', { to: 2, index: 12, logTerm: 2, commit: 11 }),
  ]);
  assert.deepEqual(propose(leader, 'c'), []);
});

test('replication recovers when a whole window is lost', () => {
  const cluster = new TestCluster({ maxInflightMsgs: 2 });
  cluster.isolate(3);
  cluster.propose(1, 'a', 'b', 'c', 'd');
  cluster.heal();
  cluster.tick(1);
  assert.deepEqual(cluster.node(3).commands, ['a', 'b', 'c', 'd']);
  assertHas(cluster.node(1).progress(3), { state: 'StateReplicate', match: 15, isPaused: false });
});

test('a rejection in the pipeline restarts after `match`, whatever its hint says', () => {
  const leader = settledLeader(pair);
  propose(leader, 'a', 'b', 'c');
  const sent = leader.receive('MsgAppResp', { index: 13, reject: true, rejectHint: 12, logTerm: 2 });
  assert.deepEqual(contents(sent), [[12, 13, 14]]);
  assertHas(leader.progress(2), { state: 'StateProbe', next: 12 });
});

test('stale responses cause nothing', () => {
  const leader = settledLeader(pair);
  propose(leader, 'a', 'b');
  assert.deepEqual(leader.receive('MsgAppResp', { index: 11 }), []);
  assert.deepEqual(leader.receive('MsgAppResp', { index: 11, reject: true }), []);
  assertHas(leader.progress(2), { state: 'StateReplicate', match: 11, next: 14 });
  leader.raft.reportUnreachable(2);
  assert.deepEqual(leader.receive('MsgAppResp', { index: 10 }), []);
  assert.deepEqual(leader.receive('MsgAppResp', { index: 12, reject: true }), []);
  assertHas(leader.progress(2), { state: 'StateProbe', match: 11, next: 12 });
});

test('an unreachable member gets one probe, and its response resumes the pipeline', () => {
  const leader = settledLeader(pair);
  propose(leader, 'a');
  leader.raft.reportUnreachable(2);
  assert.equal(leader.raft.hasReady(), false);
  assert.deepEqual(propose(leader, 'b', 'c'), [[12, 13]]);
  leader.raft.reportUnreachable(2);
  assertHas(leader.progress(2), { state: 'StateProbe', isPaused: true });
  assert.deepEqual(contents(leader.receive('MsgAppResp', { index: 13 })), [[14]]);
  assertHas(leader.progress(2), { state: 'StateReplicate' });
});

test('a member that is up to date leaves probing through an empty append', () => {
  const leader = settledLeader(pair);
  assert.deepEqual(leader.receive('MsgHeartbeatResp'), []);
  leader.raft.reportUnreachable(2);
  assert.deepEqual(contents(leader.receive('MsgHeartbeatResp')), [[]]);
  assertHas(leader.progress(2), { state: 'StateProbe', isPaused: false });
  assert.deepEqual(leader.receive('MsgAppResp', { index: 11 }), []);
  assertHas(leader.progress(2), { state: 'StateReplicate' });
});

test('reports about strangers, or to a follower, are ignored', () => {
  for (const [node, id] of [
    [settledLeader(), 9],
    [settledFollower(), 2],
  ] as const) {
    const before = node.status;
    node.raft.reportUnreachable(id);
    node.raft.reportSnapshot(id, 'failed');
    assert.deepEqual(node.status, before);
    assert.equal(node.raft.hasReady(), false);
  }
});

test('an acknowledgment causes an empty append only if the member lacks the commit index', () => {
  const leader = settledLeader(withLearner);
  assert.deepEqual(propose(leader, 'a'), [[12], []]);
  assert.deepEqual(leader.receive('MsgAppResp', { index: 12 }), []);

  assert.deepEqual(propose(leader, 'b'), [[13], []]);
  // The heartbeat announces only 12, which is what the learner has acknowledged.
  leader.tick();
  const sent = leader.receive('MsgAppResp', { index: 13 });
  assert.deepEqual(sent, [message('MsgApp', { to: 2, index: 13, logTerm: 2, commit: 13 })]);
});

test('a commit index that was sent with lost appends is sent again', () => {
  const leader = settledLeader(withLearner);
  propose(leader, 'a');
  leader.raft.reportUnreachable(2);
  const sent = leader.receive('MsgAppResp', { index: 12 });
  assert.deepEqual(sent, [message('MsgApp', { to: 2, index: 12, logTerm: 2, commit: 12 })]);
});
