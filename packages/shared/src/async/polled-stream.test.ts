import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { endOfStream, PolledStream } from './polled-stream.ts';

function streamOf(items) {
  const close = mock.fn();
  const take = () => {
    if (items[0] instanceof Error) throw items[0];
    return items.shift();
  };
  return { stream: new PolledStream({ take, close }), closes: () => close.mock.callCount() };
}

test('values are taken only for a waiting reader', async () => {
  const items = [];
  const { stream, closes } = streamOf(items);
  const first = stream.next();
  items.push(1, 2, endOfStream);
  stream.wake();
  stream.wake();
  assert.deepEqual([(await first).value, items.length, closes()], [1, 2, 0]);
  assert.deepEqual([await Array.fromAsync(stream), closes()], [[2], 1]);
});

test('an error is thrown once, and closes the source', async () => {
  const { stream, closes } = streamOf([new Error('broken')]);
  await assert.rejects(stream.next(), /broken/);
  assert.deepEqual([(await stream.next()).done, closes()], [true, 1]);
});

test('leaving ends a wait at once', async () => {
  const { stream, closes } = streamOf([]);
  const waiting = stream.next();
  await stream.return();
  assert.deepEqual([(await waiting).done, closes()], [true, 1]);
});
