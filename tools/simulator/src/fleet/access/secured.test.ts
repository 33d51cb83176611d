import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from '../run.ts';
import { secured } from '../seed.ts';

test('a secured seed serves and denies guests while ACLs change, and is deterministic', async () => {
  const options = { seed: 1, fixed: { ...secured, faultsMs: 10_000 } };
  const { failure, counts, traceHash } = await runFleet(options);
  assert.equal(failure, undefined, JSON.stringify(failure));
  const checked = ['write', 'read', 'assignment', 'group', 'transaction'].map((name) => `accesses checked: ${name}`);
  for (const name of [...checked, 'guests denied', 'ACLs created', 'ACLs deleted', 'tokens logged out']) {
    assert.ok(counts.get(name) > 0, `the seed has not shown "${name}"`);
  }
  assert.equal((await runFleet(options)).traceHash, traceHash);
});
