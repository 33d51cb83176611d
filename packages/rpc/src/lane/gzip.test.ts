import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { isDomainError } from '@fleetmq/shared';
import { GzipMessages, inflateMessage } from './gzip.ts';
import { failsWith, textOf } from './testing/lane.ts';

const zeros = Buffer.alloc(1024 * 1024);

test("a bomb costs no more memory than the limit and one of zlib's chunks", async () => {
  // Each member has 1 MiB of zeros. A buffer with all of them could be collected during the call, and hide what it takes.
  const bomb = Buffer.concat(Array(256).fill(gzipSync(zeros)));
  const before = process.memoryUsage().arrayBuffers;
  await assert.rejects(inflateMessage(bomb, 4 * 1024 * 1024), failsWith('REQUEST_TOO_LARGE'));
  const taken = process.memoryUsage().arrayBuffers - before;
  assert.ok(taken < 6 * 1024 * 1024, `${taken} bytes`);
});

test('messages wait their turn, and too many are refused', async () => {
  const message = gzipSync('hello');
  const outcomes = await Promise.allSettled(Array.from({ length: 1_030 }, () => inflateMessage(message, 100)));
  const refused = outcomes.filter((outcome) => outcome.status === 'rejected');
  assert.equal(refused.length, 4);
  for (const { reason } of refused) assert.ok(isDomainError(reason) && reason.code === 'LIMIT_EXCEEDED');
  assert.equal(textOf(await inflateMessage(message, 100)), 'hello');
});

test('who leaves a stream of messages need not wait for the next one', async () => {
  const asked = Promise.withResolvers<IteratorResult<Uint8Array>>();
  const source: AsyncIterableIterator<Uint8Array> = {
    next: () => asked.promise,
    return: async () => {
      asked.resolve({ done: true, value: undefined });
      return { done: true, value: undefined };
    },
    [Symbol.asyncIterator]: () => source,
  };
  const messages = new GzipMessages(100).openAll(source);
  const next = messages.next();
  assert.equal((await messages.return?.())?.done, true);
  assert.equal((await next).done, true);
});
