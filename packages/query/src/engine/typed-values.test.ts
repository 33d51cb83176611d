import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProtobufCodec } from '@fleetmq/schema';
import { buildOrder, buildProtobuf } from '@fleetmq/schema/testing';
import { toJson } from './json.ts';
import { runJob } from './run-job.ts';
import { typedValuesOf } from './typed-values.ts';

const protobufSchema = (id, content, message) => ({ id, format: 'protobuf', content, message });
const jsonSchema = (id, document) => ({
  id,
  format: 'json-schema',
  content: Buffer.from(JSON.stringify(document)),
  message: '',
});
const orders = protobufSchema(
  'orders',
  buildOrder(
    `int64 order_id = 1; Status status = 2; repeated Item items = 3; map<int32, Item> by_line = 4; float weight = 5; bytes blob = 6;
     google.protobuf.Timestamp at = 7; google.protobuf.Int64Value maybe = 8; google.protobuf.Struct extra = 9; optional string note = 10;
     oneof payment { string card = 11; google.protobuf.BoolValue cash = 12; } google.protobuf.Duration took = 13;
     google.protobuf.Value any = 14; repeated google.protobuf.FloatValue floats = 15; uint64 text_id = 16 [jstype = JS_STRING];`,
    'enum Status { NEW = 0; PAID = 1; } message Item { string sku = 1; string constructor = 2; Item spare = 3; }',
  ).protobuf,
  'shop.Order',
);
const clock = { monotonicMs: () => 0 };
const plan = (schemas, query) =>
  runJob('plan', { filter: '', select: [], groupBy: [], windowMs: 0, schemas, ...query }, clock);
const valueFrom = (schema, json) => typedValuesOf(schema).decode(new ProtobufCodec(schema).encode(json));

test('a protobuf value is its JSON form, with numbers for integers and a timestamp for a Timestamp', () => {
  const json = `{"order_id":9007199254740993,"status":"PAID","items":[{"sku":"a","constructor":"c"}],"by_line":{"7":{"sku":"b","constructor":""}},\
"weight":9.99,"blob":"AQI=","at":"2026-01-02T03:04:05.006Z","maybe":5,"extra":{"a":[1,null]},"note":"","cash":false,"took":"1.500s",\
"any":{"b":true},"floats":[0.1],"text_id":18446744073709551615}`;
  const value = valueFrom(orders, json);
  assert.equal(toJson(value), json);
  assert.ok(value.at instanceof Date);
});

test('a field without presence has its default, and one with presence is absent', () => {
  assert.equal(
    toJson(valueFrom(orders, '{"status": 7}')),
    '{"order_id":0,"status":7,"items":[],"by_line":{},"weight":0,"blob":"","floats":[],"text_id":0}',
  );
  const old = protobufSchema(
    'old',
    buildProtobuf('syntax = "proto2"; message M { optional int32 n = 1 [default = 5]; }'),
    'M',
  );
  assert.deepEqual(valueFrom(old, '{}'), {});
});

for (const [query, reason] of [
  [{ filter: 'value.orderId == 1' }, 'the schema has no field "orderId" (did you mean order_id?)'],
  [{ filter: 'has(value.nots)' }, 'the schema has no field "nots" (did you mean note?)'],
  [{ filter: 'value.items.exists(i, i.spare.sk == "a")' }, 'the schema has no field "sk" (did you mean sku?)'],
  [{ select: ['sum(value["wieght"]) as w'] }, 'the schema has no field "wieght" (did you mean weight?)'],
  [{ groupBy: ['value.items[0].colour'] }, 'the schema has no field "colour"; the fields are sku, constructor, spare'],
  [{ select: ['{"a": [value.by_line["7"].skus]}'] }, 'the schema has no field "skus" (did you mean sku?)'],
  [{ select: ['value.at.seconds'] }, 'the schema has no field "seconds": that value has no fields'],
  [{ filter: 'value.order_id == "7"' }, 'order_id is not a string: write the value without quotes'],
  [{ filter: 'value.items.exists(i, 7 != i.sku)' }, 'sku is a string: write the value in quotes'],
  [{ filter: 'value.status in ["NEW", "PAYED"]' }, 'status has no such value; its values are NEW, PAID'],
  [{ filter: 'value.status == 1' }, 'status is compared by name: write "PAID"'],
]) {
  test(`${JSON.stringify(query)} is refused`, () => {
    assert.throws(
      () => plan([orders], query),
      (error) => error.position.reason === reason || assert.fail(error.message),
    );
  });
}

test('fields that may exist are accepted', () => {
  const select = [
    'count(*)',
    'top',
    'max(value.extra.anything.deep)',
    'min(value.items.filter(i, i.sku != "")[0].sku)',
  ];
  assert.equal(
    plan([orders], { select, groupBy: ['value.status as top'], filter: 'value.by_line.all(k, k != "")' }).columns
      .length,
    4,
  );
});

test('comparisons that can hold are accepted', () => {
  const select = [
    'value.status == 7',
    'value.status in ["PAID"]',
    'value.note != null',
    'value.weight == 1',
    '"7" in value.by_line',
  ];
  assert.equal(plan([orders], { select }).columns.length, 5);
});

test('with several topics, a field of any one of them is accepted', () => {
  const users = jsonSchema('users', { properties: { email: {} }, additionalProperties: false });
  assert.equal(plan([orders, users], { select: ['value.email', 'value.note'] }).columns.length, 2);
  assert.throws(() => plan([orders, users], { select: ['value.emial'] }), /did you mean email/);
});

test('the fields of a JSON Schema are checked where it lists them all', () => {
  const properties = {
    tags: { items: { $ref: '#/$defs/tag' } },
    free: {},
    either: { anyOf: [{}] },
    loop: { $ref: '#/properties/loop' },
  };
  const events = jsonSchema('events', { properties, $defs: { tag: { properties: { name: {} } } } });
  const select = ['value.tags[0].name', 'value.free.x', 'value.either.x', 'value.loop.x', 'value["undeclared"]'];
  assert.equal(plan([events], { select }).columns.length, 5);
  assert.throws(() => plan([events], { select: ['value.tags[0].nme'] }), /did you mean name.*write \["nme"\]/);
});
