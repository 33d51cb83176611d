import assert from 'node:assert/strict';
import { test } from 'node:test';
import { longestGap, Measures, spreadOf } from './measures.ts';

test('computes the percentiles of a list of values', () => {
  assert.deepEqual(spreadOf([]), { count: 0, p50: 0, p99: 0, max: 0 });
  assert.deepEqual(spreadOf([7]), { count: 1, p50: 7, p99: 7, max: 7 });
  const hundred = Array.from({ length: 100 }, (_, index) => 100 - index);
  assert.deepEqual(spreadOf(hundred), { count: 100, p50: 50, p99: 99, max: 100 });
});

test('summarizes outages by cause and overall', () => {
  const measures = new Measures();
  assert.deepEqual(measures.outages(), {});
  for (const [what, tookMs] of [
    ['b', 3],
    ['a', 1],
    ['b', 5],
  ] as const)
    measures.outage(what, tookMs);
  const { all, ...each } = measures.outages();
  assert.deepEqual(Object.keys(each), ['a', 'b']);
  assert.deepEqual(all, { count: 3, p50: 3, p99: 5, max: 5 });
});

test('the longest gap is measured from the start of the interval to the first time after it', () => {
  const momentsMs = [1, 5, 6, 20, 21];
  assert.equal(longestGap(momentsMs, { fromMs: 4, toMs: 10 }), 14);
  assert.equal(longestGap(momentsMs, { fromMs: 2, toMs: 5 }), 3);
  assert.equal(longestGap(momentsMs, { fromMs: 20, toMs: 30 }), 1);
  assert.equal(longestGap([], { fromMs: 0, toMs: 9 }), 0);
});
