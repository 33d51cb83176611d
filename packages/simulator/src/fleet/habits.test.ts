/** This test has its own file because the other fleet tests are already slow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from './run.ts';

test('static members are replaced, rejoin, discover a new topic and resume from reset offsets', async () => {
  const habits = { hasStaticMembers: true, subscribesByPattern: true, resetsOffsets: true };
  const fixed = { ...habits, faultsMs: 40_000, groupMembers: 3, transforms: false, transactionalIds: 0 };
  const { failure, counts } = await runFleet({ seed: 4, fixed });
  assert.equal(failure, undefined, JSON.stringify(failure));
  for (const name of ['members replaced', 'static members that came back in time', 'offset resets: GROUP_NOT_EMPTY']) {
    assert.ok(counts.get(name) > 0, `the seed has not shown "${name}"`);
  }
});
