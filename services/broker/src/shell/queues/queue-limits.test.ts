import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultQueueLimits } from '@fleetmq/coordinator';
import { queueLimitsWithin } from './queue-limits.ts';

test('a queue holds fewer delayed and dead jobs only where the default does not fit', () => {
  const limits = [128, 256, 512].map((mib) => queueLimitsWithin(mib * 2 ** 20).parkedMax);
  assert.deepEqual(limits, [50_000, 100_000, 500_000]);
  for (const bytes of [832 * 2 ** 20, undefined]) assert.deepEqual(queueLimitsWithin(bytes), defaultQueueLimits);
});
