/** The shop's checks must be able to fail. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ledger } from './ledger.ts';

/** Each step is a name and a unit, and happens at the time of its index. */
function ledgerOf(steps: string, mayRepeat = false) {
  const ledger = new Ledger({ name: 'orders', mayRepeat });
  for (const [index, text] of steps.split(', ').entries()) {
    const [step, unit] = text.split(' ');
    ledger.record(step, Number(unit), index);
  }
  return ledger;
}

for (const [steps, expected] of [
  ['submitted 0, submitted 1, delivered 1', 'orders: no response for 0'],
  ['submitted 0, acknowledged 0, submitted 1, delivered 1', 'orders: acknowledged but not delivered: 0'],
  ['submitted 0, acknowledged 0, delivered 0', 'orders: no new unit is delivered'],
  ['submitted 0, failed 0, submitted 1, delivered 1', undefined],
  ['submitted 0, delivered 0, acknowledged 0, submitted 1, delivered 1', undefined],
]) {
  test(`${steps}: ${expected ?? 'caught up'}`, () => assert.equal(ledgerOf(steps).whyBehind(1), expected));
}

test('a repeat is a fault unless the feature delivers at least once, and an unknown unit always is', () => {
  const steps = 'submitted 0, delivered 0, delivered 0';
  assert.throws(() => ledgerOf(steps), /delivered twice/);
  assert.equal(ledgerOf(steps, true).counts.delivered, 2);
  assert.throws(() => ledgerOf('submitted 0, delivered 1', true), /never submitted/);
});

test('each acknowledged unit is stored once, unless it came after the time of a restored backup', () => {
  const ledger = ledgerOf('submitted 0, acknowledged 0, submitted 1, acknowledged 1, submitted 2, failed 2');
  assert.deepEqual(ledger.missingFrom([0], 3), [1]);
  assert.throws(() => ledger.missingFrom([0, 1, 2, 2], 3), /unit 2 is stored twice/);
  ledger.restoreTo(3);
  assert.deepEqual(ledger.missingFrom([], 3), [0]);
});
