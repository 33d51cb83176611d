import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ratioOf, ratiosOf } from './summary.ts';

test('ratios compare runs of the same round, not medians', () => {
  assert.deepEqual(ratioOf([50, 10, 30], [100, 10, 10]), { median: 1, min: 0.5, max: 3 });
});

test('unpaired rounds are ignored, and there is no ratio without a paired round', () => {
  assert.deepEqual(ratioOf([50, 10], [100]), { median: 0.5, min: 0.5, max: 0.5 });
  assert.equal(ratioOf([1], []), undefined);
  assert.equal(ratioOf(undefined, [1]), undefined);
});

test('each phase of a case is divided by that of its baseline', () => {
  const ratios = ratiosOf([
    { bench: { name: 'bare' }, runs: [{ produce: 100, consume: 10 }] },
    { bench: { name: '1k', baseline: 'bare' }, runs: [{ produce: 50, consume: 20 }] },
  ]);
  assert.deepEqual(
    Object.entries(ratios).map(([name, { median }]) => `${name} ${median}`),
    ['produce 1k 0.5', 'consume 1k 2'],
  );
});
