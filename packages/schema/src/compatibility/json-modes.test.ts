/** What each compatibility mode allows, above all inside unions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { compileJsonSchema } from '../json-validator.ts';
import { compareJsonSchemas } from './json-schema.ts';

const [string, number, integer, none] = ['string', 'number', 'integer', 'null'].map((type) => ({ type }));
const open = (properties, ...required) => ({ type: 'object', properties, required });
const closed = (...given) => ({ ...open(...given), additionalProperties: false });
const tagged = (kind, more) => closed({ kind: { const: kind }, ...more }, 'kind');
const loose = (kind, more) => open({ kind: { const: kind }, ...more });
const oneOf = (...branches) => ({ oneOf: branches });
const anyOf = (...branches) => ({ anyOf: branches });
const [a, b, note] = [tagged('a'), tagged('b'), { note: string }];
const withNote = (build) => [build({}), build(note)];
const copy = (value) => JSON.parse(JSON.stringify(value));

/** By the modes that allow them. */
const changes = {
  'full,backward': {
    'a field in a reordered variant': [oneOf(a, b), anyOf(b, tagged('a', note))],
    'a field in a nullable union': withNote((more) => anyOf(oneOf(tagged('a', more), b), none)),
    'a field in a recursive variant': withNote((more) => oneOf(tagged('a', { next: { $ref: '#' }, ...more }), b)),
    'a field in a variant with an optional tag': withNote((more) => oneOf(loose('a', more), loose('b', note))),
    'a field next to a union': withNote((more) => ({ ...open(more), ...oneOf(loose('a'), loose('b')) })),
    'a field in an intersection': withNote((more) => ({ allOf: [loose('a'), open(more)] })),
    'a field in a tuple': withNote((more) => ({ prefixItems: [closed(more)] })),
    'another spelling of nullable': [{ ...a, nullable: true }, anyOf(tagged('a', note), none)],
  },
  backward: {
    'a new variant': [oneOf(a), oneOf(b, a)],
    'a new variant whose tag the parent requires': [[], [loose('b')]].map((more) => ({
      ...open({}, 'kind'),
      ...oneOf(loose('a'), ...more),
    })),
    'a first union': [string, anyOf(string, none)],
    'a new enum value': [{ const: 1 }, { enum: [1, 2] }],
    'a new key of a map': [{ propertyNames: { enum: ['a'] } }, { propertyNames: { enum: ['a', 'b'] } }],
    'wider numbers': [
      { ...integer, exclusiveMinimum: 0, multipleOf: 4 },
      { ...number, minimum: 0, multipleOf: 2 },
    ],
    'a field that becomes optional': [closed(note, 'note'), closed(note)],
    'a field removed from an open object': [open(note), open({})],
  },
  '': {
    'a removed variant': [oneOf(a, b), oneOf(a)],
    'a removed catch-all variant': [anyOf(open({}), open(note)), open(note)],
    'a new variant that overlaps': [oneOf(loose('a')), oneOf(loose('a'), loose('b'))],
    'a field that makes variants overlap': withNote((more) => oneOf(closed(more), closed(note, 'note'))),
    'a field that the parent describes': withNote((more) => ({ ...open({ note: number }), ...anyOf(open(more)) })),
    'a field removed from a closed object': [closed(note), closed({})],
    'a union that contains itself': [string, anyOf(none, { $ref: '#' }, string)],
  },
};

for (const [modes, cases] of Object.entries(changes)) {
  for (const [name, versions] of Object.entries(cases)) {
    test(`${name} is allowed by ${modes || 'no mode'}`, () => {
      assert.equal(
        ['full', 'backward'].filter((mode) => compareJsonSchemas(...copy(versions), mode).length === 0).join(),
        modes,
      );
    });
  }
}

test('a finding names the field inside a variant, or the variant', () => {
  const findings = compareJsonSchemas(oneOf(tagged('a', note), b), oneOf(tagged('a', { note: number })));
  assert.deepEqual(
    findings.map(({ message }) => message.split(/[,;]/)[0]),
    ['the record no longer allows the variant with kind "b"', 'note changed type from string to number'],
  );
});

const leaves = [
  string,
  number,
  integer,
  none,
  { type: ['string', 'null'] },
  { const: 'a' },
  { enum: ['a', 'b', 1] },
  ...['minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum', 'multipleOf'].flatMap((keyword) =>
    [1, 2].map((limit) => ({ ...number, [keyword]: limit })),
  ),
  ...['minLength', 'maxLength'].flatMap((keyword) => [1, 2].map((limit) => ({ ...string, [keyword]: limit }))),
];

/** Builds a schema from a list of choices, so that changing one choice gives a similar schema. Its objects are closed. */
function build(choices, offset = 0, depth = 2) {
  const pick = (slot, options) => options[choices[(offset + slot) % choices.length] % options.length];
  const child = (slot) => build(choices, offset * 3 + slot * 5, depth - 1);
  const shape = depth === 0 ? 'leaf' : pick(0, ['leaf', 'object', 'object', 'oneOf', 'oneOf', 'anyOf', 'allOf']);
  if (shape === 'leaf') return pick(1, leaves);
  if (shape !== 'object')
    return {
      [shape]: pick(1, [[1], [1, 2], [2, 1], [1, 2, 3]]).map(child),
      ...pick(2, [{}, {}, { required: ['kind'] }]),
    };
  const more = pick(2, [{}, { x: child(1) }, { x: child(2) }, { x: { $ref: '#' } }]);
  return closed(
    { kind: { enum: pick(1, [['a'], ['b'], ['a', 'b']]) }, ...more },
    ...pick(3, [[], ['kind'], ['kind', 'x']]),
  );
}

test('the validator confirms every compatible verdict on unions', async (t) => {
  const scalars = [null, 0, 1, 1.5, 2, 3, '', 'a', 'b', 'ab', 'abc'];
  const wrap = (values) => [
    ...scalars,
    ...[undefined, 'a', 'b'].flatMap((kind) => [undefined, ...values].map((x) => ({ kind, x }))),
  ];
  const records = copy(wrap(wrap(scalars)));
  const counts = { full: 0, backward: 0 };
  const confirm = (before, after) => {
    if (JSON.stringify(before) === JSON.stringify(after)) return;
    const mode = ['full', 'backward'].find((each) => compareJsonSchemas(before, after, each).length === 0);
    if (mode === undefined) return;
    counts[mode]++;
    const [old, now] = [before, after].map(compileJsonSchema);
    for (const record of records) {
      // Only x can be a new property.
      const mustAgree = !old(record) || (mode === 'full' && record?.x === undefined);
      if (mustAgree && !old(record) !== !now(record)) assert.fail(JSON.stringify({ mode, before, after, record }));
    }
  };
  for (const before of leaves) for (const after of leaves) confirm(before, after);
  const choice = fc.noBias(fc.nat(1_000));
  const property = fc.property(
    fc.array(choice, { minLength: 23, maxLength: 23 }),
    choice,
    choice,
    (choices, at, value) => confirm(copy(build(choices)), copy(build(choices.with(at % choices.length, value)))),
  );
  await fc.assert(property, { numRuns: 2_500 });
  assert.ok(counts.full >= 20 && counts.backward >= 100, JSON.stringify(counts));
  t.diagnostic(JSON.stringify(counts));
});
