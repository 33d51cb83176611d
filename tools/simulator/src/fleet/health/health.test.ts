import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from '../run.ts';
import { health } from './seed.ts';

test('a health seed reports the loss of two brokers, and is deterministic', async () => {
  const options = { seed: 1, fixed: { ...health(1), fleetFaults: ['power-loss-of-two'], faultsMs: 15_000 } };
  const { failure, counts, traceHash } = await runFleet(options);
  assert.equal(failure, undefined, JSON.stringify(failure));
  assert.ok(counts.get('conditions: BROKER_FENCED') > 0);
  assert.equal((await runFleet(options)).traceHash, traceHash);
});
