import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { LoadWindow } from './load-window.ts';

/** Loads one block for each reader, and returns how many loaded together in each round. */
function roundsOf(sizes) {
  const window = new LoadWindow();
  const rounds = [];
  for (let ready = [...sizes.keys()]; ready.length > 0; ready = window.takeDeferred()) {
    const loading = ready.filter((reader) => window.begin(reader));
    for (const reader of loading) window.end(reader, sizes[reader]);
    rounds.push(loading.length);
  }
  return rounds;
}

test('small blocks double the loads in each round, and large ones are loaded one at a time', () => {
  assert.deepEqual(roundsOf(Array(62).fill(1_000)), [2, 4, 8, 16, 32]);
  assert.deepEqual(roundsOf(Array(5).fill(900_000)), [2, 1, 1, 1]);
});

test('every reader loads once, whatever the sizes', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(16 * 2 ** 20), { maxLength: 100 }), (sizes) => {
      const loads = roundsOf(sizes).reduce((sum, count) => sum + count, 0);
      assert.equal(loads, sizes.length);
    }),
  );
});
