import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testTerminal } from '../testing/terminal.ts';
import { escapeBytes, escapeText } from './escape.ts';
import { printRows } from './print.ts';
import { formatBytes } from './words.ts';

const columns = [
  { title: 'NAME', value: ({ name }) => name },
  { title: 'SIZE', value: ({ size }) => size, align: 'right' },
];

async function printed(format, rows) {
  const terminal = testTerminal();
  await printRows(terminal, format, rows, columns);
  return terminal.out();
}

test('a list prints as a table, JSON or NDJSON', async () => {
  const rows = [
    { name: 'orders', size: 12n },
    { name: '注文', size: 3n },
  ];
  assert.equal(await printed('table', rows), 'NAME    SIZE\norders    12\n注文       3\n');
  assert.equal(await printed('ndjson', rows), '{"name":"orders","size":"12"}\n{"name":"注文","size":"3"}\n');
  assert.deepEqual(JSON.parse(await printed('json', rows))[0], { name: 'orders', size: '12' });
  assert.deepEqual([await printed('ndjson', []), await printed('json', [])], ['', '[]\n']);
});

test('control characters and bidirectional overrides are escaped, and other text is not', async () => {
  const name = 'a\x1b]0;x\x07\n\r\t\x7f\x9b\u202e\u2066\u2028';
  assert.equal(escapeText(name), 'a\\x1b]0;x\\x07\\n\\r\\t\\x7f\\x9b\\u202e\\u2066\\u2028');
  assert.equal(escapeText('café שלום 👩‍👧 C:\\x'), 'café שלום 👩‍👧 C:\\x');
  assert.equal(escapeBytes(Uint8Array.of(0x61, 0xff, 0x9b, 0)), 'a\\xff\\x9b\\x00');
  for (const format of ['table', 'json', 'ndjson'])
    assert.match(await printed(format, [{ name, size: 1 }]), /^[ -~\n]+$/);
  assert.equal(JSON.parse(await printed('ndjson', [{ name }])).name, name);
});

test('byte counts are shortened', () => {
  const counts = [0, 999, 1_024, 1_536, 10_240, 3 * 2 ** 30, 2n ** 60n];
  assert.deepEqual(counts.map(formatBytes), ['0 B', '999 B', '1.0 KiB', '1.5 KiB', '10 KiB', '3.0 GiB', '1048576 TiB']);
});
