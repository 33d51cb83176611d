import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noRemoteLog } from '@fleetmq/metadata';
import { combineShifts, shiftProducerId } from '../backup/restamp.ts';
import { borrow, borrowedSpans, withCopy, withLaterCopies } from './borrowing.ts';
import { continuedSeries, trim } from './remote-log.ts';

const loan = (clusterId: string, store = '') => ({
  source: { restoreId: `from ${clusterId}`, clusterId, topicId: 't', store },
  producerIdShift: 100n,
  ownStore: 'own',
});
const spans = [
  { series: 1, endOffset: 20 },
  { series: 2, endOffset: 40 },
];
const transactions = [{ producerId: 7n, producerEpoch: 0, isAborted: false }];
const restored = borrow(
  { ...noRemoteLog, startOffset: 5, endOffset: 40, lastEpoch: 9, spans, transactions },
  loan('a'),
);
const copy = (remote, startOffset: number, endOffset: number, series = 8) =>
  withCopy(remote, { startOffset, endOffset, series });
const layout = (remote) =>
  remote?.spans.map(({ series, endOffset, source }) => `${source?.clusterId ?? ''}${series}:${endOffset}`).join(' ');

test('a borrowed log has the shifted producer IDs, and neither the epochs nor the series of its source', () => {
  assert.deepEqual([restored.transactions[0].producerId, restored.lastEpoch], [shiftProducerId(7n, 100n), 0]);
  assert.equal(continuedSeries(restored, 0, false), undefined);
});

test('copies replace the borrowed offsets in order, once, and despite retention', () => {
  const first = copy(restored, 5, 10);
  assert.equal(layout(first), '8:10 a1:20 a2:40');
  assert.equal(layout(copy(first, 10, 20)), '8:20 a2:40');
  assert.equal(layout(copy(first, 10, 20, 9)), '8:10 9:20 a2:40');
  assert.equal(layout(copy(trim(first, 15), 10, 20)), '8:20 a2:40');
  for (const outdated of [copy(first, 5, 10), copy(first, 20, 30), copy(trim(first, 20), 10, 20)])
    assert.equal(outdated, undefined);
});

test('a second restore borrows from both earlier clusters, and shifts twice', () => {
  const again = borrow(copy(restored, 5, 10), loan('b', 'elsewhere'));
  assert.equal(layout(again), 'b8:10 a1:20 a2:40');
  for (const { source, producerIdShift } of borrowedSpans(again)) {
    assert.deepEqual([source.restoreId, source.store], ['from b', 'elsewhere']);
    assert.equal(shiftProducerId(7n, producerIdShift), again.transactions[0].producerId);
  }
  const [id, shift] = [2n ** 63n - 5n, 2n ** 63n - 3n];
  assert.equal(shiftProducerId(id, combineShifts(shift, shift)), shiftProducerId(shiftProducerId(id, shift), shift));
});

test('an earlier state takes the copies that a later one still has', () => {
  const later = copy(copy(restored, 5, 20), 20, 30, 9);
  assert.equal(layout(withLaterCopies(restored, later)), '8:20 9:30 a2:40');
  assert.equal(layout(withLaterCopies(restored, trim(later, 10))), 'a1:10 8:20 9:30 a2:40');
  for (const useless of [undefined, trim(later, 40)]) assert.equal(withLaterCopies(restored, useless), restored);
});
