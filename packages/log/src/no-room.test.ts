import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, type Offset, toOffset } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import type { PartitionLog } from './partition-log.ts';
import { at, batch, contentOf, folder, openTestLog } from './testing/batches.ts';
import { failNext } from './testing/fail-next.ts';
import { MemoryDisk } from './testing/memory-disk.ts';

test('on a full disk, appends are rolled back, the log stays valid, and writes resume once there is space', async () => {
  const disk = new MemoryDisk();
  const rollbacks: [Offset, string][] = [];
  const log = await openTestLog(disk, {}, { onRollback: (end, error) => rollbacks.push([end, error.code]) });
  log.appendAsLeader(batch(['a'], { producerId: 1n }), at(1));
  await log.flush();
  const path = `${folder}/00000000000000000000.log`;
  const before = disk.peek(path)!.slice();
  disk.capacityBytes = disk.paths().reduce((total, p) => total + disk.peek(p)!.length, 0) + 100;
  log.appendAsLeader(batch(['b'], { producerId: 1n, baseSequence: 1, idempotencyKey: 'key' }), at(2, 2));
  log.appendAsLeader(batch(['c'.repeat(50)], { producerId: 2n }), at(2, 3));
  const one = log.whenDurable(toOffset(2));
  await assert.rejects(log.flush(), (error: DomainError) => error.code === 'DISK_FULL' && error.retriable);
  await assert.rejects(one, { code: 'DISK_FULL' });
  assert.deepEqual(rollbacks, [[1, 'DISK_FULL']]);
  assert.deepEqual(disk.peek(path), before);
  assert.deepEqual([log.endOffset, log.durableEndOffset, log.lastEpoch, log.failure], [1, 1, 1, undefined]);
  assert.deepEqual(await contentOf(log), ['0:a']);
  // An append that was reported as failed must not reappear after a restart.
  const survivor = await openTestLog(disk.clone());
  assert.deepEqual(await contentOf(survivor), ['0:a']);

  disk.capacityBytes = Number.POSITIVE_INFINITY;
  await log.advanceStartOffset(toOffset(0));
  assert.equal(log.producerState(2n), undefined);
  assert.equal(
    log.appendAsLeader(batch(['b'], { producerId: 1n, baseSequence: 1, idempotencyKey: 'key' }), at(3, 2)).kind,
    'appended',
  );
  await log.flush();
  assert.deepEqual(await contentOf(log), ['0:a', '1:b']);
  assert.equal(log.appendAsLeader(batch(['b'], { producerId: 1n, baseSequence: 1 }), at(3, 2)).kind, 'duplicate');
});

test('a full disk at any operation of an append leaves no partial write, loses nothing, and keeps the log usable', async () => {
  for (const kind of ['open', 'write', 'rename'] as const) {
    for (let skip = 0; skip < 8; skip++) {
      const disk = new MemoryDisk({ hasDurableWrites: skip >= 4 });
      const log = await openTestLog(disk, { segmentBytes: 150, checkpointBytes: 100 });
      for (let i = 0; i < 3; i++) log.appendAsLeader(batch([`${i}`]), at(i));
      await log.flush();
      let left = skip % 4;
      disk.intercept = (operation) => {
        if (operation.kind !== kind || left-- > 0) return undefined;
        return { error: new DomainError('DISK_FULL', 'planted'), writtenBytes: 20 };
      };
      const outcomes: boolean[] = [];
      for (let i = 3; i < 9; i++) {
        try {
          log.appendAsLeader(batch([`${i}`]), at(i));
          await log.flush();
          outcomes.push(true);
        } catch (error) {
          assert.equal((error as DomainError).code, 'DISK_FULL');
          outcomes.push(false);
        }
      }
      disk.intercept = undefined;
      assert.equal(log.failure, undefined);
      const { endOffset } = log;
      assert.equal(endOffset, 3 + outcomes.filter(Boolean).length);
      await log.advanceStartOffset(toOffset(0));
      log.appendAsLeader(batch(['after']), at(99));
      await log.flush();
      const content = await contentOf(log);
      assert.equal(content.at(-1), `${endOffset}:after`);
      assert.deepEqual(await contentOf(await openTestLog(disk.afterPowerLoss(() => false))), content);
    }
  }
});

