import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { publishedResults, resultsDirectory } from './destination.ts';

const scratch = join(publishedResults, 'scratch');
const directoryOf = (run) => resultsDirectory({ suite: 'peers', runs: 3, scale: 1, only: [], ...run });

test('only a complete run of at least three rounds is published', () => {
  for (const suite of ['peers', 'moves', 'controllers']) {
    assert.equal(directoryOf({ suite }), publishedResults);
    assert.equal(directoryOf({ suite, runs: 2 }), scratch);
  }
  assert.equal(directoryOf({ scale: 0.5 }), scratch);
  assert.equal(directoryOf({ only: ['kafka'] }), scratch);
  assert.equal(directoryOf({ runs: 1, out: 'elsewhere' }), 'elsewhere');
});

test('a request to publish fewer rounds is refused', () => {
  assert.throws(() => directoryOf({ runs: 2, out: './bench/results/' }), /pass --runs 3 or more/);
  assert.throws(() => directoryOf({ runs: Number('many') }), /positive integer/);
});
