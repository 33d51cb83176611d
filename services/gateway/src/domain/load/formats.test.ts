import assert from 'node:assert/strict';
import { test } from 'node:test';
import { afterValue, cellsOf, readNdjsonRow, scanRow } from '@fleetmq/record/rows';
import { clean, savedAs } from '@fleetmq/record/testing/saved-csv';
import { atOnce } from '@fleetmq/shared';
import { parse } from 'csv-parse/sync';
import * as fc from 'fast-check';
import { noProgress } from './checkpoint.ts';
import { csvReader } from './csv.ts';
import { findHeader } from './csv-header.ts';
import { Segment } from './segment.ts';

const defaults = { delimiter: '', headerLine: 0, decimalMark: '', padRows: false, textColumns: [] };

/** Returns each record's value, followed by the message of the fault if there is one. */
function read(bytes, readRow, firstRow = { position: 0, line: 1 }) {
  const limits = { rowBytesMax: 1000, recordBytesMax: 500 };
  const segment = new Segment({ from: noProgress, bytes, isLast: true, readRow, firstRow, unit: 'line', ...limits });
  atOnce(segment.read());
  const values = segment.records.map(({ value }) => Buffer.from(value).toString());
  return segment.fault === undefined ? values : [...values, segment.fault.message];
}

function readCsv(input, options = {}) {
  const [bytes, all] = [Buffer.from(input), { ...defaults, ...options }];
  try {
    const header = findHeader(bytes, true, all);
    for (let length = 0; length <= bytes.length; length++) {
      const early = findHeader(bytes.subarray(0, length), false, all);
      if (early !== undefined) assert.deepEqual(early, header, `the header after ${length} bytes`);
    }
    return header ? read(bytes, csvReader(header, all), { position: header.dataPosition, line: header.dataLine }) : [];
  } catch (error) {
    if (error.line === undefined) throw error;
    return [error.message];
  }
}

for (const [name, text] of Object.entries(savedAs)) {
  test(`CSV with ${name} loads like a clean file`, () => assert.deepEqual(readCsv(text), clean));
}

test('the header of an ordinary table is found after one row, and any other after 50', () => {
  const lineOf = (text) => findHeader(Buffer.from(text), false, defaults)?.line;
  assert.deepEqual([lineOf('a,b\n'), lineOf('a,b\nx,y\n')], [undefined, 1]);
  const titled = (rows) => `Prices\na,b\n${'1,2\n'.repeat(rows - 2)}`;
  assert.deepEqual([lineOf(titled(49)), lineOf(titled(50))], [undefined, 2]);
});

test('cells keep their digits, and only plain numbers and booleans stop being text', () => {
  const cells = { '007': '"007"', '9007199254740993': '9007199254740993', '1.10': '1.10', '1.2E+10': '1.2E+10' };
  Object.assign(cells, {
    '12E3': '"12E3"',
    '+49': '"+49"',
    '"1,5"': '"1,5"',
    TRUE: 'true',
    '': 'null',
    '5" x': '"5\\" x"',
  });
  for (const [cell, json] of Object.entries(cells))
    assert.deepEqual(readCsv(`a,b\nx,${cell}`), [`{"a":"x","b":${json}}`]);
  assert.deepEqual(readCsv('zip,n\n12345,1', { textColumns: ['zip'] }), ['{"zip":"12345","n":1}']);
  assert.deepEqual(readCsv('a;b\n1,234;1.234', { decimalMark: ',' }), ['{"a":1.234,"b":"1.234"}']);
});

test('every column gets a distinct name', () => {
  assert.deepEqual(readCsv('a,,a,a_2,__proto__\n1,2,3,4,5'), ['{"a":1,"column_2":2,"a_3":3,"a_2":4,"__proto__":5}']);
  assert.deepEqual(readCsv(',value\n0,x\n1,y'), ['{"column_1":0,"value":"x"}', '{"column_1":1,"value":"y"}']);
  assert.deepEqual(readCsv('city\nOslo\nA; B\nRome\nBern').at(1), '{"city":"A; B"}');
  assert.deepEqual(readCsv('a,b\n1,2\n1990,1991\n3,4', { headerLine: 3 }), ['{"1990":3,"1991":4}']);
  assert.deepEqual(readCsv('a,b,c\n1,2', { padRows: true }), ['{"a":1,"b":2,"c":null}']);
  assert.deepEqual([readCsv(''), readCsv('a,b\n')], [[], []]);
});

