import assert from 'node:assert/strict';
import { test } from 'node:test';
import { healthOfConditions } from './health.ts';

test('the summary follows the severities of the conditions, and is good only without any', () => {
  const error = { severity: 'error', unhealthy: true };
  const [degraded, advice] = [true, false].map((unhealthy) => ({ severity: 'warning', unhealthy }));
  assert.deepEqual(
    [[error, degraded, advice], [degraded], [advice]].map((each) => Object.values(healthOfConditions(each))),
    [
      ['danger', 'The cluster needs attention: it has 1 error and 2 warnings.'],
      ['warning', 'The cluster needs attention: it has 1 warning.'],
      ['warning', 'The cluster is healthy, with 1 warning.'],
    ],
  );
  assert.deepEqual(
    [[], undefined].map((each) => healthOfConditions(each).tone),
    ['good', 'danger'],
  );
});

test('a user who may not describe the cluster is not told that it is healthy', () => {
  const { sentence } = healthOfConditions([{ severity: 'warning', unhealthy: false }], false);
  assert.equal(sentence, 'The resources that you may see have 1 warning.');
});
