import assert from 'node:assert/strict';
import { test } from 'node:test';
import { obstaclesIn, publishedResults, resultsDirectory, scratchResults } from './destination.ts';

const directoryOf = (run) => resultsDirectory({ suite: 'all', minRounds: 5, scale: 1, isModified: false, ...run });

test('without --publish, only a full-size run of all suites is published', () => {
  assert.equal(directoryOf({}), publishedResults);
  for (const run of [{ runs: 4 }, { scale: 0.5 }, { suite: 'peers' }]) assert.equal(directoryOf(run), scratchResults);
  assert.equal(directoryOf({ isModified: true, out: 'elsewhere' }), 'elsewhere');
});

test('--publish publishes one suite, under the same conditions', () => {
  const steady = { suite: 'steady', publish: true, minRounds: 3 };
  assert.equal(directoryOf(steady), publishedResults);
  assert.equal(directoryOf({ ...steady, runs: 3 }), publishedResults);
  for (const run of [{ runs: 2 }, { scale: 0.5 }])
    assert.throws(() => directoryOf({ ...steady, ...run }), /pass --runs 3 or more, at --scale 1/);
  assert.throws(() => directoryOf({ ...steady, isModified: true }), /commit your changes/);
  assert.throws(() => directoryOf({ ...steady, out: 'elsewhere' }), /cannot be combined/);
});

test('a request to publish fewer rounds or uncommitted code is refused', () => {
  assert.throws(() => directoryOf({ runs: 4, out: './bench/results/' }), /pass --runs 5 or more/);
  assert.throws(() => directoryOf({ isModified: true }), /commit your changes/);
  assert.throws(() => directoryOf({ runs: Number('many') }), /positive integer/);
});

test("a suite's results cannot be published if they are incomplete, or mix commits or machines", () => {
  const first = { commit: 'a', machine: 'small', node: 'v24', scale: 1, rounds: new Array(5) };
  const obstaclesWith = (second) => obstaclesIn(new Map(Object.entries({ first, second })), 5).join();
  assert.equal(obstaclesWith(first), '');
  assert.match(obstaclesWith(undefined), /second has no results/);
  assert.match(obstaclesWith({ ...first, commit: 'b' }), /commit: a and b/);
  assert.match(obstaclesWith({ ...first, machine: 'large' }), /machine: small and large/);
  assert.match(obstaclesWith({ ...first, rounds: new Array(4) }), /fewer than 5/);
  assert.match(obstaclesWith({ ...first, isModified: true }), /uncommitted/);
});
