/** When a leader sends a snapshot and resumes after it, and what a follower does with one. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Snapshot } from '../index.ts';
import { emptyBytes } from '../values/entry.ts';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledFollower, TestNode } from './testing/test-node.ts';
import { addLearner, bytes, changeEntry, entry, message, oneStep, remove, routes, snapshot } from './testing/values.ts';

/** Creates a leader that has compacted its log up to index 13, and has never heard from node 3. */
function compactedLeader(): TestNode {
  const leader = new TestNode();
  leader.win();
  leader.raft.propose(bytes('a'));
  leader.raft.propose(bytes('b'));
  leader.receive('MsgAppResp', { from: 2, index: 13 });
  leader.compact();
  return leader;
}

function leaderSendingSnapshot(): TestNode {
  const leader = compactedLeader();
  leader.receive('MsgHeartbeatResp', { from: 3 });
  return leader;
}

describe('a leader', () => {
  test('sends a snapshot in place of compacted entries, and then only heartbeats', () => {
    const leader = compactedLeader();
    const sent = leader.receive('MsgHeartbeatResp', { from: 3 });
    assert.deepEqual(sent, [message('MsgSnap', { to: 3, snapshot: snapshot(2, 13) })]);
    leader.raft.propose(bytes('c'));
    leader.raft.reportUnreachable(3);
    leader.step('MsgHeartbeatResp', { from: 3 });
    assert.deepEqual(routes(leader.tick()), ['MsgApp to 2', 'MsgHeartbeat to 2', 'MsgHeartbeat to 3']);
    assertHas(leader.progress(3), { state: 'StateSnapshot', next: 14, isPaused: true });
  });

  test('retries when storage has no snapshot, but does not ask for one while the member is inactive', (t) => {
    const leader = compactedLeader();
    const source = t.mock.method(leader.storage, 'snapshot', () => undefined);
    assert.deepEqual(leader.receive('MsgHeartbeatResp', { from: 3 }), []);
    assert.equal(source.mock.callCount(), 1);
    leader.tick(10);
    leader.raft.propose(bytes('c'));
    assert.deepEqual(routes(leader.drain()), ['MsgApp to 2']);
    assert.equal(source.mock.callCount(), 1);
    source.mock.restore();
    assert.deepEqual(routes(leader.receive('MsgHeartbeatResp', { from: 3 })), ['MsgSnap to 3']);
  });

  test('does not send a snapshot whose configuration lacks the member', (t) => {
    const leader = compactedLeader();
    t.mock.method(leader.storage, 'snapshot', () => snapshot(2, 13, { voters: [1, 2] }));
    assert.deepEqual(leader.receive('MsgHeartbeatResp', { from: 3 }), []);
    assertHas(leader.progress(3), { state: 'StateProbe' });
  });

  test('does not send a snapshot from before a reused ID was added, even if it was a follower then', () => {
    const node = settledFollower();
    const entries = [changeEntry(2, 11, oneStep(remove(3))), changeEntry(2, 12, oneStep(addLearner(3)))];
    node.receive('MsgApp', { index: 10, logTerm: 1, entries, commit: 12 });
    node.win();
    assert.deepEqual(node.receive('MsgAppResp', { from: 3, index: 12, reject: true }), []);
    node.compact();
    assertHas(node.receive('MsgHeartbeatResp', { from: 3 })[0]?.snapshot, { index: 12 });
  });

  test('resumes the pipeline once the member acknowledges an index that the log reaches', () => {
    const leader = leaderSendingSnapshot();
    leader.raft.propose(bytes('c'));
    leader.drain();
    assert.deepEqual(leader.receive('MsgAppResp', { from: 3, index: 12 }), []);
    assertHas(leader.progress(3), { state: 'StateSnapshot', match: 12 });
    assert.deepEqual(leader.receive('MsgAppResp', { from: 3, index: 13 }), [
      message('MsgApp', { to: 3, index: 13, logTerm: 2, entries: [entry(2, 14, 'c')], commit: 13 }),
    ]);
    assertHas(leader.progress(3), { state: 'StateReplicate' });
  });

  test('accepts that the member installed an older snapshot than the one in flight', () => {
    const leader = compactedLeader();
    leader.raft.propose(bytes('c'));
    leader.receive('MsgAppResp', { from: 2, index: 14 });
    leader.storage.createSnapshot(14, leader.confState, emptyBytes);
    leader.receive('MsgHeartbeatResp', { from: 3 });
    assertHas(leader.progress(3), { state: 'StateSnapshot', next: 15 });
    assertHas(leader.receive('MsgAppResp', { from: 3, index: 13 })[0], { type: 'MsgApp', index: 13 });
  });

  for (const [outcome, next, type] of [
    ['finished', 14, 'MsgApp'],
    ['failed', 1, 'MsgSnap'],
  ] as const) {
    test(`sends a ${type} at the first heartbeat response after a snapshot has ${outcome}`, () => {
      const leader = leaderSendingSnapshot();
      leader.raft.reportSnapshot(3, outcome);
      assertHas(leader.progress(3), { state: 'StateProbe', next, isPaused: true });
      leader.raft.propose(bytes('c'));
      assert.deepEqual(routes(leader.drain()), ['MsgApp to 2']);
      assert.deepEqual(routes(leader.receive('MsgHeartbeatResp', { from: 3 })), [`${type} to 3`]);
    });
  }

  test('ignores an outcome that is reported after the acknowledgment', () => {
    const leader = leaderSendingSnapshot();
    leader.receive('MsgAppResp', { from: 3, index: 13 });
    leader.raft.reportSnapshot(3, 'failed');
    assertHas(leader.progress(3), { state: 'StateReplicate', isPaused: false });
  });
});

