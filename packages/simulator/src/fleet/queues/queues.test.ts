import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from '../run.ts';
import { queues } from './seed.ts';

test('a queues seed retries, drops and trims jobs, and is deterministic', async () => {
  const options = { seed: 1, fixed: { ...queues(1), faultsMs: 15_000 } };
  const { failure, counts, traceHash } = await runFleet(options);
  assert.equal(failure, undefined, JSON.stringify(failure));
  for (const name of ['failed', 'listed as dead', 'aborted', 'duplicates dropped', 'logs trimmed']) {
    assert.ok(counts.get(`jobs: ${name}`) > 0, `the seed has not shown "jobs: ${name}"`);
  }
  assert.equal((await runFleet(options)).traceHash, traceHash);
});
