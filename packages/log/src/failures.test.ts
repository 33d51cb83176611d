import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, type Offset, toOffset } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { at, batch, contentOf, folder, openTestLog, readAll } from './testing/batches.ts';
import { failNext } from './testing/fail-next.ts';
import { compact, keyedBatch } from './testing/keyed.ts';
import { MemoryDisk } from './testing/memory-disk.ts';

for (const { kind, hasDurableWrites } of [
  { kind: 'sync', hasDurableWrites: false },
  { kind: 'write', hasDurableWrites: false },
  { kind: 'sync-folder', hasDurableWrites: false },
  { kind: 'write', hasDurableWrites: true },
  { kind: 'sync', hasDurableWrites: true },
] as const) {
  const which = hasDurableWrites ? `${kind} of a file with durable writes` : kind;
  test(`a failed ${which} stops writes permanently, durable records stay readable, and only they are recovered`, async () => {
    const disk = new MemoryDisk({ hasDurableWrites });
    const failures: DomainError[] = [];
    const durable: Offset[] = [];
    const log = await openTestLog(
      disk,
      { segmentBytes: 150 },
      { onFailure: (e) => failures.push(e), onDurable: (e) => durable.push(e) },
    );
    log.appendAsLeader(batch(['kept']), at(1));
    await log.flush();
    failNext(disk, kind, kind === 'sync-folder' ? folder : '.log', 'STORAGE_FAILED', 10);
    for (let i = 0; i < 3; i++) log.appendAsLeader(batch([`lost ${i}`, 'x'.repeat(50)]), at(2, 2));
    const first = log.whenDurable(toOffset(3));
    const last = log.whenDurable(toOffset(7));
    await assert.rejects(first, { code: 'STORAGE_FAILED' });
    await assert.rejects(last, { code: 'STORAGE_FAILED' });
    assert.equal(failures.length, 1);
    assert.equal(log.failure, failures[0]);
    assert.deepEqual([log.endOffset, log.durableEndOffset, log.lastEpoch, log.pendingBytes], [1, 1, 1, 0]);
    assert.deepEqual(durable, [1]);
    assert.throws(() => log.appendAsLeader(batch(['x']), at(3)), { code: 'STORAGE_FAILED' });
    assert.throws(() => log.appendAsFollower(new Uint8Array(0)), { code: 'STORAGE_FAILED' });
    await assert.rejects(log.truncateTo(toOffset(0)), { code: 'STORAGE_FAILED' });
    await assert.rejects(log.applyRetention({ nowMs: 1, highWatermark: toOffset(1) }), { code: 'STORAGE_FAILED' });
    assert.deepEqual(await contentOf(log), ['0:kept']);
    await log.close();
    // The next process sees the bytes of the failed write in the page cache, and must not trust them.
    const next = disk.afterKill();
    const again = await openTestLog(next, { segmentBytes: 150 });
    assert.deepEqual(await contentOf(again), ['0:kept']);
    assert.deepEqual(await contentOf(await openTestLog(disk.afterPowerLoss(() => false))), ['0:kept']);
    // Later restarts trust what this process makes durable, including in new segments.
    const content = ['0:kept'];
    for (let i = 1; i <= 4; i++) {
      again.appendAsLeader(batch([`new ${i} ${'x'.repeat(50)}`]), at(4, 3));
      content.push(`${i}:new ${i} ${'x'.repeat(50)}`);
    }
    await again.flush();
    assert.deepEqual(await contentOf(await openTestLog(next.afterPowerLoss(() => false))), content);
  });
}

for (const content of ['short', 'x'.repeat(3_000)]) {
  test(`P21: a tail of ${content.length} bytes whose sync failed unnoticed is rewritten before it is trusted`, async () => {
    const disk = new MemoryDisk();
    const settings = { maxWriteBytes: 1_024 };
    const log = await openTestLog(disk, settings);
    log.appendAsLeader(batch(['kept']), at(1));
    await log.flush();
    // Neither the file nor the checkpoint that would record the failure can be synced, and the process exits.
    disk.intercept = ({ kind, path }) => {
      if (kind !== 'sync') return undefined;
      disk.giveUpUnsynced(path);
      return { error: new DomainError('STORAGE_FAILED', 'planted') };
    };
    log.appendAsLeader(batch([content]), at(2));
    await assert.rejects(log.flush(), { code: 'STORAGE_FAILED' });
    await log.close();
    const next = disk.afterKill();
    const again = await openTestLog(next, settings);
    again.appendAsLeader(batch(['later']), at(3));
    await again.flush();
    const survivor = await openTestLog(next.afterPowerLoss(() => false));
    assert.deepEqual(await contentOf(survivor), ['0:kept', `1:${content}`, '2:later']);
  });
}

