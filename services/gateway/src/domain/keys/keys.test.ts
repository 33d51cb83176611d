import assert from 'node:assert/strict';
import { test } from 'node:test';
import { selectsKey } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { OpenBlock, SealedBlock } from './block.ts';
import { BlockCache } from './block-cache.ts';
import { SubscriberMap } from './subscriber-map.ts';

const key = fc.string({ unit: fc.constantFrom('a', 'b', '\0', '\xff'), maxLength: 3 });
const selection = fc.record({
  keys: fc.array(key).map((keys) => new Set(keys)),
  prefixes: fc.array(key, { maxLength: 2 }),
});

function blockOf(keys, from = 0, valueBytes = 3) {
  const block = new OpenBlock(from, from);
  for (const [index, key] of keys.entries())
    block.add({ key, offset: from + 2 * index, appendTimeMs: index, encoded: new Uint8Array(valueBytes).fill(index) });
  return block;
}

test('an open and a sealed block select what a filter does', async () => {
  const withoutKeys = (records) => records.map(({ key: _, ...match }) => match);
  await fc.assert(
    fc.property(fc.array(key, { size: 'medium' }), selection, fc.nat(50), (keys, wanted, from) => {
      const open = blockOf(keys);
      const expected = open.records.filter(({ key, offset }) => offset >= from && selectsKey(wanted, key));
      assert.deepEqual(open.select(wanted, from), expected);
      assert.deepEqual(new SealedBlock(open).select(wanted, from), withoutKeys(expected));
    }),
  );
});

test('the map finds exactly the current subscribers of a key', async () => {
  await fc.assert(
    fc.property(fc.array(fc.record({ selection, leaves: fc.boolean() })), key, (subscribers, written) => {
      const map = new SubscriberMap();
      for (const each of subscribers) map.add(each);
      for (const each of subscribers) if (each.leaves) map.delete(each);
      const found = new Set();
      map.forEachOf(written, (each) => found.add(each));
      assert.deepEqual(
        found,
        new Set(subscribers.filter((each) => !each.leaves && selectsKey(each.selection, written))),
      );
    }),
  );
});

test('the cache drops values before keys, spares a block in use, and stays within its budget', () => {
  const cache = new BlockCache(100_000);
  const add = (from) => cache.add('log', new SealedBlock(blockOf(['a'], from, 5_000)));
  const matchAt = (offset) => cache.find('log', offset, 0)?.select({ keys: new Set(['a']), prefixes: [] }, 0)[0];
  for (let from = 0; from < 40; from++) assert.equal(add(from), false);
  assert.deepEqual(matchAt(0), { offset: 0, appendTimeMs: 0, encoded: undefined });
  for (let from = 40; from < 200; from++) {
    add(from);
    assert.ok(matchAt(0) !== undefined && cache.bytes <= 100_000);
  }
  assert.equal(matchAt(1), undefined);
  assert.equal(matchAt(199).encoded.length, 5_000);
  assert.equal(cache.find('log', 199, 200), undefined);
  assert.equal(cache.bytes, 0);
});
