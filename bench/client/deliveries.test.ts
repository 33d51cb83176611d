import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Deliveries } from './deliveries.ts';

test('a delay counts in the period in which its record was due, whenever it arrives', () => {
  const deliveries = new Deliveries(2, 100);
  for (let index = 199; index >= 0; index--) deliveries.add(index, index + 1);
  const rounded = (period) => Object.values(deliveries.delaysOf(period)).map(Math.round);
  assert.deepEqual(rounded(0), [50, 99]);
  assert.deepEqual(rounded(1), [150, 199]);
  assert.deepEqual([deliveries.missingIn(0), deliveries.missingIn(1)], [0, 0]);
});

test('a duplicate or a record of an earlier load does not replace a missing record', () => {
  const deliveries = new Deliveries(1, 3);
  deliveries.add(0, 1);
  deliveries.add(2, 1);
  for (const index of [0, 2, -1]) deliveries.add(index, 500);
  assert.equal(deliveries.missingIn(0), 1);
  assert.equal(deliveries.delaysOf(0).p99, 1);
});
