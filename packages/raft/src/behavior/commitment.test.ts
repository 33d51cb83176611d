/** Which acknowledgments commit an entry, and how the members learn of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledLeader, TestNode } from './testing/test-node.ts';
import { bytes, indexes, message } from './testing/values.ts';

function commitAfter(leader: TestNode, from: number, index: number): number {
  leader.receive('MsgAppResp', { from, index });
  return leader.status.commit;
}

test('the commit index is the highest that a majority has', () => {
  const leader = settledLeader({ voters: [1, 2, 3, 4, 5] });
  for (const command of ['a', 'b', 'c']) leader.raft.propose(bytes(command));
  assert.equal(commitAfter(leader, 2, 14), 11);
  assert.equal(commitAfter(leader, 3, 12), 12);
  assert.equal(commitAfter(leader, 4, 13), 13);
  assert.equal(commitAfter(leader, 5, 14), 14);
});

test('a new commit index is sent to every member without waiting for a heartbeat', () => {
  const leader = settledLeader();
  leader.raft.propose(bytes('a'));
  leader.drain();
  const sent = leader.receive('MsgAppResp', { from: 3, index: 12 });
  assert.deepEqual(
    sent,
    [2, 3].map((to) => message('MsgApp', { to, index: 12, logTerm: 2, commit: 12 })),
  );
});

test("inherited entries are committed only with an entry of the leader's term", () => {
  const leader = new TestNode({ log: [2, 3] });
  leader.win();
  assert.equal(commitAfter(leader, 2, 12), 10);
  assert.equal(commitAfter(leader, 3, 12), 10);
  assert.equal(commitAfter(leader, 3, 13), 13);
  assert.deepEqual(indexes(leader.applied), [11, 12, 13]);
});

test('learners do not count', () => {
  const leader = new TestNode({ voters: [1, 2], learners: [3, 4] });
  leader.win();
  assert.equal(commitAfter(leader, 3, 11), 10);
  assert.equal(commitAfter(leader, 4, 11), 10);
  assert.equal(commitAfter(leader, 2, 11), 11);
});

for (const [first, second] of [
  [2, 4],
  [4, 2],
]) {
  test(`a joint configuration needs both halves, when node ${first} responds first`, () => {
    const leader = new TestNode({ voters: [1, 4, 5], votersOutgoing: [1, 2, 3] });
    leader.win();
    assert.equal(commitAfter(leader, first, 11), 10);
    assert.equal(commitAfter(leader, second, 11), 11);
  });
}

test('the leader counts its own copy only once that is durable', () => {
  const leader = settledLeader();
  leader.isDiskStalled = true;
  leader.raft.propose(bytes('a'));
  assert.equal(commitAfter(leader, 2, 12), 11);
  assertHas(leader.progress(1), { match: 11, next: 12 });
  leader.finishWrite();
  assert.equal(leader.status.commit, 12);
  assertHas(leader.progress(1), { match: 12, next: 13 });
});

test("followers commit and apply an entry while the leader's disk stalls, but the leader does not apply it", () => {
  const cluster = new TestCluster();
  const leader = cluster.node(1);
  leader.isDiskStalled = true;
  cluster.propose(1, 'a');
  assert.deepEqual(cluster.node(2).commands, ['a']);
  assertHas(leader.status, { commit: 12, applied: 11 });
  leader.isDiskStalled = false;
  cluster.settle();
  assert.deepEqual(leader.commands, ['a']);
});

test('a node that lacks a committed entry cannot win', () => {
  const cluster = new TestCluster();
  cluster.isolate(3);
  cluster.propose(1, 'committed');
  cluster.isolate(1);
  cluster.failOverTo(3);
  assert.equal(cluster.node(3).status.term, 2);
  cluster.failOverTo(2);
  assert.deepEqual(cluster.node(3).commands, ['committed']);
});
