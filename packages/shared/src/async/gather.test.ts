import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gather } from './gather.ts';

/** Gathers numbers into groups that add up to 10. `linger` fires the pending timer. */
function gathered(source, signal = new AbortController().signal) {
  const armed = Promise.withResolvers();
  const timers = {
    after(_, callback) {
      armed.resolve(callback);
      return { cancel: () => undefined };
    },
  };
  const groups = gather(source, { sizeOf: (n) => n, isFull: (size) => size >= 10, lingerMs: 1, timers, signal });
  return { groups, linger: async () => (await armed.promise)() };
}

async function* then(items, ending) {
  yield* items;
  await ending();
}

test('a group ends when it is full or the source ends', async () => {
  const { groups } = gathered(then([4, 6, 12, 1, 2], () => undefined));
  assert.deepEqual(await Array.fromAsync(groups), [[4, 6], [12], [1, 2]]);
});

test('the items before a failure come first', async () => {
  const { groups } = gathered(then([1, 2], () => Promise.reject(new Error('broken'))));
  assert.deepEqual((await groups.next()).value, [1, 2]);
  await assert.rejects(groups.next(), /broken/);
});

test('a silent source delays neither a group nor an abort', async () => {
  const stop = new AbortController();
  const { groups, linger } = gathered(
    then([1], () => new Promise(() => undefined)),
    stop.signal,
  );
  const [first] = await Promise.all([groups.next(), linger()]);
  assert.deepEqual(first.value, [1]);
  const waiting = groups.next();
  stop.abort(new Error('stopped'));
  await assert.rejects(waiting, /stopped/);
});
