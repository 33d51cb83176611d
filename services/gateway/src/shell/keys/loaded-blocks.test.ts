import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpenBlock } from '../../domain/keys/block.ts';
import { LoadedBlocks } from './loaded-blocks.ts';

const blockOf = (bytes: number) => Object.assign(new OpenBlock(0, 0), { bytes });

test('the blocks of readers that do not read are dropped, oldest first, but never the newest', () => {
  for (const [bytes, keptCount] of [
    [10, 10],
    [1_000, 8],
  ]) {
    const loaded = new LoadedBlocks(100);
    const readers = Array.from({ length: 30 }, () => ({}));
    for (const reader of readers) loaded.set(reader, blockOf(bytes));
    assert.equal(
      readers.findIndex((reader) => loaded.get(reader) !== undefined),
      readers.length - keptCount,
    );
    for (const reader of readers) loaded.delete(reader);
    assert.equal(loaded.bytes, 0);
  }
});
