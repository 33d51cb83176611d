import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProtobufCodec, pruneProtobuf } from '../index.ts';
import { buildOrder, buildProtobuf } from '../testing/build.ts';
import { compileValidator } from './value-validator.ts';

function validatorOf({ protobuf, message }) {
  const definition = pruneProtobuf(pruneProtobuf({ content: protobuf, message }));
  const [codec, validate] = [new ProtobufCodec(definition), compileValidator(definition)];
  return (value) => validate(Array.isArray(value) ? Uint8Array.from(value) : codec.encode(JSON.stringify(value)));
}

test('rules apply although validate.proto was pruned, and a violation names its field', () => {
  const validate = validatorOf(
    buildOrder(
      `repeated Item items = 1; int32 total = 2; reserved 3;
       option (buf.validate.message).cel = { id: "order.total", message: "too dear", expression: "100 / (this.total + 1) > 0" };`,
      'message Item { int32 quantity = 1 [(buf.validate.field).int32.gt = 0]; }',
    ),
  );
  validate({ items: [{ quantity: 1 }] });
  validate([0x18, 1]);
  assert.throws(() => validate({ items: [{ quantity: 1 }, {}] }), {
    message: /^field items\[1\].quantity breaks the rule int32.gt: /,
  });
  assert.throws(() => validate({ total: 500 }), { message: 'the value breaks the rule order.total: too dear' });
  assert.throws(() => validate({ total: -1 }), { code: 'SCHEMA_VIOLATION', message: /made a rule fail/ });
  assert.throws(() => validate([0x20, 1]), {
    message: 'the value has field number 4, which the schema does not define',
  });
});

test('a predefined rule from another file applies', () => {
  const rules = `syntax = "proto2"; import "buf/validate/validate.proto";
    extend buf.validate.StringRules { optional bool is_sku = 1001 [(buf.validate.predefined).cel = { id: "sku", expression: "this.startsWith('S')" }]; }`;
  const shop = `syntax = "proto3"; import "buf/validate/validate.proto"; import "rules.proto";
    message M { string sku = 1 [(buf.validate.field).string.(is_sku) = true]; }`;
  const validate = validatorOf({ protobuf: buildProtobuf(shop, { 'rules.proto': rules }), message: 'M' });
  validate({ sku: 'S1' });
  assert.throws(() => validate({ sku: 'X1' }), { message: /^field sku breaks the rule sku/ });
});

test('a rule may read any field that exists, and any key of a map or a Struct', () => {
  const expression = `this.parts.all(p, p.n > 0 && p.tags.all(k, k != '')) && !has(this.tags.any) && !has(this.extra.any)`;
  const validate = validatorOf(
    buildOrder(`int32 n = 1; repeated Order parts = 2; map<string, Order> tags = 3; google.protobuf.Struct extra = 4;
      option (buf.validate.message).cel = { id: "x", expression: "${expression}" };`),
  );
  validate({ parts: [{ n: 1, extra: {} }], extra: {} });
  assert.throws(() => validate({ parts: [{}] }), { message: /breaks the rule x/ });
});

test('a required field of proto2 must be present', () => {
  const validate = validatorOf({
    protobuf: buildProtobuf('syntax = "proto2"; message M { required int32 n = 1; }'),
    message: 'M',
  });
  validate({ n: 0 });
  assert.throws(() => validate([]), { message: /^field n / });
});

for (const [name, body] of Object.entries({
  'CEL with a syntax error': 'optional int32 n = 1 [(buf.validate.field).cel = { id: "x", expression: "this >" }];',
  'a rule for another type': 'int32 n = 1 [(buf.validate.field).string.min_len = 1];',
  'an invalid pattern': 'optional string s = 1 [(buf.validate.field).string.pattern = "^(?!0)[0-9+"];',
  'a misspelled field in a branch':
    'int32 n = 1; option (buf.validate.message).cel = { id: "x", expression: "this.n == 0 || has(this.m)" };',
  'a misspelled field of an item':
    'int32 n = 1; repeated Order parts = 2 [(buf.validate.field).cel = { id: "x", expression: "this.all(p, p.m > 0)" }];',
})) {
  test(`a schema with ${name} is refused before any record is`, () => {
    assert.throws(() => validatorOf(buildOrder(body)), {
      code: 'INVALID_REQUEST',
      message: /rule of shop.Order is invalid/,
    });
  });
}