test('any operation that runs out of file descriptors is refused and rolled back, and the log stays usable', async () => {
  const planted = { error: new DomainError('LIMIT_EXCEEDED', 'planted') };
  let retries = 0;
  for (let skip = 0; skip < 12; skip++) {
    const time = new HandClock();
    const disk = new MemoryDisk();
    const log = await openTestLog(disk, { segmentBytes: 150, checkpointBytes: 100 }, { timers: time.timers });
    for (let i = 0; i < 3; i++) log.appendAsLeader(batch([`${i}`], { producerId: 1n, baseSequence: i }), at(i));
    await log.flush();
    let left = skip;
    disk.intercept = ({ kind, path }) => {
      const needsFile = kind === 'open' || (kind === 'read' && !path.endsWith('.log'));
      return needsFile && left-- <= 0 ? planted : undefined;
    };
    const refused = async (): Promise<boolean> => {
      log.appendAsLeader(batch(['x'.repeat(150)]), at(3));
      await log.flush();
      return false;
    };
    let isRefused = false;
    while (!isRefused) isRefused = await refused().catch(({ code }: DomainError) => code === 'LIMIT_EXCEEDED');
    await log.advanceStartOffset(toOffset(0));
    const { endOffset } = log;
    disk.intercept = undefined;
    retries += time.timerCount;
    time.moveTo(1_000);
    await log.advanceStartOffset(toOffset(0));
    assert.equal(log.appendAsLeader(batch(['2'], { producerId: 1n, baseSequence: 2 }), at(9)).kind, 'duplicate');
    log.appendAsLeader(batch(['after']), at(9));
    await log.flush();
    assert.equal(log.failure, undefined);
    const content = await contentOf(log);
    assert.equal(content.at(-1), `${endOffset}:after`);
    await log.close();
    assert.equal(time.timerCount, 0);
    assert.deepEqual(await contentOf(await openTestLog(disk.afterPowerLoss(() => false))), content);
  }
  assert.ok(retries > 0, 'what was known of producers had to be read later');
});

test('a segment roll is undone if its directory sync runs out of file descriptors', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 150 });
  log.appendAsLeader(batch(['a']), at(1));
  await log.flush();
  failNext(disk, 'sync-folder', folder, 'LIMIT_EXCEEDED');
  log.appendAsLeader(batch(['x'.repeat(150)]), at(2));
  await assert.rejects(log.flush(), { code: 'LIMIT_EXCEEDED' });
  await log.advanceStartOffset(toOffset(0));
  log.appendAsLeader(batch(['b']), at(3));
  await log.flush();
  assert.deepEqual(await contentOf(await openTestLog(disk.afterPowerLoss(() => false))), ['0:a', '1:b']);
});

test('a log survives a long shortage of file descriptors for its first segment', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk);
  const error = new DomainError('LIMIT_EXCEEDED', 'planted');
  disk.intercept = ({ kind }) => (kind === 'sync-folder' ? { error } : undefined);
  log.appendAsLeader(batch(['a']), at(1));
  await assert.rejects(log.flush(), { code: 'LIMIT_EXCEEDED' });
  disk.intercept = undefined;
  await log.advanceStartOffset(toOffset(0));
  log.appendAsLeader(batch(['b']), at(2));
  await log.flush();
  assert.deepEqual(await contentOf(await openTestLog(disk.afterPowerLoss(() => true))), ['0:b']);
});

test('old segments can be deleted on a full disk, which frees space', async () => {
  for (const by of ['retention', 'request'] as const) {
    const disk = new MemoryDisk();
    const log = await openTestLog(disk, { segmentBytes: 300, retentionMs: -1, retentionBytes: 1000 });
    for (let i = 0; i < 40; i++) log.appendAsLeader(batch([`${i}`], { producerId: 1n, baseSequence: i }), at(i));
    await log.flush();
    // Wait for the background work to finish.
    await log.advanceStartOffset(toOffset(1));
    disk.capacityBytes = disk.paths().reduce((total, path) => total + disk.peek(path)!.length, 0);
    if (by === 'request') await log.advanceStartOffset(toOffset(30));
    else await log.applyRetention({ nowMs: 1, highWatermark: toOffset(40) });
    assert.ok(log.startOffset > 20 && log.sizeBytes < 1400, `${by}: ${log.startOffset}, ${log.sizeBytes} bytes`);
    log.appendAsLeader(batch(['more']), at(50));
    await log.flush();
    const again = await openTestLog(disk.afterPowerLoss(() => false));
    assert.deepEqual([again.startOffset, again.endOffset], [log.startOffset, 41]);
  }
});

