import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BufferPool, poisonByte, toOffset } from '@fleetmq/shared';
import type { PartitionLog } from './index.ts';
import { TailMemory } from './tail-memory.ts';
import { batch, contentOf, epoch, openTestLog, recordsOf } from './testing/batches.ts';
import { MemoryDisk } from './testing/memory-disk.ts';

/** Appends a batch of the given size, in its own memory, and waits until it is durable. */
async function append(log: PartitionLog, text: string, bytes = 1000): Promise<void> {
  const made = batch([text.padEnd(bytes, '.')]);
  log.appendAsLeader({ ...made, bytes: made.bytes.slice() }, { leaderEpoch: epoch(1), appendTimeMs: 1 });
  await log.flush();
}

/** Returns a disk that counts segment reads. */
function countingDisk(): { readonly disk: MemoryDisk; readonly count: () => number } {
  const disk = new MemoryDisk();
  let reads = 0;
  disk.intercept = ({ kind, path }) => {
    if (kind === 'read' && path.endsWith('.log')) reads++;
    return undefined;
  };
  return { disk, count: () => reads };
}

async function valueAt(log: PartitionLog, offset: number): Promise<string> {
  const from = toOffset(offset);
  const { bytes, lease } = await log.read({ from, upTo: toOffset(offset + 1), maxBytes: 1 });
  const text = new TextDecoder().decode(bytes);
  lease?.release();
  return text.match(/[a-z]\d+/)?.[0] ?? '';
}

test('a caught-up reader is served from memory, and evicted frames are read from disk', async () => {
  const tailMemory = new TailMemory(5_000);
  const { disk, count } = countingDisk();
  const log = await openTestLog(disk, {}, { tailMemory });
  for (let i = 0; i < 10; i++) {
    await append(log, `a${i}`);
    assert.equal(await valueAt(log, i), `a${i}`);
    assert.ok(tailMemory.bytes <= 5_000);
  }
  assert.equal(count(), 0);
  assert.equal(await valueAt(log, 0), 'a0');
  assert.equal(count(), 1);
  await log.read({ from: toOffset(9), upTo: toOffset(10), maxBytes: 1, fromDisk: true });
  assert.equal(count(), 2, 'who asks for the disk gets it');
});

test('logs share the cache, and the oldest frame is evicted first, even if its log was truncated or closed', async () => {
  const tailMemory = new TailMemory(5_000);
  const one = countingDisk();
  const other = countingDisk();
  const first = await openTestLog(one.disk, {}, { tailMemory });
  const second = await openTestLog(other.disk, {}, { tailMemory });
  await append(first, 'a0');
  await append(first, 'a1');
  await append(second, 'b0');
  await first.truncateTo(toOffset(1));
  await append(first, 'c1');
  const reads = one.count();
  assert.deepEqual([await valueAt(first, 1), await valueAt(second, 0)], ['c1', 'b0']);
  assert.deepEqual([one.count(), other.count()], [reads, 0]);
  await first.close();
  for (let i = 1; i < 12; i++) await append(second, `b${i}`);
  assert.equal(await valueAt(second, 11), 'b11');
  assert.equal(other.count(), 0);
  assert.equal((await contentOf(second)).length, 12);
});

test('a frame that would fill the cache is not cached, and the frames before it are evicted', async () => {
  const { disk, count } = countingDisk();
  const log = await openTestLog(disk, {}, { tailMemory: new TailMemory(8_000) });
  await append(log, 'a0');
  await append(log, 'a1', 4_000);
  await append(log, 'a2');
  assert.deepEqual([await valueAt(log, 2), count()], ['a2', 0]);
  assert.deepEqual([await valueAt(log, 0), count()], ['a0', 1]);
});

test('a pooled buffer is released when its frame is evicted', async () => {
  const pool = new BufferPool({ poison: true });
  const log = await openTestLog(new MemoryDisk(), {}, { tailMemory: new TailMemory(200_000) });
  const lent = Array.from({ length: 5 }, (_, i) => {
    const made = batch([`a${i}`.padEnd(40_000, '.')]);
    const lease = pool.take(made.bytes.length);
    assert.ok(lease !== undefined);
    lease.bytes.set(made.bytes);
    log.appendAsLeader({ ...made, bytes: lease.bytes }, { leaderEpoch: epoch(1), appendTimeMs: 1 }, lease);
    lease.release();
    return lease.bytes;
  });
  await log.flush();
  assert.deepEqual(
    lent.map((bytes) => bytes.at(-1) === poisonByte),
    [true, false, false, false, false],
  );
  await log.close();
  assert.ok(lent.every((bytes) => bytes.at(-1) === poisonByte));
});

test('frames that arrived in one request are charged for its buffer once', async () => {
  const tailMemory = new TailMemory(800_000);
  const { disk, count } = countingDisk();
  const log = await openTestLog(disk, {}, { tailMemory });
  for (let request = 0; request < 5; request++) {
    const memory = new Uint8Array(200_000);
    for (let i = 0; i < 100; i++) {
      const made = batch([`a${100 * request + i}`]);
      memory.set(made.bytes, 2_000 * i);
      const bytes = memory.subarray(2_000 * i, 2_000 * i + made.bytes.length);
      log.appendAsLeader({ ...made, bytes }, { leaderEpoch: epoch(1), appendTimeMs: 1 });
    }
    await log.flush();
    assert.equal(tailMemory.bytes, 200_000 * Math.min(4, request + 1));
  }
  assert.deepEqual([await valueAt(log, 100), count()], ['a100', 0]);
  assert.deepEqual([await valueAt(log, 99), count()], ['a99', 1]);
});

test('once the cache is full, small appends and live reads allocate no buffers and read no disk', async () => {
  let allocated = 0;
  const allocate = (length: number): Uint8Array => {
    allocated += length;
    return new Uint8Array(length);
  };
  const buffers = new BufferPool({ poison: true, allocate });
  const { disk, count } = countingDisk();
  const log = await openTestLog(disk, {}, { buffers, tailMemory: new TailMemory(256 * 1024, buffers) });
  const appendAndRead = async (records: number): Promise<void> => {
    for (let i = 0; i < records; i++) {
      const from = log.endOffset;
      await append(log, `a${from}`, 2_000);
      const { bytes, lease } = log.readRecent({ from, upTo: log.endOffset, maxBytes: 1 });
      assert.deepEqual(recordsOf(bytes), [`${from}:${`a${from}`.padEnd(2_000, '.')}`]);
      lease.release();
    }
  };
  await appendAndRead(300);
  const whenFull = allocated;
  await appendAndRead(600);
  assert.equal(allocated, whenFull);
  assert.ok(allocated <= 512 * 1024, `${allocated} bytes`);
  assert.deepEqual([await valueAt(log, 810), count()], ['a810', 0]);
  assert.deepEqual([await valueAt(log, 0), count()], ['a0', 1]);
});

test('a small frame does not retain the request that it arrived in', async () => {
  const buffers = new BufferPool({ poison: true });
  const log = await openTestLog(new MemoryDisk(), {}, { tailMemory: new TailMemory(1_000_000, buffers) });
  const request = buffers.take(100_000);
  const made = batch(['a0']);
  request.bytes.set(made.bytes);
  const bytes = request.bytes.subarray(0, made.bytes.length);
  log.appendAsLeader({ ...made, bytes }, { leaderEpoch: epoch(1), appendTimeMs: 1 }, request);
  request.release();
  assert.equal(bytes[0], poisonByte);
  await log.flush();
  assert.equal(await valueAt(log, 0), 'a0');
});
