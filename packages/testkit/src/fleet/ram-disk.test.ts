import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { diskSuite } from '../testing/disk-suite.ts';
import { RamDisk, RamSpace } from './ram-disk.ts';
import { RamFile } from './ram-file.ts';

diskSuite('the disk in memory', async () => new RamDisk(new RamSpace(2 ** 20)));

const bytes = (length: number, value = 7): Uint8Array => new Uint8Array(length).fill(value);

describe('the space of in-memory disks', () => {
  test('is shared; a write that exceeds it writes nothing, reports the sizes, and works once space is free', async () => {
    const space = new RamSpace(1_000);
    const [first, second] = [new RamDisk(space), new RamDisk(space)];
    await first.writeFileAtomic('a', bytes(600));
    const file = await second.open('b', 'create');
    await file.write([bytes(300)], 0);
    await assert.rejects(file.write([bytes(50), bytes(51)], 300), {
      code: 'DISK_FULL',
      message: 'no space to write 101 bytes to b: 900 of 1000 bytes of in-memory storage are in use',
    });
    assert.equal(await file.size(), 300);
    await first.remove('a');
    await file.write([bytes(50), bytes(51)], 300);
    assert.equal(await second.freeBytes(), 599);
  });

  test('is released when a file is truncated, replaced or removed, but not while it is open', async () => {
    const space = new RamSpace(1_000);
    const disk = new RamDisk(space);
    await disk.makeFolder('deep/er');
    const file = await disk.open('deep/er/a', 'create');
    await file.write([bytes(100)], 0);
    await file.truncate(40);
    assert.equal(space.freeBytes, 960);
    await disk.writeFileAtomic('b', bytes(10));
    await disk.writeFileAtomic('b', bytes(20));
    await disk.writeFileAtomic('c', bytes(30));
    await disk.rename('c', 'b');
    assert.equal(space.freeBytes, 930);
    await disk.remove('deep');
    assert.equal(space.freeBytes, 930);
    await file.close();
    await file.close();
    assert.equal(space.freeBytes, 970);
    disk.clear();
    assert.equal(space.freeBytes, 1_000);
  });
});

test('a chunked file behaves like one contiguous buffer', async () => {
  const place = fc.integer({ min: 0, max: 200_000 });
  const step = fc.oneof(
    fc.record({ write: fc.integer({ min: 1, max: 150_000 }), at: place }),
    fc.record({ size: place }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 8 }), (steps) => {
      const file = new RamFile();
      let expected: Buffer = Buffer.alloc(0);
      const resized = (size: number): Buffer => Buffer.concat([expected, Buffer.alloc(size)]).subarray(0, size);
      for (const [number, each] of steps.entries()) {
        if ('size' in each) {
          file.resize(each.size);
          expected = resized(each.size);
        } else {
          const written = bytes(each.write, number + 1);
          file.write(written, each.at);
          expected = resized(Math.max(expected.length, each.at + each.write));
          expected.set(written, each.at);
        }
        const read = Buffer.alloc(expected.length + 10);
        assert.equal(file.read(0, read), expected.length);
        assert.ok(read.subarray(0, expected.length).equals(expected));
      }
    }),
    { numRuns: 100 },
  );
});
