import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from '../run.ts';
import { queues } from './seed.ts';

test('a queues seed retries, cancels, schedules, evicts and trims jobs, and is deterministic', async (t) => {
  const features = { cancelRate: 0.1, rateLimit: { max: 5, perMs: 200 }, keepsResults: true, hasSchedules: true };
  const queue = { ...queues(1).queue, ...features, failureRate: 0.25, parksJobs: false, hasJobOptions: false };
  const options = { seed: 1, fixed: { ...queues(1), queue, clockDrift: 0, faultsMs: 18_000 } };
  const { failure, counts, traceHash } = await runFleet(options);
  assert.equal(failure, undefined, JSON.stringify(failure));
  const outcomes = ['failed', 'postponed', 'cancelled', 'listed as dead', 'aborted', 'duplicates dropped', 'evicted'];
  for (const name of [...outcomes, 'scheduled', 'leased under a rate limit', 'results awaited', 'logs trimmed']) {
    assert.ok(counts.get(`jobs: ${name}`) > 0, `the seed has not shown "jobs: ${name}"`);
  }
  // Seeds are found on threads without stack traces, and replayed on one with them.
  const { stackTraceLimit } = Error;
  t.after(() => Object.assign(Error, { stackTraceLimit }));
  Error.stackTraceLimit = 0;
  assert.equal((await runFleet(options)).traceHash, traceHash);
});