test('an invalid CSV row is reported with its line, after the rows before it', () => {
  const start = 'a,b\r\n1,"x\r\ny"\r\n\r\n';
  const faults = [
    ['2\n', /^line 5: the row has 1 cell, but the header on line 1 has 2; .*csv.pad_rows/],
    ['2,x,y\n', /^line 5: the row has 3 cells/],
    ['2,"x\n3,y\n', /^line 5: the quote that opens "x\n3,y\n is never closed/],
    ['2,"x\n3,"y"\n', /^line 5: text follows the closing quote/],
    ['a,b\n', /^line 5: the header row appears again/],
    ['2,\xe9\n', /^line 5: the text is not UTF-8/],
    [`2,${'x'.repeat(600)}\n`, /^line 5: a record needs 662 bytes/],
    [`2,"${'x\n'.repeat(600)}"\n`, /^line 5: it exceeds the gateway's load.row-bytes/],
  ];
  for (const [row, message] of faults) {
    const [first, fault, ...rest] = readCsv(Buffer.from(start + row, 'latin1'));
    assert.deepEqual([first, rest], ['{"a":1,"b":"x\\r\\ny"}', []]);
    assert.match(fault, message);
  }
});

test('a file that is not usable CSV is refused with the cause', () => {
  const refusals = [
    [Buffer.from('\ufeffa,b\n1,2\n', 'utf16le'), /^line 1: .* UTF-16 .* must be converted to UTF-8/],
    [Buffer.from('a,b\n1,2\n', 'utf16le'), /^line 1: the text contains a NUL byte/],
    ['PK\x03\x04\x14\0', /Office file/],
    ['Who,,What\nid,name,price\n1,x,2\n', /^line 1: either this row or line 2 could be the header/],
    [Buffer.from('Größe;Preis\nM;x\nL;y\n', 'latin1'), /^line 1: the text is not UTF-8/],
    ['1,2\n3,4\n', /^line 1: .* looks like data; add a header row .*, or set csv.header_line to 1 if/],
    ['a;b, c\nx;1,5\n', /^line 1: either .* the delimiter; set csv.delimiter to ";" to read/],
    ['{"a":1,"b":2}\n{"a":3,"b":4}\n', /looks like JSON/],
    ['Sales, May\na,b,c\n1,2,3\n', /^line 1: .*set csv.header_line to 2/],
    ['a;b\nx;1,234\n', /^line 2: 1,234 in column "b" .*csv.decimal_mark/],
  ];
  for (const [input, message] of refusals) assert.match(readCsv(input).join('|'), message);
  assert.match(readCsv('a,b\n1,2', { textColumns: ['c'] })[0], /"c", which is not in the header/);
});

test('rows and cells agree with csv-parse, wherever the input is cut', async () => {
  const cell = fc.string({ unit: fc.constantFrom('a', 'é', ' ', ',', ';', '"', '\n', '\r'), maxLength: 5 });
  const table = fc.array(fc.array(cell, { minLength: 2, maxLength: 4 }), { minLength: 1, maxLength: 5 });
  const written = (text) => (/[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  const property = fc.property(table, fc.constantFrom('\n', '\r\n', '\r'), (rows, ending) => {
    const bytes = Buffer.from(rows.map((cells) => cells.map(written).join(',')).join(ending));
    const found = [];
    for (let start = 0, end = 0; end <= bytes.length; end++) {
      const row = scanRow(bytes.subarray(0, end), start, end === bytes.length, ',');
      if (row === undefined) continue;
      found.push(cellsOf(row.bytes, ','));
      start = row.next;
      if (start < bytes.length) end--;
    }
    assert.deepEqual(found, parse(bytes, { relax_column_count: true, record_delimiter: ending }));
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

test('NDJSON lines are stored as written, up to the first invalid one', () => {
  const lines = read(Buffer.from('\ufeff{"id": 9007199254740993}\r\n\n 1.50 \r"x"\n{"a":}\n2\n'), readNdjsonRow);
  assert.deepEqual(lines.slice(0, 3), ['{"id": 9007199254740993}', '1.50', '"x"']);
  assert.match(lines.slice(3).join('|'), /^line 5: invalid JSON \(.*\): \{"a":\}$/);
  assert.match(read(Buffer.from('[\n1]'), readNdjsonRow)[0], /one complete value on each line/);
  assert.match(read(Buffer.from([0x1f, 0x8b, 8, 0]), readNdjsonRow)[0], /gzip/);
});

test('the JSON scanner accepts exactly what a strict decoder and JSON.parse accept', () => {
  const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
  const agrees = (bytes) => {
    let isValid = true;
    try {
      JSON.parse(utf8.decode(bytes));
    } catch {
      isValid = false;
    }
    assert.equal(afterValue(bytes, 0) === bytes.length, isValid, bytes.toString('latin1'));
  };
  const sample = Buffer.from(
    '{"a" :[-0.5e+3,10E2,\ttrue,false,null,{},[ ]],"\\u00e9\\n":"é€\u0800\ud7ff📏\u{10ffff}"}',
  );
  for (let at = 0; at < sample.length; at++) {
    agrees(Buffer.concat([sample.subarray(0, at), sample.subarray(at + 1)]));
    agrees(sample.subarray(0, at + 1));
    // Line endings are white space to JSON.parse, but end a row.
    for (let byte = 0; byte < 256; byte++) if (byte !== 10 && byte !== 13) agrees(Buffer.from(sample.with(at, byte)));
  }
  const deep = `${'['.repeat(200)}${']'.repeat(200)}`;
  assert.deepEqual(read(Buffer.from(deep), readNdjsonRow), [deep]);
});
