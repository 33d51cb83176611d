import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sortedIndexes } from './sort.ts';

test('the sort is stable, and no step makes more than 4,096 comparisons', () => {
  const compare = (a, b) => ((a * 7_919) % 101) - ((b * 7_919) % 101);
  for (const count of [0, 1, 2, 3, 1_024, 24_001]) {
    let comparisons = 0;
    const steps = sortedIndexes(count, (a, b) => {
      assert.ok(++comparisons <= 4_096);
      return compare(a, b);
    });
    let step = steps.next();
    for (; !step.done; step = steps.next()) comparisons = 0;
    assert.deepEqual([...step.value], [...Array(count).keys()].sort(compare));
  }
});
