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

test('a connection whose last response was small passes a crowd of large reads', async () => {
  const time = new HandClock();
  const limit = new ReadLimit(16 * mib, time);
  const { signal } = new AbortController();
  const [chat, downloads] = [{}, {}];
  await limit.run({ connection: chat, signal }, async () => new Uint8Array(200));
  await limit.run({ connection: downloads, signal }, async () => new Uint8Array(mib));
  const [started, finishes] = [[], []];
  const read = (name, connection = {}) =>
    void limit.run({ connection, signal }, () => {
      started.push(name);
      return new Promise((resolve) => finishes.push(resolve));
    });
  for (let count = 0; count < 150; count++) read('crowd');
  read('downloads', downloads);
  read('chat', chat);
  for (let count = 0; count < 150; count++) read('crowd');
  started.length = 0;
  finishes[0](new Uint8Array(mib));
  await settle();
  await settle(time.moveTo(0));
  assert.deepEqual(started, ['chat']);
});
