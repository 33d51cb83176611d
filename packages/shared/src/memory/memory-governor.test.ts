import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBudget } from './memory-budget.ts';
import { MemoryGovernor } from './memory-governor.ts';

const mebibyte = 2 ** 20;

/** A process under a limit of 512 MiB, whose one use really takes three times what it counts. Sizes are in MiB. */
function simulate() {
  const state = { uncounted: 100, counted: 0, garbage: 0, peak: 0, collections: 0, nowMs: 0 };
  const used = () => state.uncounted + 3 * state.counted + state.garbage;
  const budget = new MemoryBudget();
  const share = budget.join('queues', { bytesMax: 200 * mebibyte, neededBytes: () => state.counted * mebibyte });
  const governor = new MemoryGovernor(budget, 512 * mebibyte, {
    clock: { monotonicMs: () => state.nowMs },
    usedBytes: () => used() * mebibyte,
    saveMemory: (isSaving) => Object.assign(state, { isSaving }),
    collect() {
      state.garbage = 0;
      state.collections += 1;
      state.nowMs += 200;
    },
  });
  const run = (checks, { garbage = 0, growth = 0 } = {}) => {
    for (let check = 0; check < checks; check++) {
      state.nowMs += 100;
      state.garbage += garbage;
      if (share.allows((state.counted + growth) * mebibyte)) state.counted += growth;
      state.peak = Math.max(state.peak, used());
      governor.check();
    }
  };
  return { state, share, governor, run };
}

test('far from the limit, nothing is collected or restricted', () => {
  const { state, share, run } = simulate();
  run(1_000, { garbage: 0.25 });
  assert.deepEqual([state.collections, share.neededBytesMax()], [0, Infinity]);
});

test('the collector saves memory only near the limit', () => {
  const { state, run } = simulate();
  const modes = [300, 330, 300, 280].map((uncounted) => {
    state.uncounted = uncounted;
    run(1);
    return state.isSaving;
  });
  assert.deepEqual(modes, [undefined, true, true, false]);
});

test('garbage is collected before the limit, and refuses nothing', () => {
  const { state, share, run } = simulate();
  run(1_000, { garbage: 10 });
  assert.ok(state.peak < 448 && state.collections < 40, JSON.stringify(state));
  assert.ok(share.allows(300 * mebibyte));
});

test('a use that underestimates itself stops before the limit, and continues once memory is released', () => {
  const { state, run } = simulate();
  run(1_000, { garbage: 1, growth: 1 });
  assert.ok(state.peak < 500 && state.counted > 110, JSON.stringify(state));
  const stoppedAt = state.counted;
  state.garbage += state.uncounted;
  state.uncounted = 0;
  run(400, { growth: 1 });
  assert.ok(state.peak < 500 && state.counted > stoppedAt + 15, JSON.stringify(state));
});

test('a process that stays near the limit without growing is rarely collected', () => {
  const { state, run } = simulate();
  state.uncounted = 480;
  run(1_000);
  assert.equal(state.collections, 6);
});

test('memory that a use has loaded before it counts it does not lower what the use may hold', () => {
  const { state, share, run } = simulate();
  state.uncounted = 390;
  run(2);
  assert.equal(share.neededBytesMax(), 58 * mebibyte);
  state.counted = 100;
  state.uncounted = 90;
  share.adopt(100 * mebibyte);
  assert.equal(share.neededBytesMax(), 158 * mebibyte);
});

test('it checks more often near the limit, but gives a collection time to free its memory', () => {
  const { state, governor, run } = simulate();
  const delaysMs = [100, 330, 400, 400].map((uncounted) => {
    state.uncounted = uncounted;
    run(1);
    return governor.delayMs;
  });
  assert.deepEqual(delaysMs, [100, 20, 100, 20]);
});
