import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LongList } from './long-list.ts';

test('every item of a long list is reported in rotation, even while the list shrinks', () => {
  const list = new LongList(2);
  const told = (all: readonly number[]) => [...list.part(all), list.hasMore];
  assert.deepEqual(told([1, 2]), [1, 2, false]);
  assert.deepEqual(
    [1, 2, 3, 4].map(() => told([1, 2, 3, 4, 5])),
    [
      [1, 2, true],
      [3, 4, true],
      [5, false],
      [1, 2, true],
    ],
  );
  assert.deepEqual(told([5]), [5, false], 'the others are settled');
});
