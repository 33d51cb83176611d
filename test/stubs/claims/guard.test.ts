/** Every default or limit that a client-facing field's comment states must be quoted by a row of a table. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { comments } from './testing/comments.ts';
import { withoutRows } from './testing/without-rows.ts';

const statesLimit = new RegExp(
  [
    String.raw`\bdefaults?\b(?! quota)`,
    String.raw`\b(maximum|minimum|range):|\bthe (maximum|minimum|limit) is\b`,
    String.raw`\b(at most|at least|up to|above|more than|between) (\d|an hour)`,
    String.raw`\d( \w+)? to \d`,
  ].join('|'),
  'i',
);

const tables = await Promise.all(globSync(`${import.meta.dirname}/tables/*.ts`).map((file) => import(file)));
const rows = tables.flatMap((table) => table.rows);

/** Returns a field's comment without the parts that `entries` quote. */
function unquoted(field, entries) {
  const quotes = entries.filter((entry) => entry.field === field).map(({ quote }) => quote);
  return quotes.reduce((rest, quote) => rest.replace(quote, '...'), comments.get(field));
}

test('every default and limit has a row, or is listed as having none', () => {
  const missing = [...comments.keys()]
    .map((field) => `${field}: ${unquoted(field, [...rows, ...withoutRows])}`)
    .filter((line) => statesLimit.test(line.slice(line.indexOf(' '))));
  assert.deepEqual(missing, []);
});

test('the list has only claims that are still made and have no row, and names tests that exist', () => {
  for (const { field, quote, file, title } of withoutRows) {
    assert.ok(unquoted(field, rows)?.includes(quote), `${field} does not need an entry for "${quote}"`);
    if (file === undefined) continue;
    const source = readFileSync(`${import.meta.dirname}/../../../${file}`, 'utf8');
    assert.ok(source.includes(title), `${file} has no test "${title}"`);
  }
});
