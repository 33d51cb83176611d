import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import * as fc from 'fast-check';
import { compareJsonSchemas } from './json-schema.ts';

const [string, number] = [{ type: 'string' }, { type: 'number' }];
const object = (properties, rest = {}) => ({ type: 'object', properties, ...rest });
const closed = { additionalProperties: false };
const ref = { $ref: '#/$defs/item' };
const using = (schema, item) => ({ ...schema, $defs: { item } });
const nullable = (schema) => ({ anyOf: [schema, { type: 'null' }] });
const tree = (properties) => object({ children: { items: { $ref: '#' } }, ...properties });
const either = { anyOf: [{ required: ['a'] }, { required: ['b'] }] };

const cases = {
  'a new optional property': [object({}), object({ a: string })],
  'a new optional property of a closed object': [object({}, closed), object({ a: string }, closed)],
  'a new required property': [object({}), object({ a: string }, { required: ['a'] }), 'breaking required a'],
  'a property that becomes optional': [{ required: ['a'] }, {}, 'breaking required a'],
  'a removed property': [object({ a: true }), object({}), 'breaking properties a'],
  'a first schema for a required property': [
    { required: ['a'] },
    { required: ['a'], properties: { a: string } },
    'breaking type a',
  ],
  'a new property that contradicts additionalProperties': [
    object({}, { additionalProperties: string }),
    object({ a: string, b: number }, { additionalProperties: string }),
    'breaking type b',
  ],
  'a closed object': [object({}), object({}, closed), 'breaking additionalProperties '],
  'the values of a map': [{ additionalProperties: string }, { additionalProperties: number }, 'breaking type *'],
  'a wider type': [{ type: 'integer' }, number, 'breaking type '],
  'a nested bound': [
    object({ items: { items: object({ price: { minimum: 0 } }) } }),
    object({ items: { items: object({ price: { minimum: 1 } }) } }),
    'breaking minimum items[].price',
  ],
  'a pattern and a format': [{ pattern: 'a' }, { format: 'date' }, 'breaking pattern ', 'breaking format '],
  'a new enum value': [{ enum: [1] }, { enum: [1, 2] }, 'breaking enum '],
  'a dropped const': [{ const: null }, {}, 'breaking const '],
  'order and annotations': [
    { type: ['object', 'null'], required: ['a', 'b'], enum: [null, { a: 1, b: 2 }], title: 'A', 'x-a': 1 },
    { type: ['null', 'object'], required: ['b', 'a'], enum: [{ b: 2, a: 1 }, null], default: null },
  ],
  'another spelling': [
    object({ a: { const: 'a' }, b: { ...string, nullable: true, minLength: 0 } }, { additionalProperties: true }),
    object({ a: { ...string, enum: ['a'] }, b: { type: ['null', 'string'] } }),
  ],
  'properties named like keywords': [
    object({ title: string, $ref: string, ['__proto__']: string, constructor: string }),
    object({ title: number, $ref: string, ['__proto__']: number, anyOf: string }),
    'breaking properties constructor',
    'breaking type title',
    'breaking type __proto__',
  ],
  'a schema that moves to $defs': [object({ a: string }), using(object({ a: ref }), string)],
  'a changed definition': [using(object({ a: ref }), string), using(object({ a: ref }), number), 'breaking type a'],
  'an unused definition': [using({}, string), using({}, number)],
  'a recursive schema': [tree({ a: string }), tree({ a: number, b: string }), 'breaking type a'],
  'a new property of a nullable object': [
    using(nullable(ref), object({})),
    using(nullable(ref), object({ a: string })),
  ],
  'an unchanged union': [
    object({ a: { oneOf: [string, number] } }),
    object({ a: { oneOf: [{ ...string, title: 'A' }, number] }, b: string }),
  ],
  'a changed union': [{ oneOf: [string] }, { oneOf: [string, number] }, 'breaking oneOf '],
  'a definition that a union refers to': [
    using({ not: ref }, object({})),
    using({ not: ref }, object({ a: string })),
    'undecided not ',
  ],
  'a property named like an annotation in a union': [
    { not: object({ title: string }) },
    { not: object({ title: number }) },
    'undecided not ',
  ],
  'a new property below a union': [object({ a: object({}) }, either), object({ a: object({ b: string }) }, either)],
  'additionalProperties next to unevaluatedProperties': [
    { unevaluatedProperties: false },
    { unevaluatedProperties: false, additionalProperties: true },
    'undecided additionalProperties ',
  ],
  'a tuple': [{ items: [string] }, { items: string }, 'undecided items '],
  'a reference to an anchor': [
    using({ $ref: '#item' }, { $anchor: 'item', ...string }),
    using({ $ref: '#item' }, { $anchor: 'item', ...number }),
    'undecided $ref ',
  ],
  'a pointer below a nested $id': [
    using(object({ a: using({ $id: 'urn:a', items: ref }, string) }), true),
    using(object({ a: using({ $id: 'urn:a', items: ref }, number) }), true),
    'undecided $ref a[]',
  ],
};

for (const [name, [before, after, ...expected]] of Object.entries(cases)) {
  test(`${name}: ${expected.length === 0 ? 'compatible' : expected[0].split(' ')[0]}`, () => {
    const findings = compareJsonSchemas(...JSON.parse(JSON.stringify([before, after])));
    assert.deepEqual(
      findings.map(({ kind, rule, field }) => `${kind} ${rule} ${field}`),
      expected,
    );
    for (const { field, message } of findings) assert.ok(message.startsWith(field || 'the record'), message);
  });
}

const names = ['a', 'title'];
const scalars = [null, true, 0, 1, 1.5, 2, '', 'a', 'ab'];
const count = fc.nat(2);

