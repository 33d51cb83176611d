import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tableChecksum } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { nodeChecksum } from './node-checksum.ts';
import { nodeRandom } from './node-random.ts';

test('the checksum matches the table implementation for short, long and incremental input', async () => {
  assert.equal(nodeChecksum.crc32(new TextEncoder().encode('123456789')), 0xcbf43926);
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 4_000, size: 'max' }), fc.nat(4_000), (bytes, cut) => {
      const whole = nodeChecksum.crc32(bytes);
      assert.equal(whole, tableChecksum.crc32(bytes));
      assert.equal(nodeChecksum.crc32(bytes.subarray(cut), nodeChecksum.crc32(bytes.subarray(0, cut))), whole);
    }),
  );
});

test('random floats are uniform over [0, 1)', () => {
  const buckets = new Array<number>(10).fill(0);
  for (let i = 0; i < 100_000; i++) {
    const value = nodeRandom.next();
    assert.ok(value >= 0 && value < 1);
    buckets[Math.floor(value * 10)] = (buckets[Math.floor(value * 10)] as number) + 1;
  }
  // Each bucket expects 10,000 with a standard deviation of 95, so it cannot be off by 1,000 by chance.
  for (const count of buckets) assert.ok(Math.abs(count - 10_000) < 1000, buckets.join(', '));
});

test('random bytes have the requested length and do not repeat', () => {
  assert.equal(nodeRandom.bytes(0).length, 0);
  assert.equal(nodeRandom.bytes(16).length, 16);
  assert.notDeepEqual(nodeRandom.bytes(16), nodeRandom.bytes(16));
});
