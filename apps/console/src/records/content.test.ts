import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hexDump, indentJson, preview } from './content.ts';
import { plainTextOf } from './filter.ts';

const bytes = (text) => new TextEncoder().encode(text);
const indented = (json) =>
  indentJson(json)
    .map(({ text }) => text)
    .join('');

test('JSON is indented as JSON.stringify does, but keeps the text of its numbers and strings', () => {
  const value = { a: [1, [], {}, { 'b"]:': null }], '': '\\', c: [true, -2.5] };
  assert.equal(indented(JSON.stringify(value, null, '\t')), JSON.stringify(value, null, 2));
  assert.equal(
    indented('[18446744073709551615,1.10,1e999,"\\u0041"]'),
    '[\n  18446744073709551615,\n  1.10,\n  1e999,\n  "\\u0041"\n]',
  );
});

test('deep nesting does not make the indented text grow quadratically', () => {
  assert.ok(indented('['.repeat(20_000) + ']'.repeat(20_000)).length < 4_000_000);
});

test('a preview escapes control characters, shows other bytes in hexadecimal, and never splits a character', () => {
  assert.equal(preview(bytes('a\u001b\u202eb')), 'a\\x1b\\u202eb');
  assert.equal(preview(Uint8Array.of(0xff, 0x41)), '0xff41');
  assert.equal(preview(bytes(`a${'€'.repeat(200)}`)), `a${'€'.repeat(99)}…`);
  assert.equal(hexDump(Uint8Array.of(0x41, 0)), `000000  41 00${' '.repeat(44)}A.`);
});

test('a filter is plain text unless it looks like an expression', () => {
  for (const text of [
    'timeout',
    'user-42',
    'a@b.example',
    '"id":5',
    'stuck in queue',
    'value',
    'id=7',
    'late (30 s)',
  ]) {
    assert.equal(plainTextOf(` ${text} `), text);
  }
  assert.deepEqual(['"a > b"', `'f("x")'`].map(plainTextOf), ['a > b', 'f("x")']);
  const expressions = ['', 'vaule.n == 7', 'value.n = 7', 'key = "a"', '!value.paid', 'has(value.a)', '"a" in headers'];
  for (const expression of expressions) assert.equal(plainTextOf(expression), undefined, expression);
});
