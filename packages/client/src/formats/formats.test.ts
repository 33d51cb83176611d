import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testSeed } from '@fleetmq/shared/testing/seed';
import * as fc from 'fast-check';
import { previewLoad } from '../load/preview.ts';
import { csvField, isExport, readExportedRecord, recordToJson } from './index.ts';

const bytes = (text) => new TextEncoder().encode(text);
const exported = { topic: 't', partition: 0, offset: 1, timestamp: 2, key: null, value: 'v' };
const line = (changes) => JSON.stringify({ ...exported, ...changes });

test('CSV preserves digits, distinguishes null from empty, and escapes formulas unless the guard is off', () => {
  const cases = [
    ['18446744073709551615', '18446744073709551615'],
    ['-5', '-5'],
    ['"-5"', '-5'],
    ['null', ''],
    ['""', '""'],
    ['"a,\\"b\\"\\n"', '"a,""b""\n"'],
    ['{"a":1}', '"{""a"":1}"'],
    ['"a;=1"', '"a;=1"'],
    ...['=1+1', '+1', '-1+1', '@SUM(A1)', ' =1'].map((text) => [JSON.stringify(text), `'${text}`]),
    ['"\\t=1"', '"\'\t=1"'],
  ];
  for (const [json, field] of cases) assert.equal(csvField(json), field);
  assert.equal(csvField('"+49 30 123"', { formulaGuard: false }), '+49 30 123');
});

test('every exported record is recognized and read back unchanged', async () => {
  const text = fc.oneof(fc.string({ unit: 'binary' }), fc.json(), fc.constantFrom('\ufeff\u2028', '{"base64":"YQ=="}'));
  const blob = fc.oneof(fc.uint8Array(), text.map(bytes));
  const stored = fc.record({
    timestampMs: fc.integer(),
    keyBytes: fc.option(blob, { nil: undefined }),
    valueBytes: fc.option(blob, { nil: undefined }),
    headers: fc.array(fc.tuple(text, blob).map(([key, value]) => ({ key, value }))),
  });
  const property = fc.property(stored, (fields) => {
    const record = { topic: 't', partition: 1, offset: 2, ...fields };
    assert.equal(isExport(recordToJson(record), true), true);
    assert.deepEqual(readExportedRecord(recordToJson(record)), record);
  });
  await fc.assert(property, { seed: testSeed });
});

test('recognizes a file as an export only if it has exactly the exported fields', () => {
  const others = [{ unit: 'C' }, { value: 21.5 }, { value: { a: 1 } }, { offset: undefined }, { timestamp: '2030' }];
  for (const text of ['', 'a,b', '{"key":"k","value":"v"}', '{"results":[\n{"n":1}', ...others.map(line)]) {
    assert.equal(isExport(text, true), false, text);
  }
  for (const text of [`\ufeff\n${line()}\r\n`, `{"results":[\n${line()},\n`]) assert.equal(isExport(text, false), true);
  for (const text of ['', '{"topic"', '{"results":[\n']) assert.equal(isExport(text, false), undefined);
});

test('a line that is not an exported record is refused with its cause', async () => {
  const cases = [
    ['{"value":"v"}', /^line 3: not an exported record: it has no "topic"/],
    [line({ value: { base64: 'a*' } }), /^line 3: .*invalid value/],
    [line({ key: '\ud800' }), /^line 3: .*invalid key/],
    [line({ headers: [['a']] }), /^line 3: .*invalid headers/],
    [line({ timestamp: 2 ** 50 }), /^line 3: .*years 1 to 9999/],
    [line().slice(0, -1), /^line 3: .*not a complete JSON object/],
    [`{"results":[\n${line()},`, /ends inside its list/],
  ];
  for (const [text, message] of cases) {
    await assert.rejects(previewLoad(bytes(`${line()}\n\n${text}`), { format: 'records' }), { message });
  }
});
