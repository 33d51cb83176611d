import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scenarios } from './scenarios.ts';

test("each scenario's sample has at least two of its own mutants, and none that is pinned to a seed", () => {
  for (const { name, mutants, sample } of scenarios) {
    const unpinned = mutants.filter((mutant) => sample.includes(mutant.name) && mutant.seed === undefined);
    assert.ok(sample.length >= 2, name);
    assert.deepEqual(unpinned.map((mutant) => mutant.name).sort(), sample.toSorted());
  }
});

test('every mutant finds the methods that it patches', () => {
  for (const { name, apply } of scenarios.flatMap(({ mutants }) => mutants))
    assert.doesNotThrow(() => apply?.()(), name);
});
