import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import { externalBytes } from '../host/collector.ts';
import { nodeChecksum } from './node-checksum.ts';

test('agrees with zlib on each side of the lengths at which it changes its method', () => {
  for (const length of [0, 1, 64, 65, 1_023, 1_024]) {
    const bytes = Uint8Array.from({ length }, (_, index) => index * 37);
    for (const seed of [undefined, 1, 0xffff_ffff]) assert.equal(nodeChecksum.crc32(bytes, seed), crc32(bytes, seed));
  }
});

test('allocates no buffer for an array that is on the heap', () => {
  const arrays = Array.from({ length: 20_000 }, () => new Uint8Array(64));
  const before = externalBytes();
  for (const bytes of arrays) nodeChecksum.crc32(bytes);
  const grownBytes = externalBytes() - before;
  assert.ok(grownBytes < arrays.length, `${grownBytes} bytes`);
});
