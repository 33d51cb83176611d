import assert from 'node:assert/strict';
import { test } from 'node:test';
import { obstaclesIn, publishedResults, resultsDirectory, scratchResults } from './destination.ts';

const directoryOf = (run) => resultsDirectory({ suite: 'all', runs: 6, scale: 1, isModified: false, ...run });

test('without --publish, only a full-size run of all suites is published', () => {
  assert.equal(directoryOf({}), publishedResults);
  for (const run of [{ runs: 5 }, { scale: 0.5 }, { suite: 'peers' }]) assert.equal(directoryOf(run), scratchResults);
  assert.equal(directoryOf({ isModified: true, out: 'elsewhere' }), 'elsewhere');
});

test('--publish publishes one suite, under the same conditions', () => {
  const steady = { suite: 'steady', publish: true };
  assert.equal(directoryOf(steady), publishedResults);
  assert.equal(directoryOf({ ...steady, runs: 8 }), publishedResults);
  for (const run of [{ runs: 2 }, { scale: 0.5 }])
    assert.throws(() => directoryOf({ ...steady, ...run }), /pass --runs 6 or more, at --scale 1/);
  assert.throws(() => directoryOf({ ...steady, isModified: true }), /commit your changes/);
  assert.throws(() => directoryOf({ ...steady, out: 'elsewhere' }), /cannot be combined/);
});

test('a request to publish fewer rounds or uncommitted code is refused', () => {
  assert.throws(() => directoryOf({ runs: 4, out: './bench/results/' }), /pass --runs 6 or more/);
  assert.throws(() => directoryOf({ isModified: true }), /commit your changes/);
  assert.throws(() => directoryOf({ runs: Number('many') }), /positive integer/);
});

test('results cannot be published if they are missing, scaled down or from uncommitted code', () => {
  const first = { commit: 'a', scale: 1, rounds: [] };
  const obstaclesWith = (second) => obstaclesIn(new Map(Object.entries({ first, second }))).join();
  assert.equal(obstaclesWith({ ...first, commit: 'b' }), '');
  assert.match(obstaclesWith(undefined), /second has no results/);
  assert.match(obstaclesWith({ ...first, scale: 0.5 }), /full size/);
  assert.match(obstaclesWith({ ...first, isModified: true }), /uncommitted/);
});
