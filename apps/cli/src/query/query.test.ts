import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import stringWidth from 'string-width';
import { collectExpressions } from './arguments.ts';
import { TableLayout } from './table.ts';
import { markMistake } from './validate.ts';

test('expressions are split only at commas outside brackets and strings', () => {
  const entries = ['f(a, [1, 2], {"k": 1, "l": 2}) as x', '"a,\\",(" + \'b,\'', 'r"\\"', '"""a",b"""', 'sum(x, '];
  assert.deepEqual(collectExpressions(entries.join(', '), ['first']), ['first', ...entries.map((each) => each.trim())]);
  assert.throws(() => collectExpressions('a,,b'), /empty expression/);
});

test('the marker stays under the mistake after wide and escaped characters, and in a long expression', () => {
  assert.deepEqual(markMistake('"東京"\n== vaule', { start: 8, end: 13 }), [
    '  "東京"\\n== vaule',
    '             ^^^^^',
  ]);
  assert.deepEqual(markMistake('a >', { start: 3, end: 3 }), ['  a >', '     ^']);
  const [line, marker] = markMistake(`${'a || '.repeat(50)}?${' || a'.repeat(50)}`, { start: 250, end: 251 });
  assert.ok(line.length < 80);
  assert.equal(marker.indexOf('^'), line.indexOf('?'));
});

test('a table shortens its widest text, and never a number', () => {
  const layout = new TableLayout(['id', 'text', 'avg']);
  const rows = [
    ['9007199254740993', JSON.stringify('東'.repeat(40)), '7.333333333333333'],
    ['null', '"\\u001b[2J"', '31.95376472'],
  ];
  assert.deepEqual(layout.format(rows, 42), [
    '              id  text                 avg',
    '9007199254740993  東東東東東…        7.333',
    '               -  \\x1b[2J      31.95376472',
  ]);
  assert.ok(layout.hasShortened);
});

test('no line of a table is wider than the terminal or holds a control character', async () => {
  const cell = fc.oneof(fc.json(), fc.string({ unit: 'binary', size: 'medium' }).map(JSON.stringify));
  const rows = fc.array(fc.tuple(cell, cell, cell), { maxLength: 4 });
  const property = fc.property(rows, fc.integer({ min: 1, max: 100 }), (cells, width) =>
    new TableLayout(['a', 'b\n', 'c'])
      .format(cells, width)
      .every((line) => stringWidth(line) <= width && !/\p{Cc}/u.test(line)),
  );
  await fc.assert(property, { seed: 1, numRuns: 60 });
});
