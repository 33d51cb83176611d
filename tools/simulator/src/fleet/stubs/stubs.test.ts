import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from '../run.ts';
import { stubs } from './seed.ts';

test('a stubs seed transforms records, and is deterministic', async () => {
  const options = { seed: 1, fixed: stubs(1) };
  const { failure, counts, traceHash } = await runFleet(options);
  assert.equal(failure, undefined, JSON.stringify(failure));
  assert.ok(counts.get('stubs: records transformed') > 0);
  assert.ok(counts.get('stubs: commits with an old epoch') > 0);
  assert.equal((await runFleet(options)).traceHash, traceHash);
});
