import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Feed } from './feed.ts';

test('a demoted follower has priority without being in sync', () => {
  const replica = { state: { leader: { isr: { maximal: [1, 2] } } } };
  const stateOf = (place) => {
    const { isInSync, hasPriority } = new Feed(replica, { endOffset: 0, ...place }, { windowMessages: 1 });
    return [isInSync, hasPriority];
  };
  assert.deepEqual(stateOf({ followerId: 2 }), [true, true]);
  assert.deepEqual(stateOf({ followerId: 3 }), [false, false]);
  assert.deepEqual(stateOf({ followerId: 3, isDemoted: () => true }), [false, true]);
});
