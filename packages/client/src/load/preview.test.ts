import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clean, savedAs } from '@fleetmq/record/testing/saved-csv';
import * as fc from 'fast-check';
import { previewLoad } from './preview.ts';

const preview = (text, csv = {}, more = {}) => previewLoad(Buffer.from(text), { format: 'csv', csv, ...more });
const read = async (text, csv = {}, more = {}) => (await preview(text, csv, more)).first;
const column = async (cells: string[], delimiter = ';', csv = {}) => {
  const text = ['v', ...cells].map((cell, index) => `k${index}${delimiter}"${cell}"\n`).join('');
  return (await read(text, csv)).map((json) => /"v":(.*)}/.exec(json)[1]).join(' ');
};

for (const [name, text] of Object.entries(savedAs)) {
  test(`CSV with ${name} is read like a clean file`, async () => assert.deepEqual(await read(text), clean));
}

test('accepts unusual headers that are unambiguous', async () => {
  const firstRecords = {
    'land,2023,2024\nPeru,5,7\n': '{"land":"Peru","2023":5,"2024":7}',
    'who,grade\n\nAda,n/a\nBo,4\nCy,5\n': '{"who":"Ada","grade":null}',
    'who,n\nAda,4\nBo,absent\nCy,5\nDi,6\n': '{"who":"Ada","n":"4"}',
    'who,EU,NA\nAda,4,5\n': '{"who":"Ada","EU":4,"NA":5}',
    ',value\n0,x\n1,y': '{"column_1":0,"value":"x"}',
    'a,,a,__proto__\n1,2,3,4': '{"a":1,"column_2":2,"a_2":3,"__proto__":4}',
    'city\nOslo\nA; B\nRome\nBern': '{"city":"Oslo"}',
    'from,to\nOslo,Rome\nBern,Riga\n': '{"from":"Oslo","to":"Rome"}',
    'Routes\n\nfrom,to\nOslo,Rome\n': '{"from":"Oslo","to":"Rome"}',
    'id,tags\n1,a;b;c\n2,d;e;f\n': '{"id":1,"tags":"a;b;c"}',
    'id\tnote\n1\t"two\nlines"\n': '{"id":1,"note":"two\\nlines"}',
  };
  for (const [text, record] of Object.entries(firstRecords)) assert.equal((await read(text))[0], record);
  assert.deepEqual([await read(''), await read('a,b\n')], [[], []]);
});

/** A file, and for each remedy that its error offers, the first record that following it gives. */
const doubts = [
  [Buffer.from('\ufeffa,b\n1,2\n', 'utf16le'), { encoding: '{"a":1,"b":2}' }],
  [Buffer.from('Maß;Art\nM;x\nL;y\n', 'latin1'), { encoding: '{"Maß":"M","Art":"x"}' }],
  [
    '2024-01-05,Tea,4.20\n2024-01-06,Gas,51\n',
    { columns: '{"column_1":"2024-01-05","column_2":"Tea","column_3":4.20}' },
  ],
  ['Rent,2000\nFuel,51\n', { columns: '{"column_1":"Rent","column_2":2000}' }],
  ['author\nLee, Ann\nRoy, Bo\n', { delimiter: '{"author":"Lee, Ann"}' }],
  [
    'Source,Census,\n\nDate,2024-03-01,\n\nTown,2021,2022,\nUlm,4,5,\n',
    { headerLine: '{"Town":"Ulm","2021":4,"2022":5}' },
  ],
  ['Source,Census,,\nTown,Code,2021,2022\nUlm,U,4,5\n', { headerLine: '{"Town":"Ulm","Code":"U","2021":4,"2022":5}' }],
  ['Source,Census\ntown,size\nUlm,4\nHof,5\n', { headerLine: '{"town":"Ulm","size":4}' }],
  ['Sales, May\na,b,c\n1,2,3\n', { headerLine: '{"a":1,"b":2,"c":3}' }],
  ['a;b, c\nx;1,5\n', { delimiter: '{"a":"x","b, c":1.5}' }],
  ['id\tsay\n1\t"Go\n2\t3"\n', { quoting: '{"id":1,"say":"\\"Go"}' }],
  ['id\tsay\n1\t"Go" now\n', { quoting: '{"id":1,"say":"\\"Go\\" now"}' }],
  ['id,n\n1,2\n\n(1 row)\nDone\n', { skipFooter: '{"id":1,"n":2}' }],
  ['id,n\n1\n2,3\n', { padRows: '{"id":1,"n":null}' }],
  ['k;n\na;1.250\nb;7\n', { decimalMark: '{"k":"a","n":1.250}', textColumns: '{"k":"a","n":"1.250"}' }],
  ['k\tn\na\t1.250\nb\t980\n', { decimalMark: '{"k":"a","n":1.250}' }],
  ['n;day\n1.250;24.12\n980;31.01\n', { textColumns: '{"n":"1.250","day":24.12}' }],
  [
    'lat;price\n48.137;3,50\n',
    { pointColumns: '{"lat":48.137,"price":3.50}', decimalMark: '{"lat":48137,"price":3.50}' },
  ],
  ['Ann,,x\nBo,12,y\n', { columns: '{"column_1":"Ann","column_2":null,"column_3":"x"}' }],
  ['Ann,NA\nBo,12\n', { columns: '{"column_1":"Ann","column_2":null}' }],
  ['Account,Main\nCurrency,EUR\nwho,n\nAda,5\nBo,6\n', { headerLine: '{"who":"Ada","n":5}' }],
  ['Account,Main\nYear,2024\nid,n\n1,5\n2,6\n', { headerLine: '{"id":1,"n":5}' }],
  [
    '# CO2\n# by: A, B, C\n#\nyear,mean,unc\n1959,3.5,1\n1960,3.6,1\n',
    { headerLine: '{"year":1959,"mean":3.5,"unc":1}' },
  ],
  ['Sales, 2024\nname,city\nAnn,Rome\nBo,Oslo\n', { headerLine: '{"name":"Ann","city":"Rome"}' }],
  ['"mpg"\t"cyl"\n"Mazda"\t21\t6\n', { columns: '{"row_name":"Mazda","mpg":21,"cyl":6}' }],
  ['k,n\na,"1,250"\nb,7\n', { decimalMark: '{"k":"a","n":1250}' }],
];

