import assert from 'node:assert/strict';
import { test } from 'node:test';
import { searchSeeds } from './catch.ts';

const options = { from: 1, seedsMax: 1_000, hasTime: () => true };
const failure = (kind, name, text = '') => ({ kind, name, text, atMs: 0 });
/** Seed 1 fails with the first argument, seed 2 with the second, and so on. */
const failingWith =
  (...failures) =>
  async (seed) => ({ failure: failures[seed - 1] });

test('only the named invariant catches a mutant', async () => {
  const run = failingWith(
    failure('crash', 'a handler threw', 'TypeError: one leader per term'),
    undefined,
    failure('safety', 'the term never decreases'),
    failure('safety', 'one leader per term'),
  );
  const { caught, otherFailures } = await searchSeeds({ caughtBy: 'one leader per term' }, options, run);
  assert.equal(caught?.seed, 4);
  assert.deepEqual(
    otherFailures.map(({ seed }) => seed),
    [1, 3],
  );
});

test('a crash catches a mutant only if its error matches', async () => {
  const run = failingWith(
    failure('crash', 'a controller gave up', 'TypeError: x is not a function'),
    failure('safety', 'some invariant', 'no snapshot'),
    failure('crash', 'a controller gave up', 'DomainError: no snapshot is readable'),
  );
  assert.equal((await searchSeeds({ caughtBy: { crash: /no snapshot/ } }, options, run)).caught?.seed, 3);
});

test('a mutant that crashes every seed is not caught, and is undone afterwards', async () => {
  const calls = [];
  const apply = () => {
    calls.push('apply');
    return () => calls.push('undo');
  };
  const run = async () => ({ failure: failure('crash', 'a handler threw', 'TypeError') });
  const { caught, seedsRun } = await searchSeeds({ apply, caughtBy: 'a handler threw' }, options, run);
  assert.equal(caught, undefined);
  assert.equal(seedsRun, 100);
  assert.deepEqual(calls, ['apply', 'undo']);
});

test('a mutant is not caught by a script that also fails without it', async () => {
  let isApplied = false;
  const apply = () => {
    isApplied = true;
    return () => {
      isApplied = false;
    };
  };
  const mutant = { apply, caughtBy: 'one leader per term' };
  const run = failingWith(undefined, failure('safety', 'one leader per term'));
  const failsIfMutated = async (seed) => (isApplied ? run(seed) : { failure: undefined });
  assert.equal((await searchSeeds(mutant, options, failsIfMutated, failsIfMutated)).caught?.seed, 2);
  const { caught, controlFailure } = await searchSeeds(mutant, options, run, run);
  assert.deepEqual([caught, controlFailure?.seed], [undefined, 2]);
});
