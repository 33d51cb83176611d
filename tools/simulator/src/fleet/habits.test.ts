/** This test has its own file because the other fleet tests are already slow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from './run.ts';

test('static members are replaced, rejoin, discover a new topic and resume from reset offsets', async () => {
  const habits = { hasStaticMembers: true, subscribesByPattern: true, resetsOffsets: true };
  const fixed = { ...habits, faultsMs: 40_000, groupMembers: 3, transforms: false, transactionalIds: 0 };
  let missing = ['members replaced', 'static members that came back in time', 'offset resets: GROUP_NOT_EMPTY'];
  // What one seed shows changes with the services' timing.
  for (let seed = 1; seed <= 12 && missing.length > 0; seed++) {
    const { failure, counts } = await runFleet({ seed, fixed });
    assert.equal(failure, undefined, JSON.stringify(failure));
    missing = missing.filter((name) => counts.get(name) === 0);
  }
  assert.deepEqual(missing, []);
});