test('a read failure does not affect writes, and one corrupt frame leaves the others readable', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { indexIntervalBytes: 1 });
  for (let i = 0; i < 5; i++) log.appendAsLeader(batch([`${i}`]), at(i));
  await log.flush();
  failNext(disk, 'read', '.log', 'STORAGE_FAILED');
  await assert.rejects(readAll(log), { code: 'STORAGE_FAILED' });
  assert.equal(log.failure, undefined);
  assert.equal((await contentOf(log)).length, 5);

  const bytes = disk.peek(`${folder}/00000000000000000000.log`)!;
  bytes[bytes.length / 2]! ^= 0x10;
  await assert.rejects(readAll(log), { code: 'CORRUPT_LOG' });
  assert.equal((await log.read({ from: toOffset(0), upTo: toOffset(5), maxBytes: 1e6 })).nextOffset, 2);
  assert.equal((await log.read({ from: toOffset(3), upTo: toOffset(5), maxBytes: 1e6 })).nextOffset, 5);
  await assert.rejects(log.read({ from: toOffset(2), upTo: toOffset(5), maxBytes: 1e6 }), { code: 'CORRUPT_LOG' });
  // The log is never truncated because a frame is unreadable (P13).
  await assert.rejects(log.truncateTo(toOffset(2)), { code: 'CORRUPT_LOG' });
  assert.deepEqual([log.endOffset, log.failure], [5, undefined]);
  log.appendAsLeader(batch(['5']), at(6));
  await log.flush();
});

test('an unreadable old segment without an index does not affect writes', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 150 });
  for (let i = 0; i < 9; i++) log.appendAsLeader(batch([`${i}`]), at(i));
  await log.close();
  disk.lose(`${folder}/00000000000000000000.index`);
  const again = await openTestLog(disk, { segmentBytes: 150 });
  const error = new DomainError('STORAGE_FAILED', 'EIO');
  disk.intercept = ({ kind, path }) => (kind === 'read' && path.endsWith('0.log') ? { error } : undefined);
  await assert.rejects(readAll(again), { code: 'STORAGE_FAILED' });
  again.appendAsLeader(batch(['9']), at(9));
  await again.flush();
  // Wait for the background work to finish.
  await again.advanceStartOffset(toOffset(0));
  assert.equal(again.failure, undefined);
});

test('unreadable data can be deleted, and does not make compaction fail the log', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 300, idempotencyWindowMs: 0 });
  for (let i = 0; i < 20; i++) {
    log.appendAsLeader(keyedBatch([i % 2 === 0 ? 'k=' : 'k=1'], { producerId: 1n, baseSequence: i }), at(i));
  }
  await log.flush();
  const grace = { deleteRetentionMs: 500, dirtyRatioMin: 0 };
  await compact(log, { ...grace, nowMs: 1_000 });
  for (let i = 20; i < 40; i++) log.appendAsLeader(keyedBatch(['k=2'], { producerId: 1n, baseSequence: i }), at(i));
  await log.flush();
  const error = new DomainError('STORAGE_FAILED', 'EIO');
  disk.intercept = ({ kind, path }) => (kind === 'read' && path.endsWith('00.log') ? { error } : undefined);
  await assert.rejects(compact(log, { ...grace, nowMs: 2_000 }), { code: 'STORAGE_FAILED' });
  assert.equal(log.failure, undefined);
  await log.advanceStartOffset(toOffset(30));
  assert.equal(disk.paths().includes(`${folder}/00000000000000000000.log`), false);
  assert.equal(log.producerState(1n)?.batches.at(-1)?.baseOffset, 39);
});

test('an unsafe flush policy never syncs for an append, yet closes and rolls cleanly', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { flushPolicy: 'unsafe-os-cache', segmentBytes: 150 });
  let syncs = 0;
  disk.intercept = ({ kind, path }) => {
    if (kind === 'sync' && path.endsWith('.log')) syncs++;
    return undefined;
  };
  log.appendAsLeader(batch(['a']), at(1));
  await log.flush();
  assert.equal(syncs, 0);
  for (let i = 0; i < 5; i++) log.appendAsLeader(batch(['b']), at(1));
  await log.flush();
  assert.ok(syncs > 0, 'a segment is synced before it is sealed');
  const lost = await openTestLog(disk.clone(), {});
  assert.equal((await contentOf(lost)).length, 6);
  await log.close();
  const again = await openTestLog(disk.afterPowerLoss(() => false));
  assert.equal(again.recovery.wasClean, true);
  assert.equal((await contentOf(again)).length, 6);
});

