import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { recordToJson } from '@fleetmq/client/formats';
import { testSeed } from '@fleetmq/shared/testing/seed';
import * as fc from 'fast-check';
import { escapeBytes } from '../output/escape.ts';
import { compileFormat } from './format.ts';
import { RecordReader } from './record-reader.ts';

const bytes = (text) => Buffer.from(text);

async function read(input, options) {
  const reader = new RecordReader('t', options);
  const records = [];
  for await (const some of reader.read(Readable.from([Buffer.from(input)]))) records.push(...some);
  return { records, values: records.map(({ value }) => value && `${value}`), notes: reader.notes() };
}

test('consume formats', () => {
  const headers = [
    { key: 'h', value: bytes('1') },
    { key: '\x1b', value: Uint8Array.of(0xff) },
  ];
  const record = {
    topic: 't',
    partition: 1,
    offset: 7,
    timestampMs: 5,
    keyBytes: bytes('k'),
    valueBytes: bytes('v\n'),
    headers,
  };
  const format = (text, of = record, show) => Buffer.from(compileFormat(text, show)(of)).toString('latin1');
  assert.equal(format('%t %p %o %k=%s [%h] %T %K %S%%\\t\\0'), 't 1 7 k=v\n [h=1,\x1b=\xff] 5 1 2%\t\0');
  assert.equal(format('%s %h\\n', record, escapeBytes), 'v\\n h=1,\\x1b=\\xff\n');
  assert.equal(format('<%s> %S', { headers: [] }), '<> -1');
  assert.throws(() => compileFormat('%x'), /unknown "%x"/);
  assert.throws(() => compileFormat('a\\'), /unknown "\\"/);
});

test('every record that consume prints is read back unchanged', async () => {
  const text = fc.oneof(
    fc.string({ unit: 'binary' }),
    fc.json(),
    fc.constantFrom('\ufeffa', '{"base64":"YQ=="}', '\u2028\r'),
  );
  const blob = fc.oneof(fc.uint8Array(), text).map((each) => Buffer.from(each));
  const stored = fc.record({
    key: fc.option(blob),
    value: fc.option(blob),
    headers: fc.array(fc.record({ key: text, value: blob })),
    partition: fc.nat(9999),
    timestampMs: fc.oneof(fc.integer(), fc.constant(1_796_083_200_000)),
  });
  await fc.assert(
    fc.property(stored, async (record) => {
      const fields = { keyBytes: record.key ?? undefined, valueBytes: record.value ?? undefined };
      const { records, notes } = await read(recordToJson({ ...record, ...fields, topic: 'source', offset: 3 }), {
        ndjson: true,
      });
      const [{ key = null, value, headers = [], partition, timestamp }] = records;
      const again = { key, value, partition, timestampMs: timestamp };
      assert.deepEqual(
        { ...again, headers: headers.map(([key, value]) => ({ key, value })) },
        { ...record, headers: record.headers.map((each) => ({ ...each })) },
      );
      assert.deepEqual(notes, []);
    }),
    { seed: testSeed },
  );
});

test('JSON is stored digit for digit, and options apply to JSON records', async () => {
  const line =
    '{"key":9007199254740993,"value":{"id": 1234567890123456789,"x":1.0},"headers":{"n":1e3},"partition":1.0,"timestamp":"2026-12-01T10:00:00Z"}';
  const [record] = (await read(line, { ndjson: true, header: [['a', 'b']] })).records;
  assert.deepEqual(record, {
    topic: 't',
    key: bytes('9007199254740993'),
    value: bytes('{"id":1234567890123456789,"x":1.0}'),
    headers: [
      ['n', bytes('1e3')],
      ['a', 'b'],
    ],
    partition: 1,
    timestamp: Date.UTC(2026, 11, 1, 10),
    context: { line: 1, index: 0 },
  });
  const { records, notes } = await read('{"value":"","partition":1,"topic":"u"}', {
    ndjson: true,
    tombstones: true,
    partition: 2,
  });
  assert.deepEqual([records[0].value, records[0].partition], [null, 2]);
  assert.match(notes[0], /names the topic u, but every record went to t/);
  assert.deepEqual((await read('[\n {"id": 1e400},\n "a"\n]', { jsonValues: true })).values, ['{"id":1e400}', '"a"']);
});