/** Keywords with subschemas of the given depth. A `$ref` appears only below a property or item, so it cannot loop. */
function keywords(depth, descended) {
  const types = ['null', 'integer', 'number', 'string', 'array', 'object'];
  const value = fc.constantFrom(...scalars, {}, { a: 1 }, [1]);
  const flat = {
    type: fc.subarray(types, { minLength: 1 }),
    enum: fc.uniqueArray(value, { minLength: 1, maxLength: 4 }),
    const: value,
    required: fc.shuffledSubarray(names),
    pattern: fc.constantFrom('a', 'b'),
    uniqueItems: fc.boolean(),
    description: fc.constantFrom('a', 'b'),
    ...Object.fromEntries(
      'minimum exclusiveMaximum minLength maxItems minProperties'.split(' ').map((k) => [k, count]),
    ),
    ...(descended && { $ref: fc.constantFrom('#', '#/$defs/item') }),
  };
  if (depth === 0) return flat;
  const [child, same] = [schema(depth - 1, true), schema(depth - 1, descended)];
  const list = fc.array(same, { minLength: 1, maxLength: 2 });
  return {
    ...flat,
    properties: fc.dictionary(fc.constantFrom(...names), child, { noNullPrototype: true }),
    patternProperties: child.map((member) => ({ '^a': member })),
    prefixItems: child.map((member) => [member]),
    items: child,
    additionalProperties: child,
    unevaluatedProperties: child,
    not: same,
    allOf: list,
    oneOf: list,
    anyOf: fc.oneof(
      list,
      same.map((member) => nullable(member).anyOf),
    ),
  };
}

function schema(depth, descended) {
  const choices = keywords(depth, descended);
  const weighted = [...Object.keys(choices), ...(depth > 0 ? Array(8).fill('properties') : [])];
  const entry = fc.oneof(...weighted.map((keyword) => fc.tuple(fc.constant(keyword), choices[keyword])));
  const objects = fc.array(entry, { maxLength: 3 }).map(Object.fromEntries);
  return fc.oneof({ weight: 1, arbitrary: fc.boolean() }, { weight: 6, arbitrary: objects });
}

/** Sets or deletes one keyword of one subschema, or adds the optional property `added` to it. */
function mutate(document, { position, operation, donor }) {
  const copy = JSON.parse(JSON.stringify(document));
  const targets = [copy, copy.$defs.item];
  for (const target of targets) {
    const { properties = {}, items, additionalProperties, not, allOf = [], anyOf = [], oneOf = [] } = target;
    targets.push(
      ...[...Object.values(properties), items, additionalProperties, not, ...allOf, ...anyOf, ...oneOf].filter(
        (member) => typeof member === 'object',
      ),
    );
  }
  const target = targets[position % targets.length];
  const present = Object.keys(target).filter((keyword) => keyword !== '$defs');
  if (operation === 'delete') delete target[present[position % present.length]];
  else if (operation === 'add') target.properties = { ...target.properties, added: donor };
  else
    for (const [keyword, value] of Object.entries(donor).slice(0, 1))
      if (keyword !== 'properties') target[keyword] = value;
  return copy;
}

for (const mode of ['full', 'backward'])
  test(`the validator confirms every compatible verdict, for records without a new property (${mode})`, async (t) => {
    const { record } = fc.letrec((tie) => ({
      record: fc.oneof(
        { maxDepth: 3, depthSize: 'xlarge' },
        fc.constantFrom(...scalars),
        fc.array(tie('record'), { maxLength: 2 }),
        fc.dictionary(fc.constantFrom(...names, 'other'), tie('record'), { maxKeys: 3, noNullPrototype: true }),
      ),
    }));
    const records = [...scalars, {}, { a: 1 }, [1], ...(await fc.sample(record, 1500))];
    const ajv = new Ajv2020({ strict: false, validateSchema: false, code: { optimize: false } });
    const verdicts = (document) => {
      const validate = ajv.compile(document);
      try {
        return records.map((value) => validate(value));
      } catch {
        // Ajv itself throws on some schemas that have patternProperties next to a union.
        return fc.pre(false);
      }
    };
    const objects = schema(2, false).filter((candidate) => typeof candidate === 'object');
    const mutation = fc.record({
      position: fc.nat(1000),
      operation: fc.constantFrom('delete', 'add', 'set', 'set'),
      donor: schema(1, false),
    });
    const counts = { compatible: 0, breaking: 0, undecided: 0 };
    const property = fc.property(objects, objects, mutation, (root, item, change) => {
      const before = using(root, item);
      const after = mutate(before, change);
      fc.pre(JSON.stringify(before) !== JSON.stringify(after));
      const [first] = compareJsonSchemas(before, after, mode);
      counts[first?.kind ?? 'compatible']++;
      if (first !== undefined) return;
      const [old, now] = [verdicts(before), verdicts(after)];
      // A subschema that is set can declare one of the names as a new optional property.
      const mayDeclare = change.operation === 'set' && /"(properties|\$ref)"/.test(JSON.stringify(change.donor));
      const isExempt = (value) => mayDeclare && names.some((name) => JSON.stringify(value).includes(`"${name}":`));
      const witness = records.find(
        (value, index) => old[index] !== now[index] && (mode === 'full' || old[index]) && !isExempt(value),
      );
      assert.equal(witness, undefined, JSON.stringify({ before, after, witness }));
    });
    await fc.assert(property, { numRuns: 1500 });
    assert.ok(
      Object.values(counts).every((seen) => seen >= 50),
      JSON.stringify(counts),
    );
    t.diagnostic(JSON.stringify(counts));
  });