test('rejects an ambiguous file, and suggests remedies that work', async () => {
  for (const [text, results] of doubts) {
    const error = await preview(text).catch((thrown) => thrown);
    assert.equal(error.code, 'INVALID_REQUEST', `${text} gave ${error.first}`);
    for (const [option, record] of Object.entries(results)) {
      const remedy = error.remedies.find((each) => each.option === option);
      assert.ok(remedy, `${text}: ${error.message}`);
      const setting = { [option]: remedy.value, ...(remedy.and && { [remedy.and.option]: remedy.and.value }) };
      assert.equal((await (option === 'encoding' ? read(text, {}, setting) : read(text, setting)))[0], record);
    }
  }
});

test('faults without a remedy name their line and cause', async () => {
  const faults = [
    ['a,b\r\n1,"x\r\ny"\r\n\r\n2,x,y\n', /^line 5: the row has 3 cells, but the header on line 1 has 2/],
    ['a,b\n1,2\na,b\n3,4\n', /^line 3: the header row appears again/],
    ['"Sales" report\na,b\n1,2\n', /^line 1: text follows the closing quote/],
    ['id,t\n1,"say \\"hi\\", ok"\n', /^line 2: a backslash does not escape a quote in CSV: replace each \\" with ""$/],
    [',0,1\n0,0.5,0.25\n', /\["", "0", "1"\] looks like data/],
    ['a,b\n1,x\0\n', /^line 2: the text contains a NUL byte: .* to UTF-8$/],
    ['{"a":1,"b":2}\n', /looks like JSON/],
    ['["a",1]\n["b",2]\n', /looks like JSON/],
  ];
  for (const [text, message] of faults) await assert.rejects(preview(text), { message });
  await assert.rejects(preview('a,b\n1,2', { textColumns: ['c'] }), /"c" is not in the header/);
  await assert.rejects(preview('1\n{\n', {}, { format: 'ndjson' }), { line: 2, message: /invalid JSON/ });
});

test('options name the columns, and skip units and lines that cannot be parsed', async () => {
  const units = 'who,mass\n,kg\nAda,60\nBo,70\n';
  await assert.rejects(preview(units), /to skip a row of units/);
  assert.equal((await read(units, { headerLine: 2, columns: ['who', 'mass'] }))[0], '{"who":"Ada","mass":60}');
  assert.deepEqual(await read('x,y\n1,2\n', { columns: ['a', 'b'], headerLine: 1 }), ['{"a":1,"b":2}']);
  assert.deepEqual(await read('"open\na,b\n1,2\n"end\n', { headerLine: 2, skipFooter: 1 }), ['{"a":1,"b":2}']);
});

test('all cells of a column get the same type and number format', async () => {
  assert.equal(await column(['3,50', '1.250', '12.000,5', '7']), '3.50 1250 12000.5 7');
  assert.equal(await column(['1,250', '1,234.5', '.5'], ','), '1250 1234.5 0.5');
  assert.equal(await column(['1.250', '9007199254740993', '1.2E+10'], ','), '1.250 9007199254740993 1.2E+10');
  assert.equal(await column(['1 250,5', '2 000']), '1250.5 2000');
  assert.equal(await column(['1.250', '1,5'], ';', { decimalMark: ',' }), '1250 1.5');
  assert.equal(await column(['True', 'FALSE', '', 'NA']), 'true false null null');
  assert.equal(await column(['1,950,000', '1,250'], ','), '1950000 1250');
  assert.equal(await column(['1.234.567', '12.000'], '\t'), '1234567 12000');
  assert.equal(await column(['1e-05', '2e5'], ','), '1e-05 2e5');
  assert.equal(await column(['0.5', '2e5'], ','), '0.5 2e5');
  assert.equal(await column(['x', '-999'], ',', { nullValues: ['-999'] }), '"x" null');
  const texts = [
    ['100,200,300', '101,102,103'],
    ['10115', '01067'],
    ['1.5', '1,5'],
    ['1', 'true'],
    ['12', '12E3'],
    ['NA', 'DE'],
    ['170 555 123'],
    ['10.100.200.101'],
  ];
  for (const cells of texts) assert.equal(await column(cells), cells.map((cell) => `"${cell}"`).join(' '));
  assert.equal(await column(['1,2', '3,4'], ','), '"1,2" "3,4"');
  assert.deepEqual(await read('a;b\n1,250;2,5\n'), ['{"a":1.250,"b":2.5}']);
});

test('reports a surprising column format, with an option that changes it', async () => {
  const results = [
    ['v\tk\n1.250\ta\n12.500\tb\n', 'assumed', 1250],
    ['v\tk\n1.254\ta\n5\tb\n', 'assumed', 1254],
    ['v;k\n1,250;2,5\n', 'assumed', 1250],
    ['v,k\n"950,000",a\n"1,250",b\n', 'textBecause', 950_000],
    ['v,k\n9.5,a\n..,b\n..,c\n..,d\n', 'textBecause', 9.5],
    ['v;k\n1.5;2,5\n', 'textBecause', 1.5, { decimalMark: ',' }],
  ];
  for (const [text, note, value, csv] of results) {
    const [{ remedy, [note]: cells }] = (await preview(text, csv)).columns;
    assert.ok(cells, text);
    const { first, columns } = await preview(text, { ...csv, [remedy.option]: remedy.value });
    assert.deepEqual([JSON.parse(first[0]).v, columns[0][note]], [value, undefined]);
  }
});

test('rows without values, and delimiters that are not detected, are reported', async () => {
  for (const text of ['a,b\n1,2\n,\n\n3,4\n', 'x\n1\n""\n3\n']) {
    const { count, examples } = (await preview(text)).csv.emptyRows;
    assert.deepEqual([count, examples[0].line], [1, 3]);
  }
  for (const text of ['a b\n1 2\n', 'a}b\n1}2\n']) {
    const delimiter = (await preview(text)).csv.otherDelimiter;
    assert.deepEqual(await read(text, { delimiter }), ['{"a":1,"b":2}']);
  }
  assert.deepEqual(await read('a b c\n1  "x y"\n', { delimiter: ' ' }), ['{"a":1,"b":null,"c":"x y"}']);
});

test('a file is typed from all of its rows and a stream from a sample, and both report the odd cells', async () => {
  const text = `n,zip,late\n${`1,10115,${' '.repeat(100)}\n`.repeat(12_000)}NA,01067,5\n`;
  const cells = (cell) => ({ count: 1, examples: [{ line: 12_002, text: cell }] });
  const file = await preview(text);
  assert.deepEqual([file.records, file.first[0]], [12_001, '{"n":1,"zip":"10115","late":null}']);
  assert.deepEqual([file.columns[0].missing, file.columns[1].textBecause], [cells('NA'), cells('01067')]);
  const stream = await previewLoad(new Blob([text]).stream(), { format: 'csv' });
  assert.deepEqual(
    stream.columns.map(({ type }) => type),
    ['number', 'number', 'number'],
  );
  assert.deepEqual([stream.records, stream.columns[1].misfits], [12_001, cells('01067')]);
});

test('an ambiguity after the sample offers only options that leave earlier rows unchanged', async () => {
  const text = `n;pad\n${`1;${'x'.repeat(100)}\n`.repeat(12_000)}1.250;x\n`;
  const { line, remedies } = await previewLoad([text].values(), { format: 'csv' }).catch((thrown) => thrown);
  assert.deepEqual([line, remedies.map(({ value }) => value)], [12_002, ['.', ',']]);
});

test('cells survive quoting, wherever the input is cut', async () => {
  const cell = fc
    .string({ unit: fc.constantFrom('a', 'é', ' ', ',', ';', '"', '\n', '\r'), maxLength: 5 })
    .map((text) => `x${text}`);
  const property = fc.property(
    fc.array(fc.tuple(cell, cell), { maxLength: 5 }),
    fc.integer({ min: 1, max: 9 }),
    async (rows, size) => {
      const lines = rows.map((cells) => cells.map((text) => `"${text.replaceAll('"', '""')}"`).join());
      const bytes = Buffer.from(['a,b', ...lines].join('\r\n'));
      const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
        bytes.subarray(at * size, (at + 1) * size),
      );
      const { first } = await previewLoad(pieces.values(), { format: 'csv' });
      assert.deepEqual(
        first,
        rows.map(([a, b]) => JSON.stringify({ a, b })),
      );
    },
  );
  await fc.assert(property);
});
