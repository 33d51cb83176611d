/** Which configuration changes a leader appends. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConfChange, EntryType } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { type NodeSetup, settledLeader, TestNode } from './testing/test-node.ts';
import { addLearner, addVoter, bytes, enterJoint, entry, leaveJoint, oneStep, remove } from './testing/values.ts';

/** Proposes a change, which must not return an error, and returns the type of the entry that it became. */
function appendedType(leader: TestNode, change: ConfChange): EntryType | undefined {
  assert.equal(leader.raft.proposeConfChange(change), undefined);
  return leader.takeReady().entries.at(-1)?.type;
}

const joint = { voters: [1, 2], votersOutgoing: [1, 2, 3] };

const invalid: [string, NodeSetup, ConfChange][] = [
  ['removes the last voter', { voters: [1] }, oneStep(remove(1))],
  ['leaves a configuration that is not joint', {}, leaveJoint],
  ['would enter a joint configuration without operations', {}, enterJoint()],
  ['changes a joint configuration', joint, oneStep(addLearner(4))],
  ['enters a joint configuration again', joint, enterJoint(addVoter(4))],
];
for (const [what, setup, change] of invalid) {
  test(`a change that ${what} becomes an empty entry`, () => {
    const leader = settledLeader(setup);
    const before = leader.status.config;
    assert.equal(leader.raft.proposeConfChange(change), undefined);
    assert.deepEqual(leader.takeReady().entries, [entry(2, 12)]);
    for (const from of [2, 3]) leader.step('MsgAppResp', { from, index: 12 });
    leader.drain();
    assertHas(leader.status, { applied: 12, config: before });
  });
}

test('a change becomes an empty entry until the previous one is applied', () => {
  const leader = settledLeader();
  leader.isApplyStalled = true;
  assert.equal(appendedType(leader, oneStep(addLearner(4))), 'EntryConfChange');
  assert.equal(appendedType(leader, enterJoint(addLearner(5))), 'EntryNormal');
  leader.receive('MsgAppResp', { index: 12 });
  assert.equal(appendedType(leader, enterJoint(addLearner(5))), 'EntryNormal');
  leader.finishApply();
  assert.equal(appendedType(leader, enterJoint(addLearner(5))), 'EntryConfChangeV2');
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
