/** How logs come to match: what a follower does with appends and heartbeats, and how a leader uses its hints. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionFailure } from '@fleetmq/shared';
import type { Message } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledFollower, TestNode } from './testing/test-node.ts';
import { entry, message, routes, snapshot } from './testing/values.ts';

const acknowledgment = (index: number, term: number): Message[] => [message('MsgAppResp', { to: 2, term, index })];

function storedTerms({ storage }: TestNode): number[] {
  return (storage.entries(11, storage.lastIndex() + 1, Infinity) ?? []).map(({ term }) => term);
}

test('a follower skips the entries that it has, and appends the rest', () => {
  const node = new TestNode({ log: [2, 2] });
  node.step('MsgApp', { index: 11, logTerm: 2, entries: [entry(2, 12), entry(2, 13)] });
  assert.deepEqual(node.takeReady().entries, [entry(2, 13)]);
  assert.deepEqual(node.drain(), acknowledgment(13, 2));
});

test('a conflict replaces the rest of the log, even with fewer entries', () => {
  const node = new TestNode({ log: [2, 2, 2, 2] });
  const sent = node.receive('MsgApp', { term: 3, index: 10, logTerm: 1, entries: [entry(2, 11), entry(3, 12)] });
  assert.deepEqual(sent, acknowledgment(12, 3));
  assert.deepEqual(storedTerms(node), [2, 3]);
});

test('a repeated append keeps later entries, and commits no further than its own end', () => {
  const node = new TestNode({ log: [2, 2, 2] });
  const sent = node.receive('MsgApp', { index: 10, logTerm: 1, entries: [entry(2, 11)], commit: 13 });
  assert.deepEqual(sent, acknowledgment(11, 2));
  assertHas(node.status, { lastIndex: 13, commit: 11 });
});

test('an append from before the commit index changes nothing, and is acknowledged with that index', () => {
  const node = new TestNode({ log: [2, 2] });
  node.receive('MsgHeartbeat', { commit: 12 });
  const sent = node.receive('MsgApp', { index: 11, logTerm: 2, entries: [entry(2, 12), entry(2, 13)], commit: 13 });
  assert.deepEqual(sent, acknowledgment(12, 2));
  assertHas(node.status, { lastIndex: 12, commit: 12 });
});

test('no append replaces a committed entry', () => {
  const node = new TestNode({ log: [2, 2] });
  node.receive('MsgHeartbeat', { commit: 12 });
  node.receive('MsgApp', { term: 3, index: 10, logTerm: 1, entries: [entry(3, 11)] });
  assert.deepEqual(storedTerms(node), [2, 2]);
});

test('an empty log accepts the entries from index 1', () => {
  const node = new TestNode({ isJoining: true });
  assert.deepEqual(node.receive('MsgApp', { term: 2, entries: [entry(1, 1)] }), acknowledgment(1, 2));
});

// The follower's log has term 2 at index 10, and then the terms 2, 4, 4, 6 and 6 at the indexes 11 to 15.
const hints: [index: number, logTerm: number, rejectHint: number, hintTerm: number][] = [
  [20, 7, 15, 6],
  [15, 7, 15, 6],
  [15, 5, 13, 4],
  [20, 4, 13, 4],
  [13, 3, 11, 2],
  [14, 1, 9, 0],
];
for (const [index, logTerm, rejectHint, hintTerm] of hints) {
  test(`an append after ${logTerm}/${index} is rejected with the hint ${hintTerm}/${rejectHint}`, () => {
    const node = new TestNode({ isJoining: true });
    node.receive('MsgSnap', { term: 7, snapshot: snapshot(2, 10) });
    const entries = [2, 4, 4, 6, 6].map((term, position) => entry(term, 11 + position));
    node.receive('MsgApp', { index: 10, logTerm: 2, entries });
    assert.deepEqual(node.receive('MsgApp', { index, logTerm, commit: 15 }), [
      message('MsgAppResp', { to: 2, term: 7, index, reject: true, rejectHint, logTerm: hintTerm }),
    ]);
    assert.equal(node.status.commit, 10);
  });
}

// The leader's log has the terms 4, 4, 4, 9 and 20 at the indexes 11 to 15, and it first probes after index 15.
const probes: [rejectHint: number, logTerm: number, probe: number][] = [
  [14, 9, 14],
  [14, 8, 13],
  [15, 3, 10],
  [12, 0, 12],
  [15, 21, 14],
  [40, 1, 14],
];
for (const [rejectHint, logTerm, probe] of probes) {
  test(`after the hint ${logTerm}/${rejectHint}, the leader probes after index ${probe}`, () => {
    const leader = new TestNode({ log: [4, 4, 4, 9, 20] });
    leader.win();
    const sent = leader.receive('MsgAppResp', { index: 15, reject: true, rejectHint, logTerm });
    assert.deepEqual(routes(sent), ['MsgApp to 2']);
    assert.equal(sent[0].index, probe);
    assertHas(leader.progress(2), { state: 'StateProbe', match: 0, next: probe + 1, isPaused: true });
  });
}

test('a long diverging tail is repaired after a single rejection', () => {
  const cluster = new TestCluster();
  cluster.isolate(1);
  cluster.propose(1, ...Array.from({ length: 40 }, () => 'lost'));
  cluster.failOverTo(2);
  const kept = Array.from({ length: 25 }, (_, number) => `kept ${number}`);
  cluster.propose(2, ...kept);
  cluster.node(2).raft.transferLeader(3);
  cluster.settle();
  cluster.heal();
  cluster.tick(3);
  assert.deepEqual(cluster.node(1).commands, kept);
  assert.deepEqual(storedTerms(cluster.node(1)), storedTerms(cluster.node(3)));
  assert.equal(cluster.delivered.filter(({ type, reject }) => type === 'MsgAppResp' && reject).length, 1);
});

test("a heartbeat's commit index does not pass what its recipient has acknowledged", () => {
  const leader = new TestNode({ learners: [4] });
  leader.win();
  leader.receive('MsgAppResp', { from: 3, index: 11 });
  assert.deepEqual(leader.tick(), [
    message('MsgHeartbeat', { to: 2, commit: 0 }),
    message('MsgHeartbeat', { to: 3, commit: 11 }),
    message('MsgHeartbeat', { to: 4, commit: 0 }),
  ]);
});

test('a heartbeat raises the commit index but never lowers it, and its response does not wait for the disk', () => {
  const node = new TestNode({ log: [2, 2] });
  node.isDiskStalled = true;
  const sent = node.receive('MsgHeartbeat', { commit: 12, readSequence: 7 });
  assert.deepEqual(sent, [message('MsgHeartbeatResp', { to: 2, readSequence: 7 })]);
  node.receive('MsgHeartbeat', { commit: 11 });
  assert.equal(node.status.commit, 12);
});

test('a follower that has lost acknowledged entries stops', () => {
  assert.throws(() => settledFollower().step('MsgHeartbeat', { commit: 11 }), AssertionFailure);
});
