import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { create } from '@bufbuild/protobuf';
import { DurationSchema, TimestampSchema } from '@bufbuild/protobuf/wkt';
import { codec } from './serde.ts';

const json = codec.json();

test('codec.json refuses what it would change, and names the path', () => {
  const circular = { list: [] };
  circular.list.push(circular, circular);
  for (const [value, message] of [
    [{ items: [{ price: Number.NaN }] }, /\.items\[0\]\.price, which is NaN/],
    [Number.POSITIVE_INFINITY, /cannot represent Infinity/],
    [{ id: 1n }, /\.id, which is 1n/],
    [{ tags: new Set([1]) }, /\.tags, which is a Set/],
    [runInNewContext('new Map()'), /a Map/],
    [{ error: new Error('x') }, /an Error/],
    [{ data: new Uint8Array(1) }, /a Uint8Array/],
    [{ user: Promise.resolve() }, /a Promise/],
    [{ at: new Date(Number.NaN) }, /an invalid Date/],
    [[1, undefined], /\[1\], which is undefined/],
    [{ total() {} }, /\.total, which is a function/],
    [circular, /circular/],
  ]) {
    assert.throws(() => json.encode(value), { code: 'INVALID_REQUEST', message });
  }
});

test('codec.json honors toJSON, and omits undefined properties and methods', () => {
  class Order {
    at = new Date(0);
    note = undefined;
    text = '\ud800';
    describe = () => 'order';
  }
  assert.deepEqual(json.decode(json.encode([new Order(), null])), [
    { at: '1970-01-01T00:00:00.000Z', text: '\ud800' },
    null,
  ]);
});

test('codec.string returns the string that it was given, or refuses it', () => {
  assert.equal(codec.string.decode(codec.string.encode('\ufeff😀')), '\ufeff😀');
  assert.throws(() => codec.string.encode('😀😀'.slice(0, 3)), /lone surrogate at index 2/);
  for (const value of [undefined, 7, {}]) assert.throws(() => codec.string.encode(value), /expected a string/);
});

test('codec.protobuf refuses a message of another type', () => {
  assert.throws(() => codec.protobuf(TimestampSchema).encode(create(DurationSchema)), /is a google.protobuf.Duration/);
});

test('short strings are encoded exactly as TextEncoder encodes them', () => {
  for (const text of ['', 'key', '\0\x7f', 'a\x80', 'caf\xe9', '\u0141', '\u{1f600}', 'x'.repeat(64), 'x'.repeat(65)]) {
    assert.deepEqual(codec.string.encode(text), new TextEncoder().encode(text), text);
  }
});
