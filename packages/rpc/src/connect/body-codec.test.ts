import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { createMethodSerializationLookup } from '@connectrpc/connect/protocol';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { atOnce } from '@fleetmq/shared';
import { defaultLaneLimits } from '../call/environment.ts';
import { joinPieces } from '../lane/frames.ts';
import { BodyCodec } from './body-codec.ts';
import { defaultOptions, ownOptionsOf } from './method-options.ts';

function sides(method) {
  const options = { ...defaultOptions(defaultLaneLimits), ...ownOptionsOf(method, defaultLaneLimits) };
  const library = createMethodSerializationLookup(method, undefined, options.jsonOptions, options);
  return { method, library, codec: new BodyCodec(method, options) };
}

const [publish, pull, work] = ['publish', 'pull', 'work'].map((name) => sides(MessageService.method[name]));
const messagesOf = (length) =>
  Array.from({ length }, (_, index) => ({ key: `ä${index}\\`, text: '"},{":[😀', headers: { 'a:': `${index}` } }));

function outcomeOf(read) {
  try {
    return read();
  } catch ({ code, message }) {
    return { code, message };
  }
}

function assertSame({ method, codec, library }, content, isBinary = false) {
  const body = new Uint8Array(Buffer.from(content));
  assert.deepEqual(
    outcomeOf(() => fromBinary(method.input, atOnce(codec.decode(body, isBinary)))),
    outcomeOf(() => library.getI(isBinary).parse(body)),
  );
}

test('a large request is parsed once, in small pieces, and a small one in a single step', (context) => {
  for (const indent of [0, 2]) {
    const text = JSON.stringify({ topic: 't', messages: messagesOf(2_000), clientId: 'c' }, null, indent);
    assertSame(publish, text);
    const { mock } = context.mock.method(JSON, 'parse');
    const yields = [...publish.codec.decode(Buffer.from(text), false)].length;
    const lengths = mock.calls.map((call) => call.arguments[0].length);
    mock.restore();
    assert.equal(lengths.length, yields + 1);
    assert.ok(Math.max(...lengths) < 9_000);
    assert.ok(lengths.reduce((sum, length) => sum + length) < 1.01 * text.length);
  }
  assert.ok(publish.codec.decode(Buffer.from(JSON.stringify({ messages: messagesOf(10) })), false).next().done);
});

const long = `{"text":"${'x'.repeat(9_000)}"}`;

test('requests in pieces have the same results and errors as in the library', () => {
  for (const text of [
    `\ufeff{"m\\u0065ssages":[${long},${long},{}]}`,
    `{"messages":[${long},]}`,
    `{"messages":[${long},{}],"messages":[]}`,
    `{"clientId":"a","messages":[${long},{}],"client_id":"b"}`,
    `{"messages":[{"key":"a","key":"b"},${long},{}]}`,
    `{"messages":[{"headers":{"a":"","\\u0061":""}}]}`,
    `{"messages":[${long},{"data":"two teas"},${long},{"key":1}]}`,
    `{"messages":[${long},{"text":"\\ud800"},null]}`,
    `{"topic":[${long},{}]}`,
    `[[${long},{}]]`,
  ])
    assertSame(publish, text);
  const refs = Array.from({ length: 2_000 }, (_, index) => ({ ref: `${index}` }));
  assertSame(work, JSON.stringify({ failed: refs, released: ['a'], results: refs, queue: 'q' }));
});

test('so do all requests with one wrong byte around the cuts', () => {
  const body = Buffer.from(`{"messages": [${long} , ${long},{}],"topic":"t"}`);
  for (const [at, byte] of body.entries()) {
    if (byte === 0x78) continue;
    for (const wrong of Buffer.from('{}[],:"\\ \x01\xff', 'latin1')) assertSame(publish, body.with(at, wrong));
  }
});

test('so do binary requests', () => {
  const { input } = publish.method;
  const body = toBinary(input, create(input, { topic: 't', messages: messagesOf(500), clientId: 'c' }));
  for (const bytes of [body, body.subarray(0, -9), body.with(-30, 0xff)]) assertSame(publish, bytes, true);
});

test("a response has the library's bytes, and takes steps in proportion to its size", () => {
  const { method, codec, library } = pull;
  for (const count of [0, 1, 45, 46, 47, 48, 49, 1_000]) {
    const message = create(method.output, { messages: messagesOf(count), cursor: 'c', warnings: ['a', 'b'] });
    const bytes = toBinary(method.output, message);
    assert.deepEqual(
      joinPieces(atOnce(codec.encode(bytes, false))),
      Buffer.from(library.getO(false).serialize(message)),
    );
    assert.equal([...codec.encode(bytes, false)].length, Math.floor((count + 2) / 48));
  }
});
