import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyExcuses } from './release-tests.ts';

const excuse = { file: 'a.test.ts', name: 'level', error: /19 !== 18/, reason: 'a level was added' };
const failure = { name: 'level', error: 'AssertionError: 19 !== 18' };

const cases = [
  ['covers its failure', { failures: [failure] }, { failed: 0, excused: 1 }],
  ['covers no other test', { failures: [failure, { ...failure, name: 'send' }] }, { failed: 1, excused: 1 }],
  ['covers no other file', { file: 'b.test.ts', failures: [failure] }, { failed: 1, excused: 0 }],
  [
    'covers no other error, and is then stale',
    { failures: [{ ...failure, error: 'TIMEOUT' }] },
    { failed: 2, excused: 0 },
  ],
  ['is stale if its test passes', { skips: [{ name: 'send' }] }, { failed: 1, excused: 0 }],
  ['is not stale if its test was skipped', { skips: [{ name: 'level' }] }, { failed: 0, excused: 0 }],
  ['is not stale if its whole file was skipped', { passed: 0, skips: [{ name: 'suite' }] }, { failed: 0, excused: 0 }],
];

for (const [name, { failures = [], ...rest }, expected] of cases) {
  test(`an excuse ${name}`, () => {
    const result = { file: excuse.file, passed: 1, skips: [], failures, failed: failures.length, ...rest };
    const { failed, excused } = applyExcuses(result, [excuse]);
    assert.deepEqual({ failed, excused: excused.length }, expected);
  });
}
