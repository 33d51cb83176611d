import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IsrState } from './isr.ts';

test('P7: while a proposal is pending, both the current and the proposed members count', () => {
  const isr = new IsrState([2, 1], 5);
  assert.deepEqual(isr.committed, [1, 2]);
  const proposal = isr.propose([1, 2, 3]);
  assert.deepEqual(isr.maximal, [1, 2, 3]);
  assert.deepEqual(isr.committed, [1, 2]);
  assert.equal(proposal.partitionEpoch, 5);
  assert.ok(isr.commit([1, 2, 3], 6));
  assert.equal(isr.pending, undefined);
});

test('a shrink keeps the leaving member until it is committed', () => {
  const isr = new IsrState([1, 2, 3], 5);
  isr.propose([1, 2]);
  assert.deepEqual(isr.maximal, [1, 2, 3]);
  isr.commit([1, 2], 6);
  assert.deepEqual(isr.maximal, [1, 2]);
});

test('a rejection withdraws a proposal only if no earlier attempt may have succeeded', () => {
  const isr = new IsrState([1, 2], 5);
  const first = isr.propose([1, 2, 3]);
  isr.refuse(first);
  assert.deepEqual(isr.maximal, [1, 2]);
  const second = isr.propose([1, 2, 3]);
  isr.markUncertain(second);
  isr.refuse(second);
  assert.deepEqual(isr.maximal, [1, 2, 3]);
  assert.equal(isr.pending, second);
});

test('the members of a superseded proposal still count', () => {
  const isr = new IsrState([1, 2], 5);
  isr.propose([1, 2, 3]);
  isr.propose([1, 2]);
  assert.deepEqual(isr.maximal, [1, 2, 3]);
});

test('an update that is not newer is ignored', () => {
  const isr = new IsrState([1, 2], 5);
  assert.equal(isr.commit([1], 5), false);
  assert.equal(isr.commit([1], 4), false);
  assert.deepEqual(isr.committed, [1, 2]);
});
