import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bufferBytesMax, LineBuffer } from './line-buffer.ts';

function start() {
  const output = { freeBytes: 0, chunks: [] as Uint8Array[] };
  const buffer = new LineBuffer((bytes) => {
    const taken = bytes.subarray(0, output.freeBytes);
    output.freeBytes -= taken.length;
    output.chunks.push(taken);
    return taken.length;
  });
  buffer.onDropped = ({ audit, other }) => buffer.add(`dropped ${audit} ${other}\n`, 'ordinary');
  const read = (bytes: number): string => {
    output.freeBytes = bytes;
    buffer.flush();
    return Buffer.concat(output.chunks).toString();
  };
  return { buffer, read };
}

test('a line continues where a short write ended, even within a character', () => {
  const { buffer, read } = start();
  buffer.add('é1\n', 'ordinary');
  buffer.add('é2\n', 'audit');
  for (let count = 0; count < 7; count++) read(1);
  assert.equal(read(1), 'é1\né2\n');
  assert.ok(buffer.isEmpty);
});

test('ordinary lines are dropped first, then errors, then audit lines', () => {
  const { buffer, read } = start();
  const kinds = ['ordinary', 'error', 'audit'] as const;
  for (const kind of kinds) {
    for (let count = 0; count < 3; count++) buffer.add(`${kind.padEnd(2 ** 20 - 1)}\n`, kind);
  }
  assert.deepEqual(buffer.dropped, { audit: 1, other: 4 });
  assert.equal(read(Number.POSITIVE_INFINITY).replaceAll(/\s+/g, ' '), 'ordinary error audit audit dropped 1 4 ');
});

test('a reader that stays behind has one report waiting at a time, and the reports add up', () => {
  const { buffer, read } = start();
  buffer.add('\n'.repeat(bufferBytesMax.ordinary), 'ordinary');
  for (let count = 0; count < 5; count++) {
    buffer.add('a line that does not fit\n', 'ordinary');
    read(1);
  }
  assert.equal(read(Number.POSITIVE_INFINITY).trim(), 'dropped 0 1\ndropped 0 4');
});
