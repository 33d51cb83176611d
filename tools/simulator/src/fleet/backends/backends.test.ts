import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from '../run.ts';
import { backends } from './seed.ts';

test('a backends seed handles messages, and is deterministic', async () => {
  const options = { seed: 2, fixed: { ...backends(2), faultsMs: 10_000 } };
  const { failure, counts, traceHash } = await runFleet(options);
  assert.equal(failure, undefined, JSON.stringify(failure));
  assert.ok(counts.get('messages: handled') > 0);
  assert.equal((await runFleet(options)).traceHash, traceHash);
});
