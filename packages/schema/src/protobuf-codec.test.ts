import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import * as fc from 'fast-check';
import { Mismatch, ProtobufCodec, pruneProtobuf, shortestFloat } from './index.ts';
import { buildOrder, buildProtobuf } from './testing/build.ts';

const { protobuf: content, message } = buildOrder(
  `uint64 order_id = 1; string name = 2 [(buf.validate.field).string.min_len = 1]; repeated Item items = 3; float weight = 4;
   map<string, Item> by_sku = 5; repeated sint32 counts = 6; google.protobuf.Timestamp at = 7; reserved 9; Order parent = 10;`,
  'message Item { int32 quantity = 1; repeated float sizes = 2; } service Shop { rpc Get(Order) returns (Order); }',
);
const codec = new ProtobufCodec(pruneProtobuf({ content, message }));
const decode = (bytes) => codec.toJson(codec.parse(Uint8Array.from(bytes)).message);
const filesOf = (set) => fromBinary(FileDescriptorSetSchema, set.content).file.map(({ name }) => name);

test('JSON survives encoding and decoding, with exact integers and short floats', () => {
  const json = `{"orderId": 18446744073709551615, "name": "12345678901234567890", "weight": 9.99,
    "items": [{"sizes": [0.1]}], "by_sku": {"a": {"quantity": 2, "sizes": [1.1]}}, "at": "2026-01-02T03:04:05.000000006Z"}`;
  assert.deepEqual(decode(codec.encode(json)), {
    order_id: '18446744073709551615',
    name: '12345678901234567890',
    items: [{ quantity: 0, sizes: [0.1] }],
    weight: 9.99,
    by_sku: { a: { quantity: 2, sizes: [1.1] } },
    counts: [],
    at: '2026-01-02T03:04:05.000000006Z',
  });
});

test('JSON that does not fit is refused by its field', () => {
  assert.throws(() => codec.encode('{"nmae": "x"}'), { code: 'SCHEMA_VIOLATION', message: /"nmae" is unknown/ });
  assert.throws(() => codec.encode('{"items": [{"quantity": 1.5}]}'), { message: /shop.Item.quantity/ });
  assert.throws(() => codec.encode('{"order_id": 18446744073709551616}'), { message: /order_id/ });
  assert.throws(() => codec.encode('{"order_id": "x"}'), { message: /order_id: x is not a valid uint64$/ });
});

test('a value is encoded exactly or refused, wherever its field is', () => {
  const { protobuf } =
    buildOrder(`repeated int64 ids = 1; map<string, google.protobuf.UInt64Value> totals = 2; string s = 3;
    google.protobuf.Value free = 4; google.protobuf.Any any = 5; repeated google.protobuf.Timestamp at = 6; int32 n = 7;`);
  const wide = new ProtobufCodec({ content: protobuf, message });
  const stored = (json) => wide.toJson(wide.parse(wide.encode(json)).message);
  const { ids, totals, free, any } = stored(`{"totals": {"a": 18446744073709551615}, "free": [1e19],
    "ids": [9.007199254740993e15, -1.23456789012345E+18, 90071992547409930e-1, 9007199254740993.0, 0.9e18, 2e3],
    "any": {"@type": "x/shop.Order", "ids": [9007199254740993]}}`);
  const odd = '9007199254740993';
  assert.deepEqual(ids, [odd, '-1234567890123450000', odd, odd, '900000000000000000', '2000']);
  assert.deepEqual([totals, free, any.ids], [{ a: '18446744073709551615' }, [1e19], [odd]]);
  assert.deepEqual(stored('{"at": ["2028-02-29T23:00:00-01:00"], "s": " "}').at, ['2028-03-01T00:00:00Z']);
  for (const [json, expected] of [
    ['{"ids": [9007199254740993.5]}', /is not a valid int64/],
    ['{"s": 12345678901234567890}', /expected string/],
    ['{"n": " "}', /^field n is blank$/],
    ['{"at": ["2026-02-29T00:00:00Z"]}', /^field at has a date that does not exist$/],
    ['{"at": ["2026-01-01 12:00"]}', /^field at must be a time such as/],
    ['{"at": ["2026-04-31T00:00:00Z"]}', /does not exist/],
    ['{"ids": [9007199254740993], "ids": []}', /duplicate/],
  ]) {
    assert.throws(() => wide.encode(json), { code: 'SCHEMA_VIOLATION', message: expected });
  }
});

