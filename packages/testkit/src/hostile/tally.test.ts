import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { paced } from './tally.ts';

/** All acts but the first few are due within one pause of the loop, as they are for a process that has stood still. */
const pace = { perSecond: 100_000, seconds: 0.001, underWayMax: 1 };

test('acts that are done at once are all made up for, however late', async () => {
  const done: number[] = [];
  await paced(pace, (index) => void done.push(index));
  assert.deepEqual(
    done,
    Array.from({ length: 100 }, (_, index) => index),
  );
});

test('acts that take time are left out beyond the bound, and waited for in the end', async () => {
  let [underWay, most] = [0, 0];
  await paced(pace, async () => {
    most = Math.max(most, ++underWay);
    await setImmediate();
    underWay--;
  });
  assert.deepEqual({ underWay, most }, { underWay: 0, most: 1 });
});
