import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { compileJsonSchema } from './json-validator.ts';

const check = (schema, value) => {
  const mismatch = compileJsonSchema(schema)(value);
  return mismatch && `${mismatch.field}: ${mismatch.reason}`;
};
const optional = (schema) => ({ anyOf: [schema, { type: 'null' }] });

test('a mismatch names the field and the reason', () => {
  const item = { properties: { price: { minimum: 1 } }, required: ['price'], additionalProperties: false };
  const order = { properties: { items: { items: { $ref: '#/$defs/item' } } }, $defs: { item } };
  for (const [schema, value, expected] of [
    [order, { items: [{ price: 1 }] }, undefined],
    [order, { items: [{ price: 1 }, { price: 2 }, { price: 0 }] }, 'items[2].price: must be >= 1'],
    [order, { items: [{}] }, 'items[0].price: is required'],
    [order, { items: [{ price: 1, colour: 'red' }] }, 'items[0].colour: is not allowed'],
    [{ type: ['object', 'null'] }, 1, ': must be object or null'],
    [{ type: 'null' }, 1, ': must be null'],
    [false, 1, ': is not allowed'],
    [{ additionalProperties: { const: 1 } }, { 2: 0 }, '["2"]: must be 1'],
    [{ additionalProperties: { enum: [1, 2] } }, { 'a/~.\u001b': 0 }, '["a/~.\\u001b"]: must be one of [1,2]'],
    [optional({ properties: { a: optional(item) } }), { a: { price: 0 } }, 'a.price: must be >= 1'],
    [optional({ anyOf: [{ type: 'string' }, { type: 'array' }] }), 1, ': must match a schema in anyOf'],
    [{ propertyNames: { maxLength: 1 } }, { ab: 1 }, 'ab: is not an allowed property name'],
    [{ dependentRequired: { a: ['b'] } }, { a: 1 }, 'b: is required when "a" is present'],
    [{ format: 'date-time' }, 'yesterday', ': must match format "date-time"'],
    [{ oneOf: [{ properties: { a: { const: 0 } } }, {}], patternProperties: { '^a': {} } }, { a: 1 }, undefined],
    [{ allOf: [{ properties: { a: true } }], unevaluatedProperties: false }, { a: 1, b: 1 }, 'b: is not allowed'],
    [{ multipleOf: 0.01 }, 19.99, undefined],
    [{ multipleOf: 0.01 }, 19.991, ': must be a multiple of 0.01'],
    [{ required: ['constructor'] }, {}, 'constructor: is required'],
    [{ properties: { toString: { type: 'string' } } }, {}, undefined],
    [{ properties: { ['__proto__']: { type: 'string' } } }, { ['__proto__']: 1 }, '__proto__: must be string'],
    [{ properties: { a: { pattern: '^a' }, b: { pattern: '^b' } } }, { a: 'a', b: 'b' }, undefined],
    [{ items: { $ref: '#' } }, JSON.parse('['.repeat(1e5) + ']'.repeat(1e5)), ': is nested too deeply'],
  ]) {
    assert.equal(check(schema, value), expected, JSON.stringify(schema));
  }
});

test('a mismatch has a bounded length and does not quote the value', () => {
  const validate = compileJsonSchema({ additionalProperties: { pattern: `^${'a'.repeat(900)}$` } });
  const { field, reason } = validate({ ['k'.repeat(5000)]: 'secret' });
  assert.deepEqual([field.length, reason.length, reason.includes('secret')], [200, 200, false]);
});

test('neither the schema nor the value is changed', () => {
  const schema = {
    $schema: 'https://json-schema.org/draft-07/schema',
    properties: { a: { default: 1, nullable: true } },
  };
  const original = structuredClone(schema);
  const value = { b: '1' };
  assert.equal(check(schema, value), undefined);
  assert.deepEqual([schema, value], [original, { b: '1' }]);
});

test('each draft is recognized in every spelling', () => {
  for (const [draft, tuple] of [
    ['draft-04', 'items'],
    ['draft-06', 'items'],
    ['draft-07', 'items'],
    ['draft/2019-09', 'items'],
    ['draft/2020-12', 'prefixItems'],
  ]) {
    const address = `json-schema.org/${draft}/schema`;
    for (const $schema of [`http://${address}#`, `https://${address}`]) {
      assert.equal(check({ $schema, [tuple]: [{ type: 'string' }] }, [1]), '[0]: must be string');
    }
    assert.equal(check({ [tuple]: [{ type: 'string' }] }, [1]), '[0]: must be string');
  }
});

test('draft-04 has its own bounds, ids and references, and may have vendor keywords', () => {
  const $schema = 'http://json-schema.org/draft-04/schema#';
  const [text, $ref] = [{ type: 'string' }, '#/definitions/text'];
  for (const [schema, valid, invalid] of [
    [{ minimum: 0, exclusiveMinimum: true }, 1, 0],
    [{ $ref, maxLength: 1, definitions: { text } }, 'long', 1],
    [{ items: { $ref: 'shop.Text' }, definitions: { a: { id: 'shop.Text', ...text } } }, ['a'], [1]],
    [{ items: { id: 'Label', items: { $ref } }, definitions: { text } }, [['a']], [[1]]],
    [{ items: { id: 'urn:a:b', items: { $ref }, definitions: { text } }, definitions: { text: {} } }, [['a']], [[1]]],
    [{ $ref: '#/resources/text', resources: { text } }, 'a', 1],
    [{ ...text, $id: 'urn:a:b', name: '', package: '', datatype: '', product: '', cloudeventTypes: [] }, 'a', 1],
    [{ ...text, binaryEncoding: '', self: {}, javaType: '', links: [], media: {}, version: 1, unit: '' }, 'a', 1],
  ]) {
    assert.equal(check({ $schema, ...schema }, valid), undefined, JSON.stringify(schema));
    assert.notEqual(check({ $schema, ...schema }, invalid), undefined, JSON.stringify(schema));
  }
  for (const keyword of ['requried', 'maxlength', 'const', '$async']) {
    assert.throws(() => compileJsonSchema({ $schema, [keyword]: 1 }), /unknown keyword/, keyword);
  }
});

