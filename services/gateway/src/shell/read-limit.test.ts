import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { HandClock } from '@fleetmq/shared/testing';
import { ReadLimit } from './read-limit.ts';

const mib = 2 ** 20;

function burst() {
  const time = new HandClock();
  const limit = new ReadLimit(16 * mib, time);
  const reading = [];
  const { signal } = new AbortController();
  for (let count = 0; count < 300; count++)
    void limit.run({ connection: {}, signal }, () => new Promise((resolve) => reading.push(resolve)));
  return { reading, pass: (ms) => settle(time.moveTo(time.clock.monotonicMs() + ms)) };
}

test('few reads of a burst run at once, and fewer once their responses prove to be large', async () => {
  const { reading, pass } = burst();
  assert.equal(reading.length, 32);
  for (const resolve of reading.splice(0)) resolve(new Uint8Array(2 * mib));
  for (let round = 0; round < 100; round++) await pass(10);
  assert.equal(reading.length, 6);
});

test('small reads that hang delay the others only briefly', async () => {
  const { reading, pass } = burst();
  await pass(240);
  assert.equal(reading.length, 32);
  await pass(20);
  assert.equal(reading.length, 64);
});
