import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec } from '../values/serde.ts';
import { eventsOf } from './job-stream.ts';

const bytes = Buffer.from('a😀');
const [head, tail] = [bytes.subarray(0, 3), bytes.subarray(3)];
const last = { chunks: [], result: () => Buffer.from('done') };

function read(updates, chunk = codec.string) {
  const events = eventsOf([...updates, last], { chunk, result: codec.string });
  return Array.fromAsync(events, (event) => event.chunk ?? event.type);
}

test('a character whose bytes are in two chunks arrives whole, unless the reader has a codec', async () => {
  const updates = [{ chunks: [head] }, { chunks: [tail] }];
  assert.deepEqual(await read(updates), ['a', '😀', 'result']);
  assert.deepEqual(await read(updates, codec.bytes), [head, tail, 'result']);
});

test('an unfinished character does not reach the next run, and is shown at the end', async () => {
  const updates = [{ chunks: [head] }, { isReset: true, chunks: [head] }];
  assert.deepEqual(await read(updates), ['a', 'restart', 'a', '\ufffd', 'result']);
});
