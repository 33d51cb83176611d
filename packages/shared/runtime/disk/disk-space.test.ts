import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diskSpaceOf } from './disk-space.ts';

test('counts blocks in fragments, or in the block size if Node reports no fragment size', () => {
  for (const sizes of [{ bsize: 2 ** 20, frsize: 4096 }, { bsize: 4096, frsize: 0 }, { bsize: 4096 }]) {
    const space = diskSpaceOf({ ...sizes, blocks: 10, bfree: 3, bavail: 2 });
    assert.deepEqual(space, { freeBytes: 8192, sizeBytes: 40_960 });
  }
});
