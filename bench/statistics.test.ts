import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@fleetmq/shared';
import { testSeed } from '@fleetmq/shared/testing/seed';
import { median, medianInterval, quantile } from './statistics.ts';

test('the median is the middle value, or the mean of the two middle values', () => {
  assert.equal(median([3, 1, 2]), 2);
  assert.equal(median([1, 2]), 1.5);
  assert.equal(median([100, 1, 4, 2]), 3);
  assert.equal(median([7]), 7);
  assert.ok(Number.isNaN(median([])));
});

test('values are sorted numerically, and the input is not modified', () => {
  const given = [10, 9, 100];
  assert.equal(median(given), 10);
  assert.deepEqual(given, [10, 9, 100]);
});

test('quantiles of a thousand samples', () => {
  const samples = Array.from({ length: 1000 }, (_, index) => index + 1);
  assert.equal(quantile(samples, 0), 1);
  assert.equal(quantile(samples, 0.5), 501);
  assert.equal(quantile(samples, 0.99), 991);
  assert.equal(quantile(samples, 0.999), 1000);
  assert.equal(quantile(samples, 1), 1000);
});

test('the interval of a median has the ranks of the sign test', () => {
  const ranksOf = (length) => medianInterval(Array.from({ length }, (_, index) => length - index));
  for (const length of [0, 1, 5]) assert.equal(ranksOf(length), undefined);
  assert.deepEqual(ranksOf(6), [1, 6]);
  assert.deepEqual(ranksOf(12), [3, 10]);
  assert.deepEqual(ranksOf(30), [10, 21]);
  assert.deepEqual(ranksOf(100), [40, 61]);
  assert.deepEqual(ranksOf(2_000), [956, 1_045]);
});

for (const [name, inverseCdf] of Object.entries({
  uniform: (share) => share,
  skewed: (share) => -Math.log(1 - share),
  'heavy-tailed': (share) => Math.tan(Math.PI * (share - 0.5)),
})) {
  test(`the interval of 30 ${name} samples contains the true median in about 95.7% of trials`, () => {
    const [random, truth, trials] = [seededRandom(testSeed), inverseCdf(0.5), 10_000];
    let covered = 0;
    for (let trial = 0; trial < trials; trial++) {
      const [low, high] = medianInterval(Array.from({ length: 30 }, () => inverseCdf(random.next())));
      if (low <= truth && truth <= high) covered++;
    }
    // The neighboring ranks cover 90.1% and 98.4%.
    assert.ok(Math.abs(covered / trials - 0.957) < 0.01, `${covered} of ${trials}`);
  });
}
