import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { BufferPool, type Lease, poisonByte } from './buffer-pool.ts';

const kib = 1024;

function take(pool: BufferPool, length: number): Lease {
  const lease = pool.take(length);
  assert.ok(lease !== undefined, `${length} bytes are shared`);
  assert.equal(lease.bytes.length, length);
  return lease;
}

test('a released buffer is reused, even for a slightly shorter length', () => {
  const pool = new BufferPool();
  const first = take(pool, 100 * kib);
  first.release();
  const second = take(pool, 97 * kib);
  assert.equal(second.bytes.buffer, first.bytes.buffer);
  assert.notEqual(take(pool, 100 * kib).bytes.buffer, first.bytes.buffer, 'it is lent to one at a time');
});

test('a buffer returns to the pool once, when its last user releases it', () => {
  const pool = new BufferPool();
  const lease = take(pool, 64 * kib);
  lease.retain();
  lease.release();
  assert.equal(pool.idleBytes, 0);
  lease.release();
  assert.equal(pool.idleBytes, 64 * kib);
  assert.throws(() => lease.release(), /released twice/);
  assert.throws(() => lease.retain(), /used after its release/);
});

test('leaseOf finds a lease only by its exact byte array', () => {
  const pool = new BufferPool();
  const lease = take(pool, 64 * kib);
  assert.equal(pool.leaseOf(lease.bytes), lease);
  assert.equal(pool.leaseOf(lease.bytes.subarray(0)), undefined);
  assert.equal(pool.leaseOf(new Uint8Array(64 * kib)), undefined);
});

test('idle memory is limited, and very small or very large buffers are not pooled', () => {
  const pool = new BufferPool({ idleBytesMax: 150 * kib });
  const leases = [take(pool, 64 * kib), take(pool, 64 * kib), take(pool, 64 * kib)];
  for (const lease of leases) lease.release();
  assert.equal(pool.idleBytes, 128 * kib);
  assert.equal(pool.take(32 * kib - 1), undefined);
  assert.equal(pool.take(16 * kib * kib + 1), undefined);
});

test('buffers of unused sizes are evicted in favor of sizes in use', () => {
  const pool = new BufferPool({ idleBytesMax: 256 * kib });
  const old = [64, 64, 96].map((length) => take(pool, length * kib));
  for (const lease of old) lease.release();
  const first = take(pool, 128 * kib);
  first.release();
  assert.equal(pool.idleBytes, (96 + 128) * kib, 'the longest unused size has gone, both of it');
  assert.equal(take(pool, 128 * kib).bytes.buffer, first.bytes.buffer);
  const tooLong = take(pool, 512 * kib);
  tooLong.release();
  assert.equal(pool.idleBytes, 96 * kib, 'what can never be kept drives nothing out');
});

test('concurrent leases never share memory, and waste at most 20%', async () => {
  const sizes: number[] = [];
  const allocate = (length: number): Uint8Array => {
    sizes.push(length);
    return new Uint8Array(length);
  };
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 32 * kib, max: 300 * kib }), { minLength: 1, maxLength: 30 }), (lengths) => {
      const pool = new BufferPool({ allocate });
      const lent = new Map<ArrayBufferLike, Lease>();
      for (const [index, length] of lengths.entries()) {
        sizes.length = 0;
        const lease = take(pool, length);
        assert.ok((sizes[0] ?? length) <= length * 1.25);
        assert.equal(lent.has(lease.bytes.buffer), false);
        lent.set(lease.bytes.buffer, lease);
        if (index % 3 !== 2) continue;
        const [buffer, first] = lent.entries().next().value as [ArrayBufferLike, Lease];
        lent.delete(buffer);
        first.release();
      }
    }),
    { numRuns: 50 },
  );
});

test('freeUnused frees only the buffers that have been idle since its previous call', () => {
  const pool = new BufferPool();
  const [unused, reused, held] = [64, 64, 64].map((length) => take(pool, length * kib));
  const freed = () => [unused, reused, held].map(({ bytes }) => bytes.buffer.detached);
  unused.release();
  reused.release();
  pool.freeUnused();
  assert.deepEqual(freed(), [false, false, false]);
  take(pool, 64 * kib).release();
  pool.freeUnused();
  assert.deepEqual(freed(), [true, false, false]);
  assert.equal(pool.idleBytes, 64 * kib);
});

test('poison mode overwrites every released buffer, whether or not the pool keeps it', () => {
  for (const idleBytesMax of [0, 256 * kib]) {
    const pool = new BufferPool({ idleBytesMax, poison: true });
    const lease = take(pool, 64 * kib);
    lease.bytes.fill(1);
    lease.retain();
    lease.release();
    assert.equal(lease.bytes[1000], 1);
    lease.release();
    assert.ok(lease.bytes.every((byte) => byte === poisonByte));
  }
});

test('finds the leases of buffers that were allocated from the same memory', () => {
  const memory = new Uint8Array(131_072);
  const buffers = [memory.subarray(0, 65_536), memory.subarray(65_536)];
  const pool = new BufferPool({ allocate: () => buffers.pop() });
  for (const lease of [pool.take(65_536), pool.take(65_536)]) assert.equal(pool.leaseOf(lease.bytes), lease);
});
