import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kafkaMutants } from '../../mutants/kafka.ts';
import { catchFleetMutant } from '../catch-mutant.ts';
import { runFleet } from '../run.ts';
import { kafka } from '../seed.ts';

test('a kafka seed transforms its inputs in a classic group, and is deterministic', async () => {
  const options = { seed: 1, fixed: { ...kafka, faultsMs: 10_000 } };
  const { failure, counts, traceHash } = await runFleet(options);
  assert.equal(failure, undefined, JSON.stringify(failure));
  for (const name of [
    'kafka: assignments',
    'kafka: connections broken',
    'offsets committed',
    'inputs with an output',
  ]) {
    assert.ok(counts.get(name) > 0, `the seed has not shown "${name}"`);
  }
  assert.equal((await runFleet(options)).traceHash, traceHash);
});

test('a producer retries when a gateway with outdated metadata sends its batch to a deposed leader', async () => {
  const { apply: _, ...unpatched } = kafkaMutants.find(({ name }) => name === 'deposed-leader-refuses-sequence');
  const result = await catchFleetMutant(unpatched, { from: unpatched.seed, seedsMax: 1, hasTime: () => true });
  assert.deepEqual(result, { caught: undefined, otherFailures: [], seedsRun: 1 });
});
