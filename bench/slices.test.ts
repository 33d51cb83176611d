import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alternate, compareSlices, sizedByRate } from './slices.ts';

/** Returns sides whose figure is the position of the slice in the round. */
function countingSides(length) {
  let position = 0;
  return Array.from({ length }, () => ({ target: { processes: [] }, slice: async () => position++ }));
}

test('a round has six slices of each side, and each side goes first in half of the pairs', async () => {
  assert.deepEqual(await alternate(1, countingSides(2)), [
    [0, 3, 4, 7, 8, 11],
    [1, 2, 5, 6, 9, 10],
  ]);
});

test('the shortest round is still balanced', async () => {
  assert.deepEqual(await alternate(0.1, countingSides(3)), [
    [0, 5],
    [1, 4],
    [2, 3],
  ]);
});

/** This process stands for a server that takes 4 steps of deferred work, few enough to fit the wait on a busy machine. Returns how many precede the next slice. */
async function stepsBeforeNextSlice(step) {
  let steps = 0;
  const work = () => {
    if (steps === 4) return;
    steps++;
    step();
    setTimeout(work, 5);
  };
  const [, [before]] = await alternate(0.1, [
    { target: { processes: [process] }, slice: async () => work() },
    { target: { processes: [] }, slice: async () => steps },
  ]);
  return before;
}

test("a slice waits while the previous side's servers use CPU time", {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async () => {
  const spin = () => {
    const start = process.cpuUsage();
    while (process.cpuUsage(start).user < 30_000);
  };
  assert.equal(await stepsBeforeNextSlice(spin), 4);
});

test("a round's figures are the means of its slices", () => {
  const slices = { value: [10, 10, 1], baseline: [20, 30, 40] };
  assert.deepEqual(compareSlices(slices.value, slices.baseline), { value: 7, baseline: 30, slices });
});

test('a slice has as many records as the previous one handled in 250 ms', async () => {
  const [rates, counts] = [[4_000, 1, 100].map((perSecond) => ({ perSecond })), []];
  const slice = sizedByRate(50, async (count) => rates[counts.push(count) - 1]);
  assert.deepEqual([await slice(), await slice(), await slice()], rates);
  assert.deepEqual(counts, [50, 1_000, 1]);
});
