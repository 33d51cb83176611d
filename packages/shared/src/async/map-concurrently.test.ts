import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mapConcurrently } from './map-concurrently.ts';

test('runs a limited number of items at a time, and returns the results in their order', async () => {
  let [running, most] = [0, 0];
  const results = await mapConcurrently([9, 1, 5, 0, 2], 2, async (turns) => {
    most = Math.max(most, ++running);
    for (let turn = 0; turn < turns; turn++) await Promise.resolve();
    running--;
    return turns;
  });
  assert.deepEqual([results, most], [[9, 1, 5, 0, 2], 2]);
});
