import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { paced } from './tally.ts';

/** Almost all operations become due during one pause of the loop, as they do after a process stalls. */
const pace = { perSecond: 100_000, seconds: 0.001, underWayMax: 1 };

test('synchronous operations all run, however late', async () => {
  const done: number[] = [];
  await paced(pace, (index) => void done.push(index));
  assert.deepEqual(
    done,
    Array.from({ length: 100 }, (_, index) => index),
  );
});

test('asynchronous operations over the in-flight limit are skipped, and the rest are awaited', async () => {
  let [underWay, most] = [0, 0];
  await paced(pace, async () => {
    most = Math.max(most, ++underWay);
    await setImmediate();
    underWay--;
  });
  assert.deepEqual({ underWay, most }, { underWay: 0, most: 1 });
});
