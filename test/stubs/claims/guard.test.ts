/** Every default or limit that a client-facing field's comment states must be checked by a row of a table, or by another test. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { comments } from './testing/comments.ts';
import { statesLimit } from './testing/stated-limits.ts';
import { withoutRows } from './testing/without-rows.ts';

const tables = await Promise.all(globSync(`${import.meta.dirname}/tables/*.ts`).map((file) => import(file)));
const rows = tables.flatMap((table) => table.rows);

/** Returns a field's comment without the parts that `entries` quote. */
function unquoted(field, entries) {
  const quotes = entries.filter((entry) => entry.field === field).map(({ quote }) => quote);
  return quotes.reduce((rest, quote) => rest.replace(quote, '...'), comments.get(field));
}

test('every default and limit has a row, or is listed with its test', () => {
  const missing = [...comments.keys()]
    .map((field) => ({ field, rest: unquoted(field, [...rows, ...withoutRows]) }))
    .filter(({ field, rest }) => statesLimit(field, rest))
    .map(({ field, rest }) => `${field}: ${rest}`);
  assert.deepEqual(missing, []);
});

test('the list has only claims that are still made and have no row, and names tests that exist', () => {
  for (const { field, quote, file, title } of withoutRows) {
    assert.ok(unquoted(field, rows)?.includes(quote), `${field} does not need an entry for "${quote}"`);
    assert.ok(file && title, `no test checks "${quote}" of ${field}: add a row, or name the test`);
    const source = readFileSync(`${import.meta.dirname}/../../../${file}`, 'utf8');
    assert.ok(source.includes(title), `${file} has no test "${title}"`);
  }
});

test('a reference counts as a limit if the field that it refers to has one', () => {
  for (const [text, expected] of [
    ['The same as FetchRequest.max_bytes.', true],
    ['It has the same size as FetchRequest.max_bytes.', true],
    ['See FetchRequest.max_bytes.', true],
    ['As in Fetch.', true],
    ['As in a FetchRequest.', true],
    ['Like max_age.', true],
    ['As in a commit, with the same limit.', true],
    ['See FetchRequest.client_id.', false],
    ['Like group_id.', false],
  ])
    assert.equal(statesLimit('SubscribeRequest.max_bytes', text), expected, text);
});
