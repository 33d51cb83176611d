import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { PendingWrites } from './pending-writes.ts';

function setUp(isIdempotent, timeoutMs = 30_000) {
  const recovery = Promise.withResolvers();
  const pending = new PendingWrites(() => recovery.promise);
  let requestNumber = 0;
  const write = (key) => {
    const { promise, resolve } = Promise.withResolvers();
    const result = pending.track(
      { key, requestNumber: requestNumber++, isIdempotent, startedAtMs: 0, timeoutMs },
      promise,
    );
    return { result, acknowledge: async (outcome = 7) => resolve(outcome) };
  };
  return { pending, write, recover: async () => recovery.resolve() };
}

test('a batch that a retry would duplicate fails early only if an acknowledgment waits for it', async () => {
  const { pending, write } = setUp(false);
  await write('fast').acknowledge();
  const [first, other, second] = [write('slow'), write('fast'), write('slow')];
  assert.deepEqual(pending.expire(20_000), []);
  await other.acknowledge();
  assert.deepEqual([pending.expire(4_999), pending.expire(5_000)], [[], ['slow']]);
  assert.deepEqual(
    [(await first.result).code, await other.result, (await second.result).code],
    ['TIMEOUT', 7, 'TIMEOUT'],
  );
  await first.acknowledge();
  assert.throws(() => pending.assertNotStalled('slow'), { code: 'NOT_AVAILABLE' });
  await second.acknowledge();
  pending.assertNotStalled('slow');
});

test("an idempotent batch fails within half of its client's timeout, if the connection has other partitions", async () => {
  const { pending, write } = setUp(true, 4_000);
  write('slow');
  assert.deepEqual(pending.expire(3_000), []);
  await write('fast').acknowledge();
  assert.deepEqual([pending.expire(1_999), pending.expire(2_000)], [[], ['slow']]);
});

test('a partition whose overdue write has failed refuses retries until its leader responds', async () => {
  const { pending, write, recover } = setUp(false);
  const slow = write('slow');
  await write('fast').acknowledge();
  pending.expire(5_000);
  await slow.acknowledge(new DomainError('TIMEOUT', 'the connection was lost'));
  assert.throws(() => pending.assertNotStalled('slow'), { code: 'NOT_AVAILABLE' });
  await recover();
  pending.assertNotStalled('slow');
});
