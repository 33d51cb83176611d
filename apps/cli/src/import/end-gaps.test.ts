import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { findEndGaps } from './end-gaps.ts';

test('a quota, an error or any sign of a record rules out a gap', async () => {
  const error = new DomainError('NOT_AVAILABLE', 'down');
  const records = Uint8Array.of(1);
  const cases = [
    [-1, {}, 1],
    [6, {}, 0],
    [error, {}, 0],
    [-1, { 5: { records } }, 0],
    [-1, { 8: { records } }, 0],
    [-1, { 5: { isThrottled: true } }, 0],
    [-1, { 8: error }, 0],
  ];
  for (const [indexed, responses, expected] of cases) {
    const kafka = { offsetsAt: async () => [indexed], fetch: async (_, [{ offset }]) => [responses[offset] ?? {}] };
    const read = { source: {}, position: 5, targetOffset: 9, maxTimestampMs: 0 };
    assert.equal((await findEndGaps(kafka, 1, [read])).length, expected);
  }
});