test('unsafe-interval: a write is synced one interval later, even if no more writes follow', async () => {
  const disk = new MemoryDisk();
  const time = new HandClock();
  const settings = { flushPolicy: 'unsafe-interval', flushIntervalMs: 100 } as const;
  const failed = Promise.withResolvers<DomainError>();
  const log = await openTestLog(disk, settings, { timers: time.timers, onFailure: failed.resolve });
  const path = `${folder}/00000000000000000000.log`;
  const sizes = () => [disk.peekDurable(path)?.length, disk.peek(path)?.length];
  for (const value of ['a', 'b']) {
    log.appendAsLeader(batch([value]), at(1));
    await log.flush();
  }
  assert.equal(time.timerCount, 1);
  time.moveTo(99);
  const written = disk.peek(path)?.length;
  assert.deepEqual(sizes(), [0, written]);
  time.moveTo(100);
  // Changes to a log are serialized, so this waits for the sync.
  await log.advanceStartOffset(toOffset(0));
  assert.deepEqual(sizes(), [written, written]);
  assert.equal(time.timerCount, 0);
  log.appendAsLeader(batch(['c']), at(1));
  await log.flush();
  assert.equal(disk.peekDurable(path)?.length, written);
  failNext(disk, 'sync', '.log', 'STORAGE_FAILED');
  time.moveTo(200);
  assert.equal((await failed.promise).code, 'STORAGE_FAILED');
});

test('unsafe-interval: nothing is synced after the log was closed', async () => {
  const time = new HandClock();
  const log = await openTestLog(new MemoryDisk(), { flushPolicy: 'unsafe-interval' }, { timers: time.timers });
  log.appendAsLeader(batch(['a']), at(1));
  await log.close();
  assert.equal(time.timerCount, 0);
});

test('a log that grows slowly is scanned once, not after each crash', async () => {
  const disk = new MemoryDisk();
  const time = new HandClock();
  const log = await openTestLog(disk, {}, { timers: time.timers });
  const value = 'a'.repeat(700_000);
  for (let i = 0; i < 11; i++) log.appendAsLeader(batch([value]), at(1));
  await log.flush();
  const crashed = disk.clone();
  const recorded = async (found: MemoryDisk) => (await openTestLog(found)).recovery.recordedEnd;
  assert.equal(await recorded(disk.clone()), 0);
  time.moveTo(10_000);
  // Changes to a log are serialized, so this waits for the checkpoint.
  await log.advanceStartOffset(toOffset(0));
  assert.equal(await recorded(disk.clone()), 11);
  assert.equal(time.timerCount, 0);

  const again = await openTestLog(crashed, {}, { timers: time.timers });
  assert.equal(time.timerCount, 1);
  time.moveTo(20_000);
  await again.advanceStartOffset(toOffset(0));
  assert.equal(await recorded(crashed.clone()), 11);
});

test('P21: a concurrent sync cannot consume a write error, which the kernel reports only once', async () => {
  const disk = new MemoryDisk();
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  let writes = 0;
  let isTold = false;
  const open = disk.open.bind(disk);
  disk.open = async (path, ...how) => {
    const file = await open(path, ...how);
    if (!path.endsWith('.log')) return file;
    const write = file.write.bind(file);
    const sync = file.sync.bind(file);
    file.write = async (...what) => {
      await write(...what);
      writes++;
    };
    file.sync = async () => {
      await turn();
      if (writes < 3) return await sync();
      if (isTold) return;
      isTold = true;
      disk.giveUpUnsynced(path);
      // The call that receives the failure may return later than one that does not.
      for (let i = 0; i < 5; i++) await turn();
      throw new DomainError('STORAGE_FAILED', 'planted');
    };
    return file;
  };
  const last = Promise.withResolvers<void>();
  const onDurable = (end: Offset): void => {
    if (end !== 2) return;
    // A checkpoint starts now, concurrently with this write.
    log.appendAsLeader(batch(['c']), at(3));
    log.whenDurable(toOffset(3)).then(last.resolve, last.reject);
  };
  const log = await openTestLog(disk, { checkpointBytes: 1 }, { onDurable });
  log.appendAsLeader(batch(['a']), at(1));
  await log.flush();
  // Wait for the first checkpoint, which also saves the producer state.
  await log.advanceStartOffset(toOffset(0));
  log.appendAsLeader(batch(['b']), at(2));
  await assert.rejects(last.promise, { code: 'STORAGE_FAILED' });
  assert.deepEqual(await contentOf(await openTestLog(disk.afterPowerLoss(() => false))), ['0:a', '1:b']);
});