test('a log can be reset on a full disk, which frees space', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 300 });
  for (let i = 0; i < 40; i++) log.appendAsLeader(batch([`${i}`]), at(i));
  await log.flush();
  const producers = log.exportProducers().bytes;
  await log.advanceStartOffset(toOffset(1));
  disk.capacityBytes = disk.paths().reduce((total, path) => total + disk.peek(path)!.length, 0);
  await log.resetTo(toOffset(100), producers);
  assert.deepEqual([log.startOffset, log.endOffset, log.sizeBytes, log.failure], [100, 100, 0, undefined]);
});

test('a truncation that runs out of file descriptors changes nothing, and succeeds later', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk);
  for (let i = 0; i < 4; i++) log.appendAsLeader(batch([`${i}`]), at(i));
  await log.flush();
  const error = new DomainError('LIMIT_EXCEEDED', 'planted');
  disk.intercept = ({ kind }) => (kind === 'sync-folder' ? { error } : undefined);
  await assert.rejects(log.truncateTo(toOffset(2)), { code: 'LIMIT_EXCEEDED' });
  assert.deepEqual([log.failure, log.endOffset], [undefined, 4]);
  disk.intercept = undefined;
  await log.truncateTo(toOffset(2));
  assert.deepEqual(await contentOf(log), ['0:0', '1:1']);
});

test('retention that runs out of file descriptors rolls nothing back', async () => {
  const disk = new MemoryDisk();
  const rollbacks: Offset[] = [];
  const log = await openTestLog(disk, { retentionMs: 10 }, { onRollback: (end) => rollbacks.push(end) });
  log.appendAsLeader(batch(['a']), at(1));
  await log.flush();
  failNext(disk, 'open', '.log', 'LIMIT_EXCEEDED');
  await assert.rejects(log.applyRetention({ nowMs: 1_000, highWatermark: toOffset(1) }), { code: 'LIMIT_EXCEEDED' });
  log.appendAsLeader(batch(['b']), at(2));
  await log.flush();
  assert.deepEqual([rollbacks, await contentOf(log)], [[], ['0:a', '1:b']]);
});

test('a fully expired log is deleted on a full disk, even if nothing was written since it was opened', async () => {
  const disk = new MemoryDisk();
  const settings = { segmentBytes: 300, retentionMs: 10 };
  const before = await openTestLog(disk, settings);
  for (let i = 0; i < 20; i++) before.appendAsLeader(batch([`${i}`]), at(i));
  await before.close();
  const log = await openTestLog(disk, settings);
  disk.capacityBytes = disk.paths().reduce((total, path) => total + disk.peek(path)!.length, 0);
  await log.applyRetention({ nowMs: 1_000, highWatermark: toOffset(20) });
  assert.deepEqual([log.startOffset, log.sizeBytes, log.failure], [20, 0, undefined]);
  await log.close();
});

test('after rolling back a batch that replicas may hold, only a newer leader epoch may append', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk);
  log.appendAsLeader(batch(['a']), at(1, 4));
  await log.flush();
  failNext(disk, 'write', '.log', 'DISK_FULL', 30);
  log.appendAsLeader(batch(['b']), at(2, 4));
  const served = await log.read({ from: toOffset(1), upTo: toOffset(2), maxBytes: 1000 });
  assert.equal(served.nextOffset, 2);
  await assert.rejects(log.flush(), { code: 'DISK_FULL' });
  await log.advanceStartOffset(toOffset(0));
  assert.throws(() => log.appendAsLeader(batch(['other']), at(3, 4)), { code: 'DISK_FULL' });
  log.appendAsLeader(batch(['other']), at(3, 5));
  await log.flush();
  assert.deepEqual(await contentOf(log), ['0:a', '1:other']);
  assert.deepEqual(
    log.epochs.map(({ epoch: number }) => number),
    [4, 5],
  );
});

