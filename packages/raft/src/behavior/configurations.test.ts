/** The configuration that each kind of change produces, and the properties of any sequence of changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionFailure } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { type ConfChange, type ConfState, memberIds } from '../index.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import {
  addLearner,
  addVoter,
  enterJoint,
  leaveJoint,
  members,
  oneStep,
  remove,
  snapshot,
  update,
} from './testing/values.ts';

const three = { voters: [1, 2, 3] };
const joint = { voters: [1, 4], votersOutgoing: [1, 2, 3], learnersNext: [3], learners: [5] };

const results: [string, Partial<ConfState>, ConfChange, Partial<ConfState>][] = [
  ['adding a voter', three, oneStep(addVoter(10)), { voters: [1, 2, 3, 10] }],
  ['adding the first voter', { voters: [] }, oneStep(addVoter(2)), { voters: [2] }],
  ['adding a learner', three, oneStep(addLearner(4)), { ...three, learners: [4] }],
  ['promoting a learner', { voters: [2], learners: [1] }, oneStep(addVoter(1)), { voters: [1, 2] }],
  ['demoting a voter', three, oneStep(addLearner(2)), { voters: [1, 3], learners: [2] }],
  ['removing a voter', three, oneStep(remove(2)), { voters: [1, 3] }],
  ['removing a learner', { ...three, learners: [4] }, oneStep(remove(4)), three],
  ['adding a voter again', three, oneStep(addVoter(2)), three],
  ['removing a stranger', three, oneStep(remove(9)), three],
  ['an update', three, oneStep(update(9)), three],
  ['an operation on ID 0', three, oneStep(addVoter(0)), three],
  ['several operations', three, enterJoint(remove(2), addLearner(3), addVoter(4), addLearner(5)), joint],
  ['a joint change with one operation', three, enterJoint(remove(3)), { voters: [1, 2], votersOutgoing: [1, 2, 3] }],
  [
    'replacing the only voter',
    { voters: [1] },
    enterJoint(remove(1), addVoter(2)),
    { voters: [2], votersOutgoing: [1] },
  ],
  ['undoing a demotion', three, enterJoint(addLearner(3), addVoter(3)), { ...three, votersOutgoing: [1, 2, 3] }],
  ['leaving', joint, leaveJoint, { voters: [1, 4], learners: [3, 5] }],
];
for (const [what, before, change, after] of results) {
  test(`the result of ${what}`, () => {
    assert.deepEqual(new TestNode(before).raft.applyConfChange(change, 11), members(after));
  });
}

const impossible: [string, Partial<ConfState>, ConfChange][] = [
  ['removing the last voter', { voters: [1] }, oneStep(remove(1))],
  ['demoting all voters', { voters: [1, 2] }, enterJoint(addLearner(1), addLearner(2))],
  ['a learner as the first member', { voters: [] }, oneStep(addLearner(1))],
  ['a joint change of an empty configuration', { voters: [] }, enterJoint(addVoter(1))],
  ['leaving a configuration that is not joint', three, leaveJoint],
  ['a simple change of a joint configuration', joint, oneStep(addVoter(6))],
  ['a joint change of a joint configuration', joint, enterJoint(addVoter(6))],
];
for (const [what, before, change] of impossible) {
  test(`a node stops if it must apply ${what}`, () => {
    const { raft } = new TestNode(before);
    assert.throws(() => raft.applyConfChange(change, 11), AssertionFailure);
  });
}

test('a change that the active configuration already covers is not applied', () => {
  const node = settledFollower();
  assert.equal(node.raft.applyConfChange(oneStep(remove(3)), 10), undefined);
  assert.deepEqual(node.raft.applyConfChange(oneStep(addVoter(4)), 11)?.voters, [1, 2, 3, 4]);
  assert.equal(node.raft.applyConfChange(oneStep(remove(3)), 11), undefined);
  node.step('MsgSnap', { snapshot: snapshot(2, 20, { voters: [1, 2, 5] }) });
  assert.equal(node.raft.applyConfChange(oneStep(remove(2)), 20), undefined);
  assert.deepEqual(node.raft.applyConfChange(oneStep(remove(5)), 21)?.voters, [1, 2]);
});

const ids = [1, 2, 3, 4, 5];
const operation = fc
  .tuple(fc.constantFrom(addVoter, addLearner, remove, update), fc.constantFrom(0, ...ids))
  .map(([create, id]) => create(id));
const entering = fc.array(operation, { maxLength: 3 }).map((operations) => enterJoint(...operations));
const anyChanges = fc.array(fc.oneof(operation.map(oneStep), entering, fc.constant(leaveJoint)), { maxLength: 12 });

/** Proposes the changes in turn, and calls `check` after each. A leader that steps down is replaced by one of the voters. */
function walk(changes: readonly ConfChange[], check: (leader: TestNode, before: ConfState) => void): void {
  let leader = settledLeader();
  for (const change of changes) {
    const before = leader.confState;
    assert.equal(leader.raft.proposeConfChange(change), undefined);
    const { progress, lastIndex } = leader.status;
    for (const from of progress.keys()) {
      if (from !== leader.raft.id) leader.step('MsgAppResp', { from, index: lastIndex });
    }
    leader.drain();
    assert.equal(leader.status.applied, lastIndex);
    const { confState, status } = leader;
    if (status.role !== 'StateLeader') leader = settledLeader({ ...confState, id: confState.voters[0] });
    check(leader, before);
  }
}

function isQuorum({ voters, votersOutgoing }: ConfState, nodes: readonly number[]): boolean {
  const halves = [voters, votersOutgoing].filter((half) => half.length > 0);
  return halves.every((half) => 2 * half.filter((id) => nodes.includes(id)).length > half.length);
}

test('no quorum of a configuration is disjoint from a quorum of the next', async () => {
  await fc.assert(
    fc.property(anyChanges, (changes) => {
      walk(changes, ({ confState }, before) => {
        for (let mask = 0; mask < 2 ** ids.length; mask++) {
          const some = ids.filter((_, bit) => (mask >> bit) % 2 === 1);
          const others = ids.filter((id) => !some.includes(id));
          assert.ok(!isQuorum(before, some) || !isQuorum(confState, others));
        }
      });
    }),
  );
});

test('every configuration is valid, has progress for exactly its members, and survives a restart', async () => {
  await fc.assert(
    fc.property(anyChanges, (changes) => {
      walk(changes, ({ confState, status }) => {
        const { voters, votersOutgoing, learners, learnersNext } = confState;
        assert.ok(voters.length > 0);
        assert.ok(learners.every((id) => !voters.includes(id) && !votersOutgoing.includes(id)));
        assert.ok(learnersNext.every((id) => !voters.includes(id) && votersOutgoing.includes(id)));
        assert.deepEqual([...status.progress.keys()], memberIds(confState));
        for (const [id, { isLearner }] of status.progress) assert.equal(isLearner, learners.includes(id));
        assert.deepEqual(new TestNode(confState).status.config, status.config);
      });
    }),
  );
});
