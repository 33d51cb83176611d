/** Checks that memory leased to or by a log is never used after its release, by overwriting every released buffer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BatchBuilder, defaultBatchLimits, validateProduced } from '@fleetmq/record';
import {
  BufferPool,
  DomainError,
  type Lease,
  poisonByte,
  seededRandom,
  tableChecksum,
  toOffset,
} from '@fleetmq/shared';
import type { PartitionLog } from './index.ts';
import { TailMemory } from './tail-memory.ts';
import { epoch, folder, openTestLog, recordsOf } from './testing/batches.ts';
import { MemoryDisk } from './testing/memory-disk.ts';

const settings = { segmentBytes: 300_000, checkpointBytes: 200_000 };
const textOf = (i: number): string => `${i}/`.padEnd(40_000, String.fromCharCode(97 + (i % 26)));

/** Appends a batch that is stored in leased memory, and releases the lease immediately. */
function append(log: PartitionLog, pool: BufferPool, i: number): Lease {
  const builder = new BatchBuilder();
  builder.append(undefined, new TextEncoder().encode(textOf(i)));
  const { bytes } = builder.build({}, tableChecksum);
  const lease = pool.take(bytes.length)!;
  lease.bytes.set(bytes);
  log.appendAsLeader(
    validateProduced(lease.bytes, defaultBatchLimits, tableChecksum),
    { leaderEpoch: epoch(1), appendTimeMs: 1000 + i },
    lease,
  );
  lease.release();
  return lease;
}

async function check(log: PartitionLog, count: number): Promise<void> {
  for (let from = toOffset(0); from < count;) {
    const { bytes, nextOffset, lease } = await log.read({ from, upTo: toOffset(count), maxBytes: 100_000 });
    for (const record of recordsOf(bytes)) {
      const offset = Number.parseInt(record, 10);
      assert.equal(record, `${offset}:${textOf(offset)}`);
    }
    lease?.release();
    from = nextOffset;
  }
}

for (const tailBytesMax of [0, 400_000]) {
  test(`appends, reads of unsynced data and replication work with a tail cache of ${tailBytesMax} bytes`, () => {
    return appendAndReplicate(new TailMemory(tailBytesMax));
  });
}

async function appendAndReplicate(tailMemory: TailMemory): Promise<void> {
  const pool = new BufferPool({ poison: true });
  const disk = new MemoryDisk();
  const leader = await openTestLog(disk, settings, { buffers: pool, tailMemory });
  const follower = await openTestLog(new MemoryDisk(), settings, { buffers: pool });
  const random = seededRandom(5);
  for (let i = 0; i < 60; i++) {
    append(leader, pool, i);
    if (random.next() < 0.4) await leader.flush();
    if (random.next() < 0.5) continue;
    const { bytes, lease } = await leader.read({ from: follower.endOffset, upTo: leader.endOffset, maxBytes: 200_000 });
    follower.appendAsFollower(bytes, lease);
    lease?.release();
  }
  await leader.flush();
  await follower.flush();
  await check(leader, 60);
  await check(follower, follower.endOffset);
  await check(
    await openTestLog(
      disk.afterPowerLoss(() => false),
      settings,
    ),
    60,
  );
}

test("the log owns a batch's buffer until it is durable, and a reader owns a result until it releases it", async () => {
  const pool = new BufferPool({ poison: true });
  const log = await openTestLog(new MemoryDisk(), settings, { buffers: pool });
  const appended = append(log, pool, 0);
  assert.notEqual(appended.bytes.at(-1), poisonByte);
  await log.flush();
  assert.ok(appended.bytes.every((byte) => byte === poisonByte));
  const { bytes, lease } = await log.read({ from: toOffset(0), upTo: toOffset(1), maxBytes: 100_000 });
  assert.equal(recordsOf(bytes)[0], `0:${textOf(0)}`);
  lease?.release();
  assert.ok(bytes.every((byte) => byte === poisonByte));
});

test('reads of the same frames share one copy, until the last reader has released it', async () => {
  const pool = new BufferPool({ poison: true });
  const log = await openTestLog(new MemoryDisk(), settings, { buffers: pool, tailMemory: new TailMemory(400_000) });
  for (let i = 0; i < 2; i++) append(log, pool, i);
  const read = (upTo) => log.read({ from: toOffset(0), upTo: toOffset(upTo), maxBytes: 100_000 });
  const [first, second, longer] = [await read(1), await read(1), await read(2)];
  assert.equal(second.bytes, first.bytes);
  assert.equal(recordsOf(longer.bytes).length, 2);
  first.lease.release();
  assert.deepEqual(recordsOf(second.bytes), [`0:${textOf(0)}`]);
  second.lease.release();
  assert.ok(second.bytes.every((byte) => byte === poisonByte));
  longer.lease.release();
  assert.equal(recordsOf((await read(2)).bytes)[1], `1:${textOf(1)}`);
});

test('after a full or failing disk, queued appends are dropped, and their buffers are not released during a write', async () => {
  for (const code of ['DISK_FULL', 'STORAGE_FAILED'] as const) {
    const pool = new BufferPool({ poison: true });
    const disk = new MemoryDisk();
    const log = await openTestLog(disk, settings, { buffers: pool });
    for (let i = 0; i < 10; i++) append(log, pool, i);
    await log.flush();
    disk.intercept = ({ kind, path, bytes }) =>
      kind === 'write' && path.startsWith(folder)
        ? { error: new DomainError(code, 'as the test wants'), writtenBytes: bytes >> 1 }
        : undefined;
    for (let i = 10; i < 15; i++) append(log, pool, i);
    await assert.rejects(log.flush(), { code });
    disk.intercept = undefined;
    await check(log, 10);
    await check(await openTestLog(disk.afterKill(), settings), 10);
  }
});
