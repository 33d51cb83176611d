/** The bytes of configuration changes, which are on disk and must never change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { type ConfChange, decodeConfChange, type EntryType, encodeConfChange } from '../index.ts';
import { addLearner, addVoter, bytes, enterJoint, leaveJoint, oneStep, remove, update } from './testing/values.ts';

const fromHex = (text: string): Uint8Array =>
  Uint8Array.from(text.match(/\w\w/g) ?? [], (pair) => Number.parseInt(pair, 16));

const encodings: [ConfChange, EntryType, string][] = [
  [oneStep(addVoter(0)), 'EntryConfChange', '0800 1000 1800'],
  [oneStep(remove(300)), 'EntryConfChange', '0800 1001 18ac02'],
  [oneStep(update(2 ** 53 - 1)), 'EntryConfChange', '0800 1002 18ffffffffffffff0f'],
  [{ ...oneStep(addLearner(4)), context: bytes('hi') }, 'EntryConfChange', '0800 1003 1804 22026869'],
  [leaveJoint, 'EntryConfChangeV2', '0800'],
  [{ ...leaveJoint, context: bytes('hi') }, 'EntryConfChangeV2', '0800 1a026869'],
  [enterJoint(addVoter(0)), 'EntryConfChangeV2', '0802 1204 0800 1000'],
  [enterJoint(remove(1), addLearner(128)), 'EntryConfChangeV2', '0802 1204 0801 1001 1205 0803 108001'],
  [{ ...enterJoint(update(5)), context: bytes('hi') }, 'EntryConfChangeV2', '0802 1204 0802 1005 1a026869'],
];
for (const [change, type, hex] of encodings) {
  test(`${type} ${hex} is written and read`, () => {
    assert.deepEqual(encodeConfChange(change), { type, data: fromHex(hex) });
    assert.deepEqual(decodeConfChange(type, fromHex(hex)), change);
  });
}

const tolerated: [string, EntryType, string, ConfChange][] = [
  ['no bytes', 'EntryConfChangeV2', '', leaveJoint],
  ['no bytes', 'EntryConfChange', '', oneStep(addVoter(0))],
  ['fields out of order and repeated', 'EntryConfChange', '1807 1001 1808 0863', oneStep(remove(8))],
  ['unknown fields', 'EntryConfChange', '2801 320161 3d00000000 1802', oneStep(addVoter(2))],
  ['unknown and omitted fields', 'EntryConfChangeV2', '1204 1801 1003 2001 0802', enterJoint(addVoter(3))],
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
  ['the implicit transition', 'EntryConfChangeV2', '0801 1204 0801 1001'],
  ['a leaving change with an operation', 'EntryConfChangeV2', '0800 1204 0801 1001'],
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
  const joint = fc.array(operation).map((operations) => enterJoint(...operations));
  await fc.assert(
    fc.property(
      fc.oneof(operation.map(oneStep), joint, fc.constant(leaveJoint)),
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
