import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@fleetmq/shared';
import { testSeed } from '@fleetmq/shared/testing/seed';
import { ratiosIn, samplesOf } from './results.ts';
import { joinRounds, measureInTurn, repeat } from './rounds.ts';
import { estimateOf } from './statistics.ts';

const pair = (value, more = {}) => ({ title: 'Writes', unit: 'records/s', value, baseline: 1, ...more });
const noisy = (round) => 1 + (round % 2);

/** Each round takes a second. */
function repeatRows(rowsOf, secondsMax) {
  let nowMs = 0;
  const measure = async (round) => {
    nowMs += 1_000;
    return rowsOf(round);
  };
  return repeat(measure, { runs: 6, secondsMax }, () => nowMs);
}

for (const [name, rowsOf, secondsMax, expected] of [
  ['a narrow interval ends the rounds at ten', () => [pair(3)], 30, 10],
  ['an interval of 14% is narrow', (round) => [pair([0.86, 1, 1, 1.14][round % 4])], 30, 10],
  ['an interval that reaches 16% below is wide', (round) => [pair([0.84, 1, 1][round % 3])], 14, 14],
  ['an interval that reaches 16% above is wide', (round) => [pair([1.16, 1, 1][round % 3])], 14, 14],
  ['the time ends the rounds at an even number', (round) => [pair(noisy(round))], 21, 22],
  ['a slow load still gets the least number', () => [pair(3)], 2, 6],
  ['without a time, the number is exact', (round) => [pair(noisy(round))], 0, 6],
  [
    'a secondary row may be wide',
    (round) => [pair(3), pair(noisy(round), { title: 'CPU', isSecondary: true })],
    30,
    10,
  ],
  ['every rival counts', (round) => [{ title: 'Writes', values: { Ours: 1, Calm: 1, Noisy: noisy(round) } }], 30, 30],
  [
    'drift that affects both sides cancels out',
    (round) => [pair(3 * noisy(round), { baseline: noisy(round) })],
    30,
    10,
  ],
]) {
  test(name, async () => assert.equal((await repeatRows(rowsOf, secondsMax)).length, expected));
}

/** Each has a median of 0 and a scale of about 1. */
const noises = {
  normal: (random) => Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next()),
  uniform: (random) => 3.4 * (random.next() - 0.5),
  skewed: (random) => -Math.log(1 - random.next()) - Math.LN2,
  'heavy-tailed': (random) => 0.6 * Math.tan(Math.PI * (random.next() - 0.5)),
};

// At these spreads, the width decides when the rounds stop. The textbook's tails of 2.5% then cover as little as 93.5%.
for (const [name, noise] of Object.entries(noises)) {
  test(`with ${name} noise and early stopping, 95% of the intervals contain the true ratio`, async () => {
    const random = seededRandom(testSeed);
    const trials = 4_000;
    for (const spread of [0.15, 0.25]) {
      let covered = 0;
      let stoppedEarly = 0;
      for (let trial = 0; trial < trials; trial++) {
        const rounds = await repeatRows(() => [pair(2 * Math.exp(spread * noise(random)))], 30);
        const { low, high } = estimateOf(samplesOf({ rounds }).flatMap(ratiosIn)[0]);
        if (low <= 2 && 2 <= high) covered++;
        if (rounds.length < 30) stoppedEarly++;
      }
      assert.ok(stoppedEarly > trials / 10, `only ${stoppedEarly} trials stopped early`);
      assert.ok(covered >= 0.95 * trials, `${covered} of ${trials} at a spread of ${spread}`);
    }
  });
}

test('odd rounds reverse the order of the systems, but not of their results', async () => {
  const order = [];
  const measure = async (system) => {
    order.push(system);
    return system.toUpperCase();
  };
  for (const round of [0, 1]) assert.deepEqual(await measureInTurn(round, ['a', 'b', 'c'], measure), ['A', 'B', 'C']);
  assert.equal(order.join(''), 'abccba');
});

test('loads with different numbers of rounds keep their own samples', () => {
  const short = [[pair(1, { title: 'Short' })]];
  const long = [[pair(2)], [pair(3)]];
  assert.deepEqual(samplesOf({ rounds: joinRounds([short, long]) }), [short.flat(), long.flat()]);
});