test('a sync failure after a full disk is still treated as a sync failure', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk);
  log.appendAsLeader(batch(['a']), at(1));
  await log.flush();
  let full = false;
  disk.intercept = ({ kind, path }) => {
    if (kind === 'write' && path.endsWith('.log')) {
      full = true;
      return { error: new DomainError('DISK_FULL', 'planted'), writtenBytes: 5 };
    }
    return full && kind === 'sync' && path.endsWith('.log')
      ? { error: new DomainError('DISK_FULL', 'planted') }
      : undefined;
  };
  log.appendAsLeader(batch(['b']), at(2));
  await assert.rejects(log.flush(), { code: 'STORAGE_FAILED' });
  assert.notEqual(log.failure, undefined);
});

test('a truncation, reset or roll in progress waits for file descriptors, and the log stays usable', async () => {
  const changes: Record<string, (log: PartitionLog) => Promise<unknown>> = {
    cut: (log) => log.truncateTo(toOffset(7)),
    reset: (log) => log.resetTo(toOffset(100), log.exportProducers().bytes),
    roll: (log) => {
      log.appendAsLeader(batch(['x'.repeat(300)]), at(50));
      return log.flush().catch((error: DomainError) => assert.equal(error.code, 'LIMIT_EXCEEDED'));
    },
  };
  for (const [name, change] of Object.entries(changes)) {
    for (let skip = 1, faults = 1; faults > 0; skip++) {
      const disk = new MemoryDisk();
      let left = Number.POSITIVE_INFINITY;
      const after = (_: number, run: () => void) => {
        left = Number.POSITIVE_INFINITY;
        queueMicrotask(run);
        return { cancel: () => undefined };
      };
      const log = await openTestLog(disk, { segmentBytes: 300 }, { timers: { after } });
      for (let i = 0; i < 20; i++) log.appendAsLeader(batch([`${i}`], { producerId: 1n, baseSequence: i }), at(i));
      await log.flush();
      await log.advanceStartOffset(toOffset(1));
      left = skip;
      faults = 0;
      disk.intercept = ({ kind }) => {
        if ((kind !== 'sync-folder' && kind !== 'open') || left-- > 0) return undefined;
        faults++;
        return { error: new DomainError('LIMIT_EXCEEDED', 'planted') };
      };
      await change(log).catch((error: DomainError) => assert.equal(error.code, 'LIMIT_EXCEEDED'));
      disk.intercept = undefined;
      await log.advanceStartOffset(log.startOffset);
      const label = `${name}, from open file ${skip} on`;
      assert.equal(log.failure, undefined, label);
      const found = [log.startOffset, log.endOffset, ...(await contentOf(log))];
      const again = await openTestLog(disk.afterPowerLoss(() => false));
      assert.deepEqual([again.startOffset, again.endOffset, ...(await contentOf(again))], found, label);
    }
  }
});

test('a rolled-back batch is not reported as a duplicate while it is still in the producer state', async () => {
  const disk = new MemoryDisk();
  const seen: unknown[] = [];
  const append = () => log.appendAsLeader(batch(['b'], { producerId: 1n, baseSequence: 1 }), at(2)).kind;
  const onRollback = (): void => {
    try {
      seen.push(log.isRestoring);
      seen.push(append());
    } catch (error) {
      seen.push((error as DomainError).code);
    }
  };
  const log: PartitionLog = await openTestLog(disk, {}, { onRollback });
  log.appendAsLeader(batch(['a'], { producerId: 1n }), at(1));
  await log.flush();
  disk.capacityBytes = 0;
  append();
  await assert.rejects(log.flush(), { code: 'DISK_FULL' });
  assert.deepEqual(seen, [true, 'DISK_FULL']);
  disk.capacityBytes = Number.POSITIVE_INFINITY;
  // Changes to a log are serialized, so this waits for the producer state to be restored.
  await log.advanceStartOffset(toOffset(0));
  assert.deepEqual([log.isRestoring, append()], [false, 'appended']);
});
