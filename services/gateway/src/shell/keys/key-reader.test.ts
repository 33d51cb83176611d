import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { OpenBlock } from '../../domain/keys/block.ts';
import { LoadWindow } from '../../domain/keys/load-window.ts';
import { KeyReader } from './key-reader.ts';
import { LoadedBlocks } from './loaded-blocks.ts';

/** Returns a block of the offsets 0 and 1, with a record for each value. */
function blockOf(readAtMs, ...values) {
  const block = new OpenBlock(0, readAtMs);
  for (const [offset, encoded] of values.entries()) block.add({ offset, key: 'k', appendTimeMs: 0, encoded });
  block.to = 2;
  return block;
}

/** Reads with a subscription that accepts values from the time 100 on. Each load returns the next of `loads`. */
async function readAll(tail, loads, erasedBefore = 0) {
  const load = async () => loads.shift();
  const blocks = { deps: {}, finderOf: () => () => undefined, load, reload: load, loaded: new LoadedBlocks(1_000) };
  const selection = { keys: new Set(['k']), prefixes: [] };
  const owner = {
    blocks,
    loads: new LoadWindow(),
    selection,
    mayUse: ({ readAtMs }) => readAtMs >= 100,
    schedule: () => undefined,
  };
  const reader = new KeyReader(owner, { tail, start: 0, erasedBefore }, 0, 0);
  const values = [];
  for (let turn = 0; turn < 5; turn++) {
    values.push(...reader.read({ bytes: 1_000, blocks: 10 }));
    await nextTurn();
  }
  assert.equal(reader.position, 2);
  return values;
}

test("a reader takes a recent tail, and loads a stalled feed's offsets again", async () => {
  assert.deepEqual(await readAll(blockOf(100, 'value'), []), ['value']);
  assert.deepEqual(await readAll(blockOf(99, 'deleted'), [blockOf(100)]), []);
});

test('a reader that has joined a load from long before its subscription loads again', async () => {
  assert.deepEqual(await readAll(new OpenBlock(2, 100), [blockOf(99, 'deleted'), blockOf(100)]), []);
});

test('a cached record that a marker may have erased is read again', async () => {
  assert.deepEqual(await readAll(blockOf(100, 'erased', 'kept'), [blockOf(100)], 1), []);
  assert.deepEqual(await readAll(blockOf(100, 'cached'), [blockOf(100, 'stored')], 1), ['stored']);
});

test('the readers of one subscription wait for its window before they load', async () => {
  let loads = 0;
  const load = async () => ++loads && blockOf(100, Uint8Array.of(1));
  const blocks = { deps: {}, finderOf: () => () => undefined, load, loaded: new LoadedBlocks(1_000) };
  const selection = { keys: new Set(['k']), prefixes: [] };
  const owner = { blocks, loads: new LoadWindow(), selection, mayUse: () => true, schedule: () => undefined };
  const feed = { tail: new OpenBlock(2, 100), start: 0, erasedBefore: 0 };
  const readers = Array.from({ length: 10 }, () => new KeyReader(owner, feed, 0, 0));
  const readEach = () => readers.flatMap((reader) => reader.read({ bytes: 1_000, blocks: 10 })).length;
  assert.deepEqual([readEach(), loads], [0, 2]);
  await nextTurn();
  for (const reader of owner.loads.takeDeferred()) reader.resume();
  assert.deepEqual([readEach(), loads], [2, 6]);
});
