import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeChecksum } from '@fleetmq/shared/node';
import * as fc from 'fast-check';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { MarkerCounts } from './marker-counts.ts';
import { MarkerSet } from './marker-set.ts';

const keyOf = (number) => Uint8Array.of(number);

test('a set of markers covers exactly their records, in whatever order they arrive', async () => {
  const marker = fc.record({ key: fc.nat(2), offset: fc.nat(30), isWholeKey: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(marker), fc.nat(2), fc.nat(30), (markers, key, offset) => {
      const set = new MarkerSet();
      for (const each of markers) {
        set.add({ key: keyOf(each.key), fromOffset: each.isWholeKey ? 0 : each.offset, toOffset: each.offset + 1 });
        set.mayHave(0, 1);
      }
      const isErased = markers.some((each) =>
        each.isWholeKey || each.offset === 0 ? each.key === key && offset <= each.offset : each.offset === offset,
      );
      assert.equal(set.has({ key: keyOf(key), offset }), isErased);
      assert.ok(!isErased || set.mayHave(offset, offset + 1));
    }),
  );
});

test('the count of markers is exact for the whole log and its recent part, never too high, and survives a restart', async () => {
  const disk = new MemoryDisk();
  await disk.makeFolder('log');
  const folder = { disk, path: 'log', checksum: nodeChecksum };
  const offsets = Array.from({ length: 6_000 }, (_, index) => index + 7 * Math.floor(index / 2));
  const written = await MarkerCounts.open(folder, []);
  for (const offset of [...offsets, ...offsets]) written.add(offset);
  await written.save();
  const counts = await MarkerCounts.open(folder, await disk.list('log'));
  for (const [index, offset] of offsets.entries()) {
    const missing = offsets.length - index - counts.countFrom(offset);
    assert.ok(index === 0 || index > 5_000 ? missing === 0 : missing >= 0, `${missing} are missing from ${offset}`);
  }
});