test('a JSON record that would lose or change data is refused, with its line', async () => {
  const cases = [
    ['{"sensor":"s1","value":21.5,"unit":"C"}', /unknown fields "sensor", "unit"/],
    ['{"value":1,"value":2}', /"value" appears twice/],
    ['{"key":"k"}', /no "value" field/],
    ['"text"', /expected an object/],
    ['{"value":', /invalid JSON/],
    [Buffer.from('{"value":"caf\xe9"}', 'latin1'), /not UTF-8/],
    ['{"value":"\\ud800"}', /surrogate/],
    ['{"value":{"base64":"a*b"}}', /invalid base64/],
    ['{"value":{"base64":"YQ==YQ=="}}', /invalid base64/],
    ['{"value":1,"partition":-1}', /invalid partition/],
    ['{"value":1,"headers":[["a"]]}', /invalid header/],
    ['{"value":1,"headers":"a=b"}', /invalid header/],
    ['{"value":1,"timestamp":1798270000}', /looks like seconds/],
    ['{"value":1,"timestamp":"12.01.2026"}', /ambiguous/],
    ['{"value":1,"timestamp":true}', /invalid time/],
  ];
  for (const [line, reason] of cases) {
    await assert.rejects(
      read(Buffer.concat([bytes('{"value":"a"}\n\n'), Buffer.from(line)]), { ndjson: true }),
      (error) => {
        assert.match(error.message, /^line 3: /);
        assert.match(error.message, reason);
        return true;
      },
    );
  }
});

test('blank lines are skipped and counted, unless they mean something', async () => {
  const input = 'a\n\n \nb\n';
  const skipped = await read(input, {});
  assert.deepEqual(skipped.values, ['a', 'b']);
  assert.match(skipped.notes[0], /^skipped 2 blank lines/);
  assert.deepEqual((await read(input, { keepBlankLines: true })).values, ['a', '', ' ', 'b']);
  assert.deepEqual((await read(input, { raw: true })).values, ['a', '', ' ', 'b']);
  assert.deepEqual((await read(input, { tombstones: true, key: 'k' })).values, ['a', null, ' ', 'b']);
  assert.deepEqual((await read('k\t\n\n\t\n', { tombstones: true, keySeparator: '\\t' })).values, [null, null]);
});

test('a JSON document is not cut into lines', async () => {
  for (const input of ['[\n{"a":1}\n]', '[{"a":1},\n{"a":2}]', '{\n"a":1\n}']) {
    await assert.rejects(read(input, {}), /JSON that spans several lines/);
  }
  assert.match((await read('[{"a":1},{"a":2}]\n', {})).notes[0], /--json-values/);
  assert.deepEqual((await read('[INFO] a\n{"a":1}\n', {})).values, ['[INFO] a', '{"a":1}']);
});

test('UTF-16 without a byte order mark, and UTF-32, are refused with the options that read them', async () => {
  const utf16 = Buffer.from('{}\n{}', 'utf16le');
  const utf32 = Buffer.from('\ufeff\0a\0', 'utf16le');
  const refusal = { message: 'line 1: the text contains a NUL byte', advice: /--encoding utf-16le.*UTF-32.*--raw/ };
  for (const input of [utf16, Buffer.from(utf16).swap16(), utf32]) await assert.rejects(read(input, {}), refusal);
  await assert.rejects(read(utf16, { jsonValues: true }), refusal);
  assert.deepEqual((await read(utf16, { encoding: 'utf-16le' })).values, ['{}', '{}']);
  assert.deepEqual((await read('\0a', { raw: true })).values, ['\0a']);
});
