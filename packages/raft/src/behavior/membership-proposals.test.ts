/** Which configuration changes a leader appends, and when it leaves a joint configuration on its own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ConfChange, type EntryType, leaveJointChange } from '../index.ts';
import { assertHas, testBothModes } from './testing/expect.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { type NodeSetup, settledLeader, TestNode } from './testing/test-node.ts';
import {
  addLearner,
  addVoter,
  auto,
  bytes,
  changeEntry,
  entry,
  explicit,
  implicit,
  members,
  oneStep,
  remove,
} from './testing/values.ts';

/** Proposes a change, which must not return an error, and returns the type of the entry that it became. */
function appendedType(leader: TestNode, change: ConfChange): EntryType | undefined {
  assert.equal(leader.raft.proposeConfChange(change), undefined);
  return leader.takeReady().entries.at(-1)?.type;
}

const joint = { voters: [1, 2], votersOutgoing: [1, 2, 3] };

const invalid: [string, NodeSetup, ConfChange][] = [
  ['removes the last voter', { voters: [1] }, oneStep(remove(1))],
  ['leaves a configuration that is not joint', {}, leaveJointChange],
  ['would enter a joint configuration without operations', {}, explicit()],
  ['changes a joint configuration', joint, oneStep(addLearner(4))],
  ['enters a joint configuration again', joint, implicit()],
];
for (const [what, setup, change] of invalid) {
  test(`a change that ${what} becomes an empty entry`, () => {
    const leader = settledLeader(setup);
    const before = leader.status.config;
    assert.equal(leader.raft.proposeConfChange(change), undefined);
    assert.deepEqual(leader.takeReady().entries, [entry(2, 12)]);
    assert.deepEqual(leader.status.config, before);
  });
}

test('a change becomes an empty entry until the previous one is applied', () => {
  const leader = settledLeader({ asyncStorageWrites: true });
  leader.isApplyStalled = true;
  assert.equal(appendedType(leader, oneStep(addLearner(4))), 'EntryConfChange');
  assert.equal(appendedType(leader, auto(addLearner(5))), 'EntryNormal');
  leader.receive('MsgAppResp', { index: 12 });
  assert.equal(appendedType(leader, auto(addLearner(5))), 'EntryNormal');
  leader.finishApply();
  assert.equal(appendedType(leader, auto(addLearner(5))), 'EntryConfChangeV2');
});

test('of two changes in one proposal, only the first is kept', () => {
  const leader = settledLeader();
  const first = oneStep(addLearner(4));
  const entries = [changeEntry(0, 0, first), changeEntry(0, 0, oneStep(addLearner(5))), entry(0, 0, 'a')];
  leader.step('MsgProp', { entries });
  assert.deepEqual(leader.takeReady().entries, [changeEntry(2, 12, first), entry(2, 13), entry(2, 14, 'a')]);
});

test('a new leader accepts no change until it has applied the entries that it inherited', () => {
  const leader = new TestNode({ log: [1] });
  leader.win();
  assert.equal(appendedType(leader, oneStep(addLearner(4))), 'EntryNormal');
  leader.receive('MsgAppResp', { index: 12 });
  assert.equal(appendedType(leader, oneStep(addLearner(4))), 'EntryConfChange');
});

test('a change that the size limit rejected does not block the next', () => {
  const leader = settledLeader({ maxUncommittedEntriesSize: 10 });
  leader.raft.propose(bytes('a'));
  const large = { ...oneStep(addLearner(4)), context: bytes('a long address') };
  assertHas(leader.raft.proposeConfChange(large), { code: 'PROPOSAL_DROPPED' });
  assert.equal(appendedType(leader, oneStep(addLearner(4))), 'EntryConfChange');
});

testBothModes('without validation, a host can replace a voter by two changes that are in flight together', (mode) => {
  const outcomes = [true, false].map((disableConfChangeValidation) => {
    const cluster = new TestCluster({ ...mode, learners: [4], disableConfChangeValidation });
    cluster.node(1).raft.proposeConfChange(oneStep(addVoter(4)));
    cluster.node(1).raft.proposeConfChange(oneStep(remove(3)));
    cluster.settle();
    return cluster.node(2).confState.voters;
  });
  assert.deepEqual(outcomes, [
    [1, 2, 4],
    [1, 2, 3, 4],
  ]);
});

test('without validation, even an impossible change is appended', () => {
  const leader = settledLeader({ disableConfChangeValidation: true });
  assert.equal(appendedType(leader, leaveJointChange), 'EntryConfChangeV2');
});

testBothModes('a leader leaves an implicit joint configuration with one entry that has no data', (mode) => {
  const cluster = new TestCluster(mode);
  const change = implicit(addLearner(2));
  cluster.node(1).raft.proposeConfChange(change);
  cluster.settle();
  const leave = { ...entry(2, 13), type: 'EntryConfChangeV2' };
  assert.deepEqual(cluster.node(2).applied, [entry(2, 11), changeEntry(2, 12, change), leave]);
  assert.deepEqual(cluster.node(2).confState, members({ voters: [1, 3], learners: [2] }));
});

test('a leader that is elected in such a configuration leaves it after applying its first entry', () => {
  const leader = new TestNode({ ...joint, autoLeave: true });
  leader.win();
  assert.equal(leader.status.lastIndex, 11);
  leader.receive('MsgAppResp', { index: 11 });
  assert.equal(leader.status.lastIndex, 12);
  leader.receive('MsgAppResp', { index: 12 });
  assert.deepEqual(leader.confState, members({ voters: [1, 2] }));
});

test('leaving is put off during a transfer, and retried when the next entry is applied', () => {
  const leader = settledLeader();
  leader.raft.proposeConfChange(implicit(addLearner(4)));
  leader.raft.transferLeader(3);
  leader.receive('MsgAppResp', { index: 12 });
  leader.tick(10);
  assertHas(leader.status, { applied: 12, lastIndex: 12, leadTransferee: 0 });
  leader.raft.propose(bytes('a'));
  leader.receive('MsgAppResp', { index: 13 });
  assert.equal(leader.status.lastIndex, 14);
});

testBothModes('the successor leaves a joint configuration that a transferring leader could not', (mode) => {
  const cluster = new TestCluster(mode);
  const { raft } = cluster.node(1);
  cluster.isolate(2);
  raft.proposeConfChange(implicit(addLearner(4)));
  raft.transferLeader(2);
  cluster.settle();
  assert.equal(cluster.node(1).confState.autoLeave, true);
  cluster.heal();
  cluster.tick(1);
  assert.deepEqual(cluster.leaders, [2]);
  assertHas(cluster.node(1).applied.at(-1), { term: 3, type: 'EntryConfChangeV2' });
  assert.deepEqual(cluster.node(1).confState, members({ voters: [1, 2, 3], learners: [4] }));
});
