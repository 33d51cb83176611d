import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from '../run.ts';
import { queues } from './seed.ts';

test('queues seeds retry, cancel, schedule, evict and trim jobs, and are deterministic', async (t) => {
  const features = { cancelRate: 0.1, rateLimit: { max: 5, perMs: 200 }, keepsResults: true, hasSchedules: true };
  const queue = {
    ...queues(1).queue,
    ...features,
    siblings: 0,
    failureRate: 0.25,
    parksJobs: false,
    hasJobOptions: false,
  };
  const fixed = { ...queues(1), queue, clockDrift: 0, faultsMs: 18_000 };
  const outcomes = ['failed', 'postponed', 'cancelled', 'listed as dead', 'aborted', 'duplicates dropped', 'evicted'];
  let missing = [...outcomes, 'scheduled', 'leased under a rate limit', 'results awaited', 'logs trimmed'];
  const hashes = [];
  // Any change of timing decides again which rare outcomes a seed shows.
  for (let seed = 1; seed <= 5 && missing.length > 0; seed++) {
    const { failure, counts, traceHash } = await runFleet({ seed, fixed });
    assert.equal(failure, undefined, JSON.stringify(failure));
    missing = missing.filter((name) => counts.get(`jobs: ${name}`) === 0);
    hashes.push(traceHash);
  }
  assert.deepEqual(missing, []);
  // Seeds are found on threads without stack traces, and replayed on one with them.
  const { stackTraceLimit } = Error;
  t.after(() => Object.assign(Error, { stackTraceLimit }));
  Error.stackTraceLimit = 0;
  assert.equal((await runFleet({ seed: 1, fixed })).traceHash, hashes[0]);
});
