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
  /** Returns the piece if it has been loaded. */
  const read = (key, demand = {}) => {
    const [piece] = cache.piecesOf(String(key));
    if (piece !== undefined) return piece.frames === undefined ? cache.whenEnded(piece.key) : piece;
    const plan = { key: String(key), partition: String(key), startOffset: 0, endOffset: 10, bytes: size };
    return cache.load(plan, { owner: {}, ...demand }, () => {
      loads.push({ ...Promise.withResolvers(), bytes: new Uint8Array(size) });
      return loads.at(-1).promise;
    });
  };
  /** Returns the number of requests so far. */
  const readMany = (count, demand = {}) => {
    for (let key = 0; key < count; key++) void read(key, demand);
    return loads.length;
  };
  const respond = () => {
    for (const { resolve, bytes } of loads) resolve({ frames: bytes, endOffset: 10, aborted: [] });
    return nextTurn();
  };
  const piecesInMemory = () => loads.filter(({ bytes }) => bytes.length > 0).length;
  return { time, stopping, cache, loads, read, readMany, respond, piecesInMemory };
}

test('readers share a request, and those beyond 16 requests are woken when one ends', async () => {
  const { read, readMany, respond } = setUp(100);
  assert.equal(read(0), read(0));
  assert.equal(readMany(100), 16);
  await Promise.all([read(99), respond()]);
  assert.equal(readMany(100), 32);
});

test('a call gets a third of the memory, reading ahead half, and optional reads three quarters', async () => {
  const { time, readMany, respond } = setUp(24);
  const owner = {};
  assert.equal(readMany(100, { owner }), 8);
  await respond();
  assert.equal(readMany(100, { urgency: 'ahead' }), 8, 'a reader is waiting');
  time.moveTo(250);
  assert.equal(readMany(100, { urgency: 'ahead' }), 12);
  assert.equal(readMany(100, { urgency: 'optional' }), 18);
  time.moveTo(1_000);
  assert.equal(readMany(100, { owner }), 19, 'a call that has its share still advances');
});

test('pieces that were abandoned stop counting against the others', async () => {
  const { time, cache, readMany, respond } = setUp(16);
  readMany(12);
  await respond();
  assert.equal(cache.fairBytes(), size / 2);
  time.moveTo(15_000);
  assert.equal(cache.fairBytes(), Number.POSITIVE_INFINITY);
  assert.equal(readMany(100, { urgency: 'ahead' }), 20);
});

test('a full cache evicts served pieces at once, and unread ones after a second', async () => {
  const { time, cache, loads, read, readMany, respond, piecesInMemory } = setUp(2);
  readMany(3);
  await respond();
  assert.equal(readMany(3), 2);
  cache.onRead(read(1), 0, 10);
  assert.equal(readMany(4), 3);
  time.moveTo(1_000);
  void read(3);
  assert.deepEqual([loads.length, piecesInMemory()], [4, 2]);
});

test('an idle cache frees every piece, but not while a response uses it', async () => {
  const { time, read, readMany, respond, piecesInMemory } = setUp(4);
  for (const count of [1, 3]) {
    readMany(count);
    await respond();
    time.moveTo(1_000);
  }
  const { frames } = read(0);
  frames.retain();
  for (const nowMs of [15_000, 305_000]) time.moveTo(nowMs);
  assert.deepEqual([piecesInMemory(), frames.bytes.length, time.timerCount], [1, size, 0]);
  frames.release();
  assert.equal(piecesInMemory(), 0);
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
