import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@fleetmq/shared';
import { testSeed } from '@fleetmq/shared/testing/seed';
import { estimateOf, median, quantile, rangeConfidence, samplesMin } from './statistics.ts';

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
  const ranksOf = (length) => {
    const { low, high } = estimateOf(Array.from({ length }, (_, index) => length - index));
    return [low, high];
  };
  assert.deepEqual(ranksOf(1), [1, 1]);
  assert.deepEqual(ranksOf(5), [1, 5]);
  assert.deepEqual(ranksOf(6), [1, 6]);
  assert.deepEqual(ranksOf(10), [2, 9]);
  assert.deepEqual(ranksOf(30), [9, 22]);
  assert.deepEqual(ranksOf(100), [39, 62]);
  assert.deepEqual(ranksOf(2_000), [952, 1_049]);
});

for (const length of [3, samplesMin - 1, samplesMin]) {
  test(`the range of ${length} skewed samples contains the true median as often as the pages say`, () => {
    const random = seededRandom(testSeed);
    const trials = 20_000;
    let covered = 0;
    for (let trial = 0; trial < trials; trial++) {
      const { low, high } = estimateOf(Array.from({ length }, () => -Math.log(1 - random.next())));
      if (low <= Math.LN2 && Math.LN2 <= high) covered++;
    }
    assert.ok(Math.abs(covered / trials - rangeConfidence(length)) < 0.012, `${covered} of ${trials}`);
    assert.equal(covered / trials >= 0.95, length >= samplesMin);
  });
}