for (const [bytes, expected] of [
  [[0x0a, 1, 65], 'field order_id is encoded as a length-delimited value, but its type needs a varint'],
  [[0x1a, 5, 0x0d, 0, 0, 0, 0], 'field items.quantity is encoded as a 32-bit value, but its type needs a varint'],
  [[0x12, 5, 65], 'field name is truncated or is not protobuf'],
  [[0x12, 1, 0xff], 'field name is not valid UTF-8'],
  [[0x32, 1, 0x80], 'field counts is truncated or is not protobuf'],
  [[0x1a, 1, 0x08, 0x08, 1], 'field items.quantity is truncated or is not protobuf'],
  [Buffer.from('{"name":"a"}'), 'the value looks like JSON, but the schema is protobuf'],
  [[0, 0, 0, 0, 1, 0, 0x08, 1], "the value is not protobuf: it starts with a zero byte, as Confluent's prefix does"],
]) {
  test(`a value is refused: ${expected}`, () => assert.throws(() => decode(bytes), { message: expected }));
}

test('an unknown field is reported, and one that is not reserved comes first', () => {
  const unknownOf = (...bytes) => codec.parse(Uint8Array.from(bytes)).unknownField;
  assert.equal(unknownOf(0x08, 1), undefined);
  assert.deepEqual(unknownOf(0x48, 1), { parent: '', number: 9, isReserved: true });
  assert.deepEqual(unknownOf(0x48, 1, 0x1a, 2, 0x18, 1, 0x48, 1), { parent: 'items', number: 3, isReserved: false });
});

test('any bytes either decode or are a Mismatch, however deeply they nest', async () => {
  const valid = codec.encode(
    '{"name": "a", "items": [{"sizes": [1]}], "by_sku": {"k": {}}, "at": "2026-01-01T00:00:00Z"}',
  );
  await fc.assert(
    fc.property(fc.nat(valid.length - 1), fc.nat(255), (index, byte) => {
      try {
        assert.equal(typeof decode(valid.with(index, byte)), 'object');
      } catch (error) {
        assert.ok(error instanceof Mismatch, error);
      }
    }),
    { numRuns: 2_000 },
  );
  assert.throws(() => decode(new Uint8Array(100_000).fill(0x7b)), { message: /nested too deeply/ });
});

test('groups and extensions of proto2 decode', () => {
  const source = `syntax = "proto2"; message M { optional group G = 1 { optional int32 n = 2; } extensions 9; }
    extend M { optional int32 extra = 9; }`;
  const old = new ProtobufCodec({ content: buildProtobuf(source), message: 'M' });
  const { message: parsed, unknownField } = old.parse(Uint8Array.of(0x0b, 0x10, 5, 0x0c, 0x48, 7));
  assert.deepEqual([old.toJson(parsed), unknownField], [{ g: { n: 5 }, '[extra]': 7 }, undefined]);
});

test('the shortest decimal of a float is the same float', async () => {
  await fc.assert(fc.property(fc.float(), (value) => Object.is(Math.fround(shortestFloat(value)), value)));
});

test('pruning keeps only the files whose types are used, and is stable', () => {
  const pruned = pruneProtobuf({ content, message: '.shop.Order' });
  assert.deepEqual(filesOf(pruned), ['google/protobuf/timestamp.proto', 'shop.proto']);
  assert.equal(pruned.message, 'shop.Order');
  assert.deepEqual(pruneProtobuf(pruned), pruned);
});

test('a message with an Any keeps the files of all the messages that it could hold', () => {
  const set = buildProtobuf(
    'syntax = "proto3"; import "google/protobuf/any.proto"; message M { google.protobuf.Any a = 1; }',
    {
      'other.proto': 'syntax = "proto3"; message Other { int32 n = 1; }',
    },
  );
  const any = new ProtobufCodec(pruneProtobuf({ content: set, message: 'M' }));
  const json = { a: { '@type': 'type.googleapis.com/Other', n: 1 } };
  const bytes = any.encode(JSON.stringify(json));
  assert.deepEqual(any.toJson(any.parse(bytes).message), json);
  const { protobuf } = buildOrder('repeated google.protobuf.Any a = 1;');
  const without = new ProtobufCodec({ content: protobuf, message });
  assert.deepEqual(without.toJson(without.parse(bytes).message), { a: [{ '@type': json.a['@type'], value: 'CAE=' }] });
});

test('a wrong file or message name gets advice', () => {
  assert.throws(() => pruneProtobuf({ content, message: 'Order' }), { message: /did you mean shop.Order\?/ });
  assert.throws(() => pruneProtobuf({ content, message: '' }), {
    message: /needs the name.*it has shop.Order, shop.Item$/,
  });
  for (const wrong of ['', 'syntax = "proto3";']) {
    assert.throws(() => pruneProtobuf({ content: Buffer.from(wrong), message }), { message: /buf build -o/ });
  }
});
