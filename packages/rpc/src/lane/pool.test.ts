import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { createRpcPool } from './pool.ts';
import { bytesOf, startLane, textOf, unaryMethod } from './testing/lane.ts';

test('keeps one transport per address, and reopens it after an idle close', async () => {
  await using first = await startLane({ unary: async () => bytesOf('first') });
  await using second = await startLane({ unary: async () => bytesOf('second') });
  await using pool = createRpcPool({ idleMs: 40, checkMs: 10 });
  const call = async (url: string) => textOf(await pool.get(url).rawUnary(unaryMethod, bytesOf('x')));
  assert.deepEqual(
    [await call(first.url), await call(second.url), await call(first.url)],
    ['first', 'second', 'first'],
  );
  assert.equal(pool.get(first.url), pool.get(first.url));
  await waitFor('idle transports are closed', () => pool.size === 0);
  assert.equal(await call(first.url), 'first');
});

test('at the address limit, an idle transport is evicted and a busy one is kept', async () => {
  const release = Promise.withResolvers<void>();
  await using server = await startLane({
    unary: async (request) => {
      await release.promise;
      return request;
    },
  });
  const alias = server.url.replace('127.0.0.1', 'localhost');
  await using pool = createRpcPool({ transportsMax: 1 });
  pool.get('http://127.0.0.1:1');
  const open = pool.get(server.url).rawUnary(unaryMethod, bytesOf('x'));
  assert.throws(
    () => pool.get(alias),
    (error) => isDomainError(error) && error.code === 'LIMIT_EXCEEDED',
  );
  release.resolve();
  await open;
  pool.get(alias);
  assert.equal(pool.size, 1);
});

test('closing the pool cancels open calls and rejects new ones', async () => {
  await using server = await startLane({ unary: () => new Promise(() => undefined) });
  const pool = createRpcPool();
  const open = assert.rejects(pool.get(server.url).rawUnary(unaryMethod, bytesOf('x')), { code: 'CANCELLED' });
  await pool.close();
  await open;
  assert.throws(() => pool.get(server.url), { code: 'CANCELLED' });
});
