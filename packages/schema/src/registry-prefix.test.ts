import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadMessageType } from './descriptors.ts';
import { prefixedJson, protobufPayload } from './registry-prefix.ts';
import { buildOrder } from './testing/build.ts';

const prefixed = (rest, id = 7) => Buffer.concat([Buffer.of(0, 0, 0, 0, id), Buffer.from(rest)]);

test('only unmistakable JSON counts as prefixed', () => {
  for (const json of ['{}', ' [1, 2]', '"größe"']) assert.equal(prefixedJson(prefixed(json)), json);
  for (const rest of ['', '1', '123', '[1]', '{"a":', '\x06avro', [0x22, 0xff, 0xff, 0x22]]) {
    assert.equal(prefixedJson(prefixed(rest)), undefined, String(rest));
  }
  assert.equal(prefixedJson(prefixed('{}', 0)), undefined);
});

test('message indexes are skipped, unless they are malformed or name another message', () => {
  const { protobuf: content } = buildOrder('map<string, string> tags = 1; message Line { int32 n = 1; }');
  const payload = (message, bytes) => [...protobufPayload(bytes, loadMessageType({ content, message }).desc)];
  for (const [message, indexes] of [
    ['shop.Order', [0]],
    ['shop.Order', [2, 0]],
    ['shop.Order', [2, 0x80, 1]],
    ['shop.Order.Line', [4, 0, 0]],
    ['shop.Order.Line', [4, 0, 2]],
  ]) {
    assert.deepEqual(payload(message, prefixed([...indexes, 8, 1])), [8, 1]);
  }
  assert.throws(() => payload('shop.Order.Line', prefixed([0, 8, 1])), /for the message Order, not Line/);
  for (const bytes of [
    prefixed([1]),
    prefixed([2, 1]),
    prefixed([4, 0]),
    prefixed([0xfe, 0xff, 0x7f]),
    prefixed([0, 8, 1], 0),
  ]) {
    assert.deepEqual(payload('shop.Order', bytes), [...bytes]);
  }
});
