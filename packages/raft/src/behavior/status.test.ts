/** What `summary` and `status` report, and that a report is independent of the node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertHas } from './testing/expect.ts';
import { settledFollower, settledLeader } from './testing/test-node.ts';
import { addLearner, bytes, oneStep, remove } from './testing/values.ts';

test('the summary shows the state in memory, before it is durable', () => {
  const { raft } = settledLeader();
  raft.propose(bytes('a'));
  assert.deepEqual(raft.summary(), {
    id: 1,
    role: 'StateLeader',
    lead: 1,
    term: 2,
    vote: 1,
    commit: 11,
    applied: 11,
    lastIndex: 12,
  });
});

test("a follower's status adds the configuration, and no progress", () => {
  const config = { voters: [1, 2], votersOutgoing: [2, 3], learnersNext: [3], learners: [4] };
  const node = settledFollower(config);
  assert.deepEqual(node.status, {
    ...node.raft.summary(),
    pendingSnapshot: 0,
    leadTransferee: 0,
    config,
    progress: new Map(),
  });
});

test("a leader's status has every member's progress in ascending order", () => {
  const leader = settledLeader({ id: 5, voters: [10, 5], learners: [7] });
  leader.raft.applyConfChange(oneStep(addLearner(2)), 11);
  assert.deepEqual([...leader.status.progress.keys()], [2, 5, 7, 10]);
  assertHas(leader.progress(5), { state: 'StateReplicate', match: 11, next: 12, recentActive: true, isLearner: false });
});

test('a status does not change with the node', () => {
  const leader = settledLeader();
  const { progress, config } = leader.status;
  leader.raft.proposeConfChange(oneStep(remove(3)));
  leader.raft.propose(bytes('a'));
  leader.receive('MsgAppResp', { index: 12 });
  assertHas(progress.get(2), { match: 11, next: 12 });
  assert.deepEqual(config.voters, [1, 2, 3]);
});

test('changing a reported progress does not affect the node', () => {
  const leader = settledLeader();
  const reported = leader.progress(2);
  assert.ok(reported);
  reported.match = 99;
  assert.equal(leader.progress(2)?.match, 11);
});
