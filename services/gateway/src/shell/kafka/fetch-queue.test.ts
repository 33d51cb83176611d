import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { HandClock } from '@fleetmq/shared/testing';
import { FetchQueue } from './fetch-queue.ts';

test('eight fetches run at a time, and one that ends or hangs makes room for the next', async () => {
  const clock = new HandClock();
  const queue = new FetchQueue(clock.timers);
  const started = [];
  const fetch = () => new Promise((resolve, reject) => started.push({ resolve, reject }));
  const results = Promise.allSettled(Array.from({ length: 20 }, () => queue.run(fetch)));
  const countAfter = async (action) => {
    action();
    await settle();
    return started.length;
  };

  assert.equal(await countAfter(() => undefined), 8);
  assert.equal(await countAfter(() => started[0].resolve(0)), 9);
  assert.equal(await countAfter(() => started[1].reject('failed')), 10);
  assert.equal(await countAfter(() => clock.moveTo(250)), 18);
  // A fetch that has given up its permit does not release it again.
  assert.equal(await countAfter(() => started[2].resolve(2)), 18);
  assert.equal(await countAfter(() => clock.moveTo(500)), 20);

  for (const [index, { resolve }] of started.entries()) resolve(index);
  assert.deepEqual(
    (await results).map(({ value, reason }) => value ?? reason),
    started.map((_, index) => (index === 1 ? 'failed' : index)),
  );
  await settle();
  assert.equal(clock.timerCount, 0);
});
