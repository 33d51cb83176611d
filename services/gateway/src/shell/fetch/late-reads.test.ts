import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LateReads } from './late-reads.ts';

/** Returns after a read of "a" and "b" has become late. */
async function setUp() {
  let fire = () => {};
  const after = (_, callback) => {
    fire = callback;
    return { cancel() {} };
  };
  const reads = new LateReads({ after });
  const slow = Promise.withResolvers();
  const read = (keys, send = async () => keys.map((key) => `fresh ${key}`)) => reads.read(1, keys, send, () => {});
  const first = read(['a', 'b'], () => slow.promise);
  fire();
  assert.deepEqual([await first, await read(['a', 'b'])], [[], []]);
  return { reads, read, slow };
}

test('a late result is returned once, and only for the same key', async () => {
  const { read, slow } = await setUp();
  await slow.resolve(['late a', 'late b']);
  assert.deepEqual(await read(['b', 'c']), ['late b', undefined]);
  assert.deepEqual(await read(['a']), ['fresh a']);
});

test('a late failure reaches the next fetch', async () => {
  const { read, slow } = await setUp();
  await slow.reject(new Error('timed out'));
  await assert.rejects(read(['a']), /timed out/);
});

test('results that no fetch takes are dropped', async () => {
  const { reads, read, slow } = await setUp();
  await slow.resolve(['late a', 'late b']);
  for (let second = 0; second <= 10; second++) reads.expire();
  assert.deepEqual(await read(['a']), ['fresh a']);
});
