import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { DomainError } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { ReadCache } from './read-cache.ts';

const size = 64 * 1024;

/** `loads` has the requests that reached the store, and `respond` completes them all. */
function setUp(capacity: number) {
  const time = new HandClock();
  const stopping = new AbortController();
  const cache = new ReadCache({ ...time, bytesMax: capacity * size, signal: stopping.signal });
  const loads = [];
  const read = (key, demand = {}) =>
    cache.part(String(key), size, { owner: {}, window: 0, ...demand }, () => {
      loads.push({ ...Promise.withResolvers(), bytes: new Uint8Array(size) });
      return loads.at(-1).promise;
    });
  /** Returns the number of requests so far. */
  const readMany = (count, demand = {}) => {
    for (let key = 0; key < count; key++) void read(key, demand);
    return loads.length;
  };
  const respond = () => {
    for (const { resolve, bytes } of loads) resolve(bytes);
    return nextTurn();
  };
  const partsInMemory = () => loads.filter(({ bytes }) => bytes.length > 0).length;
  return { time, stopping, cache, loads, read, readMany, respond, partsInMemory };
}

test('readers share a request, and those beyond 16 requests are woken when one ends', async () => {
  const { read, readMany, respond } = setUp(100);
  assert.equal(read(0), read(0));
  assert.equal(readMany(100), 16);
  await Promise.all([read(99), respond()]);
  assert.equal(readMany(100), 32);
});

test('one call gets 16 unread parts, and reading ahead gets half of the memory', async () => {
  const { readMany, respond } = setUp(40);
  const owner = {};
  readMany(100, { owner });
  await respond();
  assert.equal(readMany(100, { owner, window: 2 }), 16);
  assert.equal(readMany(100, { window: 2 }), 20);
});

test('a full cache evicts finished parts at once, and unread ones after a second', async () => {
  const { time, cache, loads, read, readMany, respond, partsInMemory } = setUp(2);
  readMany(3);
  await respond();
  assert.equal(readMany(3), 2);
  cache.finish('1');
  assert.equal(readMany(4), 3);
  time.moveTo(1_000);
  void read(3);
  assert.deepEqual([loads.length, partsInMemory()], [4, 2]);
});

test('an idle cache frees every part, but not while a response uses it', async () => {
  const { time, read, readMany, respond, partsInMemory } = setUp(4);
  for (const count of [1, 3]) {
    readMany(count);
    await respond();
    time.moveTo(1_000);
  }
  const { frames } = read(0);
  frames.retain();
  for (const nowMs of [15_000, 30_000]) time.moveTo(nowMs);
  assert.deepEqual([partsInMemory(), frames.bytes.length, time.timerCount], [1, size, 0]);
  frames.release();
  assert.equal(partsInMemory(), 0);
});

test('an overdue request fails its readers, but its result serves their retries', async () => {
  const { time, stopping, read, respond } = setUp(4);
  const loading = read(0);
  time.moveTo(5_000);
  await loading;
  assert.throws(() => read(0), { code: 'NOT_AVAILABLE' });
  await respond();
  assert.equal(read(0).frames.bytes.length, size);
  stopping.abort();
  assert.equal(time.timerCount, 0);
});

test('a failed request returns its memory, and is repeated only after a second', async () => {
  const { time, loads, read, readMany } = setUp(1);
  const loading = read(0);
  loads[0].reject(new DomainError('BACKUP_STORE_FAILED', 'down'));
  await loading;
  assert.throws(() => read(0), { code: 'BACKUP_STORE_FAILED' });
  time.moveTo(1_000);
  assert.equal(readMany(1), 2);
});
