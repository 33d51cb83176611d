import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary } from '@bufbuild/protobuf';
import { WatchResponseSchema } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { encodeUpdate } from './responses.ts';

/** All are at the same position and time, as messages of different topics can be. */
function responseWith(text, cursor) {
  const value = Buffer.from(text);
  const record = { bytes: value, value, headers: [], offset: 7, timestampMs: 1_000 };
  return encodeUpdate(0, { cursor, messages: [{ partition: 0, record, appendTimeMs: 1_000 }], isNews: true }, true);
}

const largestOf = (pieces) => pieces.toSorted((a, b) => b.length - a.length)[0];

test('the responses with one large message share its bytes, in protobuf and in JSON', () => {
  const first = responseWith('a'.repeat(5_000), 'first');
  const second = responseWith('a'.repeat(5_000), 'second');
  assert.equal(largestOf(first), largestOf(second));
  assert.equal(largestOf(first.json()), largestOf(second.json()));
  assert.equal(JSON.parse(Buffer.concat(second.json())).updates[0].cursor, 'second');
});

test('another message at the same position has its own encoding', () => {
  for (const text of ['a'.repeat(5_000), 'b'.repeat(5_000)]) {
    const response = responseWith(text, '');
    assert.equal(fromBinary(WatchResponseSchema, Buffer.concat(response)).updates[0].messages[0].text, text);
    assert.equal(JSON.parse(Buffer.concat(response.json())).updates[0].messages[0].text, text);
  }
});