describe('a follower', () => {
  const kept: [string, Snapshot, commit: number][] = [
    ['is not past its commit index', snapshot(1, 8), 10],
    ['does not include it', snapshot(2, 20, { voters: [2, 3] }), 10],
    ['matches its log', snapshot(2, 12, { voters: [1, 2] }), 12],
  ];
  for (const [what, offered, commit] of kept) {
    test(`keeps its log and configuration if the snapshot ${what}`, () => {
      const node = new TestNode({ log: [2, 2, 2] });
      assert.deepEqual(node.receive('MsgSnap', { snapshot: offered }), [
        message('MsgAppResp', { to: 2, index: commit }),
      ]);
      assertHas(node.status, { commit, lastIndex: 13, lead: 2 });
      assert.equal(node.storage.firstIndex(), 11);
      assert.deepEqual(node.status.config.voters, [1, 2, 3]);
    });
  }

  test('replaces a longer, conflicting log and its configuration', () => {
    const node = new TestNode({ log: [1, 1, 1] });
    const offered = snapshot(2, 12, { voters: [2, 4], votersOutgoing: [1, 2] });
    node.step('MsgSnap', { term: 2, snapshot: offered });
    assertHas(node.status, { commit: 12, lastIndex: 12, applied: 10, pendingSnapshot: 12 });
    assert.deepEqual(node.status.config, offered.confState);
    assertHas(node.takeReady(), { snapshot: offered, entries: [], committedEntries: [] });
    assert.deepEqual(node.drain(), [message('MsgAppResp', { to: 2, index: 12 })]);
    assertHas(node.status, { applied: 12, pendingSnapshot: 0 });
  });

  test('writes a snapshot together with the entries after it, and applies those afterward', () => {
    const node = settledFollower();
    node.step('MsgApp', { index: 10, logTerm: 1, entries: [entry(2, 11, 'covered')], commit: 11 });
    node.step('MsgSnap', { snapshot: snapshot(2, 20) });
    node.step('MsgApp', { index: 20, logTerm: 2, entries: [entry(2, 21, 'a')], commit: 21 });
    assertHas(node.takeReady(), { snapshot: snapshot(2, 20), entries: [entry(2, 21, 'a')], committedEntries: [] });
    node.drain();
    assert.deepEqual(node.commands, ['a']);
  });

  test('does not campaign until the snapshot is installed', () => {
    const node = settledFollower();
    node.isDiskStalled = true;
    node.receive('MsgSnap', { snapshot: snapshot(2, 20) });
    assert.deepEqual(node.tick(10), []);
    assertHas(node.status, { role: 'StateFollower', lead: 0 });
    node.finishWrite();
    node.raft.campaign();
    assert.equal(node.status.role, 'StatePreCandidate');
  });
});

test('a follower catches up although its first snapshot is lost', () => {
  const cluster = new TestCluster();
  cluster.isolate(3);
  cluster.propose(1, 'a', 'b');
  cluster.node(1).compact();
  cluster.propose(1, 'c');
  cluster.loses = ({ type }) => type === 'MsgSnap';
  cluster.tick(1);
  cluster.heal();
  cluster.tick(1, 3);
  assert.equal(cluster.node(3).status.applied, 11);
  cluster.node(1).raft.reportSnapshot(3, 'failed');
  cluster.tick(1);
  assert.equal(cluster.node(3).storage.snapshot()?.index, 13);
  assert.deepEqual(cluster.node(3).commands, ['c']);
});
