/** Who accepts and rejects proposals, and the limit on uncommitted bytes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes } from '../values/entry.ts';
import { assertHas } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { settledFollower, settledLeader } from './testing/test-node.ts';
import { addVoter, bytes, entry, message, oneStep } from './testing/values.ts';

const dropped = { code: 'PROPOSAL_DROPPED' };

test('every node applies the commands in the order of their proposal', () => {
  const cluster = new TestCluster();
  cluster.propose(1, 'a', 'b', 'c');
  for (const id of [1, 2, 3]) assert.deepEqual(cluster.node(id).commands, ['a', 'b', 'c']);
});

test('a leader appends a proposal and sends it to every other member at once', () => {
  const leader = settledLeader({ voters: [3, 1], learners: [2] });
  assert.equal(leader.raft.propose(bytes('a')), undefined);
  const append = { index: 11, logTerm: 2, entries: [entry(2, 12, 'a')], commit: 11 };
  assert.deepEqual(
    leader.drain(),
    [2, 3].map((to) => message('MsgApp', { to, ...append })),
  );
});

test('a node that does not lead rejects proposals', () => {
  const node = settledFollower();
  assertHas(node.raft.propose(bytes('as a follower')), dropped);
  node.tick(10);
  assertHas(node.raft.propose(bytes('as a pre-candidate')), dropped);
  node.receive('MsgPreVoteResp', { term: 3 });
  assertHas(node.raft.proposeConfChange(oneStep(addVoter(4))), dropped);
  assert.equal(node.raft.hasReady(), false);
});

test('proposals may fill the uncommitted limit exactly, and empty ones always fit', () => {
  const leader = settledLeader({ maxUncommittedEntriesSize: 6 });
  assert.equal(leader.raft.propose(bytes('1234')), undefined);
  assertHas(leader.raft.propose(bytes('567')), dropped);
  assert.equal(leader.raft.propose(bytes('56')), undefined);
  assertHas(leader.raft.propose(bytes('7')), dropped);
  assert.equal(leader.raft.propose(emptyBytes), undefined);
  assert.equal(leader.status.lastIndex, 14);
});

test('an oversized proposal is accepted alone, and counts until it is applied', () => {
  const leader = settledLeader({ maxUncommittedEntriesSize: 6 });
  leader.isApplyStalled = true;
  assert.equal(leader.raft.propose(bytes('far more than six bytes')), undefined);
  leader.receive('MsgAppResp', { index: 12 });
  assert.equal(leader.status.commit, 12);
  assertHas(leader.raft.propose(bytes('a')), dropped);
  leader.finishApply();
  assert.equal(leader.raft.propose(bytes('a')), undefined);
});

test('a new leadership counts uncommitted bytes from zero', () => {
  const node = settledLeader({ maxUncommittedEntriesSize: 6 });
  node.raft.propose(bytes('123456'));
  node.receive('MsgHeartbeat', { term: 3 });
  node.win();
  assert.equal(node.raft.propose(bytes('123456')), undefined);
});