test('schemas with the same $id are independent', () => {
  const [text, number] = ['string', 'number'].map((type) => compileJsonSchema({ $id: 'urn:shop:order', type }));
  assert.deepEqual([text('a'), number(1), text(1)?.reason], [undefined, undefined, 'must be string']);
});

test('a schema that cannot be enforced is refused with the cause', () => {
  for (const [schema, message] of [
    [null, /must be an object or a boolean/],
    [[], /must be an object or a boolean/],
    [{ type: 'text' }, /"#\/type" must be one of .*"string"/],
    [{ properties: { a: { required: true } } }, /"#\/properties\/a\/required" must be array/],
    [{ $schema: 'http://json-schema.org/draft-03/schema#' }, /unsupported \$schema .*draft-03.*2020-12/],
    [{ $ref: 'https://schemas.invalid/a.json' }, /schemas.invalid.* never fetched/],
    [{ $ref: '#/$defs/missing' }, /missing" is not in the document/],
    [{ $ref: '#' }, /leads only to itself/],
    [{ $async: true }, /\$async/],
    [{ $defs: { a: { requried: ['a'] } } }, /unknown keyword "requried" at "#\/\$defs\/a"/],
    [{ constructor: 1 }, /unknown keyword "constructor"/],
    [{ $ref: '#/components/a', components: { a: { typ: 'string' } } }, /unknown keyword "typ"/],
    [{ $schema: 'http://json-schema.org/draft-07/schema#', prefixItems: [true] }, /"prefixItems".*draft/],
    ...['(a)\\1', '(?<a>b)\\k<a>', 'a(?=b)', '(?<!a)b', '^(?!a)b|c', '^(?=a)?b', '(', '[a'].map((pattern) => [
      { pattern },
      /RE2 cannot run the pattern/,
    ]),
  ]) {
    assert.throws(() => compileJsonSchema(schema), { code: 'INVALID_REQUEST', message }, JSON.stringify(schema));
  }
});

test('the idioms of schema generators are enforced', () => {
  const email =
    "^(?!\\.)(?!.*\\.\\.)([A-Za-z0-9_'+\\-\\.]*)[A-Za-z0-9_+-]@([A-Za-z0-9][A-Za-z0-9\\-]*\\.)+[A-Za-z]{2,}$";
  const node = { $id: 'T0', type: 'object', properties: { next: { $ref: 'T0' } } };
  const pet = { type: 'object', nullable: true, example: {}, xml: { name: 'pet' }, 'x-internal': { requried: 1 } };
  for (const [schema, valid, invalid] of [
    [{ id: 'Email', type: 'string', pattern: email }, 'a.b@example.com', 'a..b@example.com'],
    [{ type: 'string', format: 'cuid2' }, 'a', 1],
    [{ pattern: '^(?!^[-+.]*$)[+-]?0*\\d*\\.?\\d*$' }, '1.50', '+.'],
    [{ properties: { a: node, b: structuredClone(node) } }, { b: { next: {} } }, { b: { next: 1 } }],
    [{ items: [{ type: 'string' }], additionalItems: false }, ['a'], ['a', 'b']],
    [{ oneOf: [{ required: ['a'] }], discriminator: { propertyName: 'a', mapping: { a: '#' } } }, { a: 1 }, {}],
    [{ $ref: '#/components/schemas/Pet', components: { schemas: { Pet: pet } } }, null, 1],
    [{ nullable: true, allOf: [{ type: 'object' }] }, {}, 1],
    [{ minimum: 0, exclusiveMinimum: true, maximum: 1, exclusiveMaximum: false }, 1, 0],
  ]) {
    const validate = compileJsonSchema(schema);
    assert.equal(validate(valid), undefined, JSON.stringify(schema));
    assert.notEqual(validate(invalid), undefined, JSON.stringify(schema));
  }
});

test('a pattern that backtracks exponentially in JavaScript finishes', () => {
  assert.match(check({ pattern: '^(a+)+$' }, `${'a'.repeat(10_000)}!`), /must match pattern/);
});

test('patterns match what they match in ECMAScript', async () => {
  const patterns = String.raw`^\s+$ ^\S+$ ^[^\S\n]$ ^[\s\S]$ ^.$ ^[.(|]$ \u00a0 ^\p{L}+$ ^(?<x>a)\.$ ^(?=.*a)(?!(b|\())(.|\n)+$`;
  const unit = fc.constantFrom(...'ab.(|é😀 \n\r\v\u0085\u00a0\u1680\u2003\u200b\u2028\u202f\u3000\ufeff');
  for (const pattern of patterns.split(' ')) {
    const validate = compileJsonSchema({ pattern });
    const matchesAlike = (text) => (validate(text) === undefined) === new RegExp(pattern, 'u').test(text);
    await fc.assert(fc.property(fc.string({ unit, maxLength: 3 }), matchesAlike), { numRuns: 500 });
  }
});
