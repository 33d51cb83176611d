import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatOrigins } from './origins.ts';

const report = (commit, rounds = 6) => ({
  commit,
  at: '2027-01-03T10:00:00Z',
  machine: 'two cores',
  node: 'v26.0.0',
  syncMs: 0.21,
  rounds: Array(rounds).fill([{ title: 'Writes' }]),
});
const originsOf = (cases) => formatOrigins(new Map(Object.entries(cases))).split('\n');

test('cases are named only if they come from different commits', () => {
  assert.deepEqual(originsOf({ a: report('c1'), b: report('c1') }), [
    'Measured at commit `c1` on 2027-01-03, with Node v26.0.0 (two cores). A synced write of 1 KiB took 0.21 ms.',
  ]);
  assert.deepEqual(originsOf({ a: report('c1'), b: report('c2'), c: report('c1') }), [
    'The cases `a` and `c` were measured at commit `c1` on 2027-01-03, with Node v26.0.0 (two cores). A synced write of 1 KiB took 0.21 ms.',
    'The case `b` was measured at commit `c2` on 2027-01-03, with Node v26.0.0 (two cores). A synced write of 1 KiB took 0.21 ms.',
  ]);
});

test('too few rounds for a 95% interval are disclosed', () => {
  assert.match(originsOf({ a: report('c1'), b: report('c1', 5) }).at(-1), /only 5 rounds.* 94% instead of 95%/);
});
