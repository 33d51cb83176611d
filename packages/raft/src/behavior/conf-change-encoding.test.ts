/** The bytes of configuration changes, which are on disk and must never change, and the helpers that classify changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  asJointChange,
  type ConfChange,
  decodeConfChange,
  type EntryType,
  encodeConfChange,
  entersJoint,
  leaveJointChange,
  leavesJoint,
} from '../index.ts';
import { addLearner, addVoter, auto, bytes, explicit, implicit, oneStep, remove, update } from './testing/values.ts';

const fromHex = (text: string): Uint8Array =>
  Uint8Array.from(text.match(/\w\w/g) ?? [], (pair) => Number.parseInt(pair, 16));

const encodings: [ConfChange, EntryType, string][] = [
  [oneStep(addVoter(0)), 'EntryConfChange', '0800 1000 1800'],
  [oneStep(remove(300)), 'EntryConfChange', '0800 1001 18ac02'],
  [oneStep(update(2 ** 53 - 1)), 'EntryConfChange', '0800 1002 18ffffffffffffff0f'],
  [{ ...oneStep(addLearner(4)), context: bytes('hi') }, 'EntryConfChange', '0800 1003 1804 22026869'],
  [leaveJointChange, 'EntryConfChangeV2', '0800'],
  [auto(addVoter(0)), 'EntryConfChangeV2', '0800 1204 0800 1000'],
  [implicit(remove(1), addLearner(128)), 'EntryConfChangeV2', '0801 1204 0801 1001 1205 0803 108001'],
  [{ ...explicit(update(5)), context: bytes('hi') }, 'EntryConfChangeV2', '0802 1204 0802 1005 1a026869'],
];
for (const [change, type, hex] of encodings) {
  test(`${type} ${hex} is written and read`, () => {
    assert.deepEqual(encodeConfChange(change), { type, data: fromHex(hex) });
    assert.deepEqual(decodeConfChange(type, fromHex(hex)), change);
  });
}

const tolerated: [string, EntryType, string, ConfChange][] = [
  ['no bytes', 'EntryConfChangeV2', '', leaveJointChange],
  ['no bytes', 'EntryConfChange', '', oneStep(addVoter(0))],
  ['fields out of order and repeated', 'EntryConfChange', '1807 1001 1808 0863', oneStep(remove(8))],
  ['unknown fields', 'EntryConfChange', '2801 320161 3d00000000 1802', oneStep(addVoter(2))],
  ['unknown and omitted fields', 'EntryConfChangeV2', '1204 1801 1003 2001', auto(addVoter(3))],
];
for (const [what, type, hex, change] of tolerated) {
  test(`an ${type} with ${what} is read`, () => {
    assert.deepEqual(decodeConfChange(type, fromHex(hex)), change);
  });
}

const malformed: [string, EntryType, string][] = [
  ['a normal entry', 'EntryNormal', '0800'],
  ['an unknown type', 'EntryConfChange', '1004'],
  ['an unknown type in a list', 'EntryConfChangeV2', '1202 0804'],
  ['an unknown transition', 'EntryConfChangeV2', '0803'],
  ['a truncated number', 'EntryConfChange', '1880'],
  ['a truncated context', 'EntryConfChangeV2', '1a0361'],
  ['an unsafe node ID', 'EntryConfChange', '188080808080808010'],
];
for (const [what, type, hex] of malformed) {
  test(`${what} is not decoded`, () => {
    assert.throws(() => decodeConfChange(type, fromHex(hex)), { code: 'INVALID_REQUEST' });
  });
}

test('any change survives encoding, and its context does not share the encoded bytes', async () => {
  const operation = fc
    .tuple(fc.constantFrom(addVoter, addLearner, remove, update), fc.maxSafeNat())
    .map(([create, id]) => create(id));
  const joint = fc
    .tuple(fc.constantFrom(auto, implicit, explicit), fc.array(operation))
    .map(([create, operations]) => create(...operations));
  await fc.assert(
    fc.property(
      fc.oneof(operation.map(oneStep), joint),
      fc.uint8Array({ maxLength: 200, size: 'max' }),
      (change, context) => {
        const { type, data } = encodeConfChange({ ...change, context });
        const decoded = decodeConfChange(type, data);
        data.fill(0);
        assert.deepEqual(decoded, { ...change, context });
      },
    ),
  );
});

test('a one-step change is an automatic change with one operation', () => {
  const context = bytes('address');
  assert.deepEqual(asJointChange({ ...oneStep(remove(2)), context }), { ...auto(remove(2)), context });
  assert.deepEqual(asJointChange(explicit(remove(2))), explicit(remove(2)));
});

test('the transition and the number of operations decide whether a change enters or leaves', () => {
  const kinds: [ConfChange, boolean, ReturnType<typeof entersJoint>][] = [
    [auto(), true, undefined],
    [auto(remove(1)), false, undefined],
    [auto(remove(1), remove(2)), false, { autoLeave: true }],
    [implicit(), false, { autoLeave: true }],
    [explicit(remove(1)), false, { autoLeave: false }],
  ];
  for (const [change, leaves, enters] of kinds) {
    assert.equal(leavesJoint(asJointChange(change)), leaves);
    assert.deepEqual(entersJoint(asJointChange(change)), enters);
  }
});
