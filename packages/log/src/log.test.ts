import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BatchBuilder, type Codec, codecId, defaultBatchLimits, validateProduced } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { type DomainError, type Offset, tableChecksum, toOffset } from '@fleetmq/shared';
import { OpenSegments } from './open-segments.ts';
import { at, batch, contentOf, epoch, folder, openTestLog, readAll, recordsOf } from './testing/batches.ts';
import { MemoryDisk } from './testing/memory-disk.ts';

test('appends get their offsets immediately, share a group commit, and are read back unchanged', async () => {
  const disk = new MemoryDisk();
  const durable: Offset[] = [];
  const log = await openTestLog(disk, {}, { onDurable: (end) => durable.push(end) });
  assert.deepEqual(log.appendAsLeader(batch(['a', 'b']), at(1000)), {
    kind: 'appended',
    baseOffset: 0,
    endOffset: 2,
    appendTimeMs: 1000,
  });
  log.appendAsLeader(batch(['c']), at(1001));
  assert.equal(log.endOffset, 3);
  assert.equal(log.durableEndOffset, 0);
  assert.ok(log.pendingBytes > 0);
  assert.deepEqual(recordsOf((await log.read({ from: toOffset(0), upTo: toOffset(3), maxBytes: 1e6 })).bytes), [
    '0:a',
    '1:b',
    '2:c',
  ]);
  await log.whenDurable(toOffset(3));
  assert.deepEqual(durable, [3]);
  assert.equal(log.pendingBytes, 0);
  assert.deepEqual(await contentOf(log), ['0:a', '1:b', '2:c']);
  assert.equal(log.lastEpoch, 1);
  await log.close();
  assert.throws(() => log.appendAsLeader(batch(['x']), at(1)), { code: 'SHUTTING_DOWN' });
});

test('a read returns the exact bytes of the segment file', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk);
  for (let i = 0; i < 5; i++) log.appendAsLeader(batch([`v${i}`]), at(i));
  await log.flush();
  const file = disk.peek(`${folder}/00000000000000000000.log`);
  assert.deepEqual(await readAll(log), file);
});

test('a read with a strict size limit is empty if the first frame exceeds it, in memory and on disk', async () => {
  const log = await openTestLog(new MemoryDisk(), { indexIntervalBytes: 10 });
  for (const value of ['short', 'x'.repeat(5000), 'short']) log.appendAsLeader(batch([value]), at(1));
  for (const fromDisk of [false, true]) {
    const endOf = async (from: number, maxBytes: number): Promise<number> => {
      const request = { from: toOffset(from), upTo: toOffset(3), maxBytes, mustFit: true, fromDisk };
      const { bytes, nextOffset } = await log.read(request);
      assert.ok(bytes.length <= maxBytes);
      return nextOffset;
    };
    assert.deepEqual(
      [await endOf(0, 1000), await endOf(0, 1), await endOf(1, 1000), await endOf(1, 1e6)],
      [1, 0, 1, 3],
    );
    await log.flush();
  }
});

test('a read with a strict size limit returns the small frames before a large one in the same index interval', async () => {
  const log = await openTestLog(new MemoryDisk(), { indexIntervalBytes: 1000 });
  for (const value of ['a', 'b', 'x'.repeat(5000), 'c']) log.appendAsLeader(batch([value]), at(1));
  await log.flush();
  const read = async (from: number): Promise<string[]> => {
    const request = { from: toOffset(from), upTo: toOffset(4), maxBytes: 500, mustFit: true, fromDisk: true };
    return recordsOf((await log.read(request)).bytes);
  };
  assert.deepEqual(await Promise.all([0, 1, 2, 3].map(read)), [['0:a', '1:b'], ['1:b'], [], ['3:c']]);
});

test('a read starts at the frame that contains the offset, returns whole frames, and respects its limits', async () => {
  const log = await openTestLog(new MemoryDisk(), { indexIntervalBytes: 100 });
  for (let i = 0; i < 10; i++) log.appendAsLeader(batch([`a${i}`, `b${i}`, `c${i}`]), at(i));
  await log.flush();
  const read = async (from: number, upTo: number, maxBytes: number): Promise<[string[], number, number]> => {
    const answer = await log.read({ from: toOffset(from), upTo: toOffset(upTo), maxBytes });
    return [recordsOf(answer.bytes), answer.baseOffset, answer.nextOffset];
  };
  assert.deepEqual(await read(4, 30, 1), [['3:a1', '4:b1', '5:c1'], 3, 6]);
  assert.deepEqual(await read(29, 30, 1), [['27:a9', '28:b9', '29:c9'], 27, 30]);
  assert.deepEqual(await read(4, 5, 1000), [[], 4, 4]);
  assert.deepEqual(await read(4, 8, 1000), [['3:a1', '4:b1', '5:c1'], 3, 6]);
  assert.deepEqual(await read(30, 30, 1000), [[], 30, 30]);
  assert.deepEqual((await read(0, 30, 1e6))[2], 30);
  await assert.rejects(read(31, 40, 10), { code: 'OFFSET_OUT_OF_RANGE' });
});

test('segments roll by size and by time, and reads continue across them', async () => {
  const disk = new MemoryDisk();
  const config = { segmentBytes: 300, segmentMs: 1000, indexIntervalBytes: 64 };
  const log = await openTestLog(disk, config, { openSegments: new OpenSegments(1) });
  for (let i = 0; i < 40; i++) log.appendAsLeader(batch([`value ${i}`]), at(i < 30 ? i : i * 2000));
  await log.flush();
  const segments = disk.paths().filter((path) => path.endsWith('.log'));
  assert.ok(segments.length > 15, `${segments.length}`);
  assert.equal((await contentOf(log)).length, 40);
  assert.equal(
    log.sizeBytes,
    segments.reduce((total, path) => total + disk.peek(path)!.length, 0),
  );
  await log.close();
  const again = await openTestLog(disk, { segmentBytes: 300 });
  assert.equal(again.recovery.wasClean, true);
  assert.equal((await contentOf(again)).length, 40);
  assert.equal(again.endOffset, 40);
});

test("a follower stores the leader's frames byte for byte, and refuses frames that do not continue its log", async () => {
  const leader = await openTestLog(new MemoryDisk());
  leader.appendAsLeader(batch(['a', 'b'], { producerId: 7n }), at(5, 1));
  leader.appendAsLeader(batch(['c'], { producerId: 7n, baseSequence: 2 }), at(6, 2));
  leader.appendAsLeader(batch(['d'], { idempotencyKey: 'k' }), at(7, 3));
  await leader.flush();
  const frames = await readAll(leader);
  const disk = new MemoryDisk();
  const follower = await openTestLog(disk, { segmentBytes: 150 });
  assert.equal(follower.appendAsFollower(frames), 4);
  await follower.flush();
  assert.deepEqual(await readAll(follower), frames);
  assert.deepEqual(follower.epochs, leader.epochs);
  assert.deepEqual(follower.producerState(7n), leader.producerState(7n));
  assert.equal(disk.paths().filter((path) => path.endsWith('.log')).length, 2);

  assert.throws(() => follower.appendAsFollower(frames), { code: 'OFFSET_OUT_OF_RANGE' });
  const bad = frames.slice();
  bad[10]! ^= 1;
  const third = await openTestLog(new MemoryDisk());
  assert.throws(() => third.appendAsFollower(bad), { code: 'CORRUPT_BATCH' });
  assert.throws(() => third.appendAsFollower(frames.subarray(0, frames.length - 1)), { code: 'CORRUPT_BATCH' });
  assert.equal(third.endOffset, 0);
  const { bytes } = await leader.read({ from: toOffset(2), upTo: toOffset(3), maxBytes: 1 });
  assert.throws(() => third.appendAsFollower(bytes), { code: 'OFFSET_OUT_OF_RANGE' });
  const stale = await openTestLog(new MemoryDisk());
  stale.appendAsLeader(batch(['x', 'y']), at(1, 9));
  assert.throws(() => stale.appendAsFollower(bytes), { code: 'STALE_EPOCH' });
  assert.throws(() => stale.appendAsLeader(batch(['x']), at(1, 8)), { code: 'STALE_EPOCH' });
});

test('epoch lookups follow KIP-101, before and after truncation and restart', async () => {
  const disk = new MemoryDisk();
  let log = await openTestLog(disk);
  assert.deepEqual(log.endOffsetForEpoch(epoch(3)), { epoch: 0, endOffset: 0 });
  for (const leaderEpoch of [2, 2, 5, 5, 9]) log.appendAsLeader(batch(['x', 'y']), at(1, leaderEpoch));
  await log.flush();
  const expected = (): void => {
    assert.deepEqual(log.endOffsetForEpoch(epoch(1)), { epoch: 0, endOffset: 0 });
    assert.deepEqual(log.endOffsetForEpoch(epoch(2)), { epoch: 2, endOffset: 4 });
    assert.deepEqual(log.endOffsetForEpoch(epoch(4)), { epoch: 2, endOffset: 4 });
    assert.deepEqual(log.endOffsetForEpoch(epoch(8)), { epoch: 5, endOffset: 8 });
  };
  expected();
  assert.deepEqual(log.endOffsetForEpoch(epoch(99)), { epoch: 9, endOffset: 10 });
  await log.close();
  log = await openTestLog(disk);
  expected();
  await log.truncateTo(toOffset(9));
  assert.equal(log.endOffset, 8);
  expected();
  assert.equal(log.lastEpoch, 5);
  log = await openTestLog(disk.afterPowerLoss(() => false));
  expected();
  assert.equal(log.endOffset, 8);
});

test('truncation stops at a frame boundary, spans segments, and drops the producer state of removed batches', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 200, indexIntervalBytes: 50 });
  for (let i = 0; i < 20; i++) {
    log.appendAsLeader(
      batch([`a${i}`, `b${i}`], { producerId: 3n, baseSequence: i * 2 }),
      at(i, 1 + Math.floor(i / 4)),
    );
  }
  await log.truncateTo(toOffset(15));
  assert.equal(log.endOffset, 14);
  assert.equal(log.durableEndOffset, 14);
  assert.equal((await contentOf(log)).length, 14);
  assert.equal(log.lastEpoch, 2);
  assert.equal(log.producerState(3n)?.batches.at(-1)?.baseSequence, 12);
  log.appendAsLeader(batch(['new'], { producerId: 3n, baseSequence: 14 }), at(50, 7));
  await log.flush();
  assert.equal((await contentOf(log)).at(-1), '14:new');
  await log.truncateTo(toOffset(99));
  assert.equal(log.endOffset, 15);
  await log.close();
  const again = await openTestLog(disk);
  assert.equal((await contentOf(again)).at(-1), '14:new');
  assert.equal(again.producerState(3n)?.batches.at(-1)?.baseSequence, 14);
  await again.truncateTo(toOffset(0));
  assert.equal(again.endOffset, 0);
  assert.equal(again.lastEpoch, 0);
  again.appendAsLeader(batch(['first']), at(1));
  await again.flush();
  assert.deepEqual(await contentOf(again), ['0:first']);
});

test('a reset drops everything and restarts at a lower or higher offset', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 200 });
  for (let i = 0; i < 9; i++) log.appendAsLeader(batch([`${i}`], { producerId: 1n, baseSequence: i }), at(i));
  await log.resetTo(toOffset(100));
  assert.deepEqual([log.startOffset, log.endOffset, log.durableEndOffset, log.lastEpoch], [100, 100, 100, 0]);
  assert.equal(log.producerState(1n), undefined);
  log.appendAsLeader(batch(['x']), at(3));
  await log.flush();
  assert.deepEqual(await contentOf(log), ['100:x']);
  await log.resetTo(toOffset(4));
  log.appendAsLeader(batch(['y']), at(3));
  await log.flush();
  await log.close();
  const again = await openTestLog(disk);
  assert.deepEqual(await contentOf(again), ['4:y']);
  assert.equal(again.startOffset, 4);
});

test('advancing the log start is durable, deletes whole segments, and refuses reads below it', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 200 });
  for (let i = 0; i < 12; i++) log.appendAsLeader(batch([`${i}`]), at(i));
  await log.advanceStartOffset(toOffset(7));
  assert.equal(log.startOffset, 7);
  await assert.rejects(log.read({ from: toOffset(6), upTo: toOffset(12), maxBytes: 1 }), {
    code: 'OFFSET_OUT_OF_RANGE',
  });
  await assert.rejects(log.advanceStartOffset(toOffset(13)), { code: 'OFFSET_OUT_OF_RANGE' });
  await log.advanceStartOffset(toOffset(3));
  assert.equal(log.startOffset, 7);
  const logs = disk.paths().filter((path) => path.endsWith('.log'));
  assert.ok(logs.length < 6 && !logs[0]!.endsWith('00000.log'), logs.join());
  const again = await openTestLog(disk.afterPowerLoss(() => false));
  assert.equal(again.startOffset, 7);
  assert.equal(again.endOffset, 12);
  await assert.rejects(again.truncateTo(toOffset(6)), { code: 'OFFSET_OUT_OF_RANGE' });
  await again.truncateTo(toOffset(7));
  assert.deepEqual([again.startOffset, again.endOffset], [7, 7]);
});

for (const when of ['after', 'during'] as const) {
  test(`the log reopens if a segment rolled ${when} the deletion of all records`, async () => {
    const disk = new MemoryDisk();
    const log = await openTestLog(disk, { segmentBytes: 150 });
    log.appendAsLeader(batch(['a'.repeat(60)]), at(1));
    await log.flush();
    const deleted = log.advanceStartOffset(toOffset(1));
    if (when === 'after') await deleted;
    log.appendAsLeader(batch(['b'.repeat(60)]), at(2));
    await Promise.all([deleted, log.flush()]);
    assert.ok(disk.peek(`${folder}/00000000000000000001.log`) !== undefined);
    const again = await openTestLog(disk.afterPowerLoss(() => false));
    assert.deepEqual([again.startOffset, await contentOf(again)], [1, [`1:${'b'.repeat(60)}`]]);
  });
}

test('retention deletes by size and age, never above the high watermark, and includes an expired active segment', async () => {
  const day = 86_400_000;
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 200, retentionMs: 7 * day, retentionBytes: -1 });
  for (let i = 0; i < 10; i++) log.appendAsLeader(batch([`${i}`], { timestampMs: i * day }), at(i * day + 5));
  await log.flush();
  const apply = (nowMs: number, highWatermark = 10) =>
    log.applyRetention({ nowMs, highWatermark: toOffset(highWatermark) });
  assert.deepEqual(await apply(7 * day), { deletedSegments: 0, deletedBytes: 0 });
  assert.equal((await apply(10 * day, 1)).deletedSegments, 0);
  const report = await apply(10.5 * day);
  assert.ok(report.deletedSegments >= 1 && report.deletedBytes > 0);
  const { startOffset } = log;
  assert.ok(startOffset > 0 && startOffset <= 4, `${startOffset}`);
  assert.equal((await contentOf(log))[0]?.split(':')[0], `${startOffset}`);
  await apply(30 * day);
  assert.deepEqual([log.startOffset, log.endOffset, log.sizeBytes], [10, 10, 0]);
  log.appendAsLeader(batch(['next']), at(31 * day));
  await log.flush();
  assert.deepEqual(await contentOf(log), ['10:next']);

  log.configure({ retentionMs: -1, retentionBytes: 500 });
  for (let i = 0; i < 20; i++) log.appendAsLeader(batch([`${i}`]), at(31 * day));
  await log.flush();
  await apply(99 * day, 31);
  assert.ok(log.sizeBytes >= 500 && log.sizeBytes < 800, `${log.sizeBytes}`);
});

for (const [kind, timestampMs] of Object.entries({ old: 1, future: 9e12 })) {
  test(`retention counts from the append, also for ${kind} timestamps`, async () => {
    const log = await openTestLog(new MemoryDisk(), { segmentBytes: 150, retentionMs: 1000 });
    for (let i = 0; i < 4; i++) log.appendAsLeader(batch(['x'], { timestampMs }), at(5000));
    await log.flush();
    assert.equal((await log.applyRetention({ nowMs: 6000, highWatermark: toOffset(4) })).deletedSegments, 0);
    await log.applyRetention({ nowMs: 6001, highWatermark: toOffset(4) });
    assert.equal(log.startOffset, 4);
  });
}

test('timestamp lookups work across segments, compressed batches and unsynced data', async () => {
  const log = await openTestLog(new MemoryDisk(), { segmentBytes: 400, indexIntervalBytes: 60 });
  for (let i = 0; i < 30; i++)
    log.appendAsLeader(batch([`${i}a`, `${i}b`], { timestampMs: 1000 + i * 10 }), at(5000 + i));
  const find = (timestampMs: number, upTo = log.endOffset) => log.offsetForTime(timestampMs, upTo);
  const check = async (): Promise<void> => {
    assert.deepEqual(await find(0), { offset: 0, timestampMs: 1000 });
    assert.deepEqual(await find(1001), { offset: 2, timestampMs: 1010 });
    assert.deepEqual(await find(1290), { offset: 58, timestampMs: 1290 });
    assert.equal(await find(1291), undefined);
    assert.equal(await find(1290, toOffset(58)), undefined);
  };
  await check();
  await log.flush();
  await check();
  await log.advanceStartOffset(toOffset(31));
  assert.deepEqual(await find(0), { offset: 31, timestampMs: 1150 });
});

test('a timestamp is found inside a compressed batch, or resolves to the start of the batch if the codec is missing', async () => {
  const builder = new BatchBuilder();
  for (let i = 0; i < 10; i++) builder.append(undefined, new Uint8Array(9), [], 1000 + i);
  const { bytes } = builder.build({ codec: nodeCodecs.get(codecId.lz4) as Codec }, tableChecksum);
  const compressed = validateProduced(bytes, defaultBatchLimits, tableChecksum);
  for (const [codecs, offset] of [
    [nodeCodecs, 6],
    [undefined, 2],
  ] as const) {
    const log = await openTestLog(new MemoryDisk(), {}, { codecs });
    log.appendAsLeader(batch(['a', 'b'], { timestampMs: 999 }), at(5000));
    log.appendAsLeader(compressed, at(5000));
    assert.equal((await log.offsetForTime(1004, log.endOffset))?.offset, offset, 'not yet durable');
    await log.flush();
    assert.equal((await log.offsetForTime(1004, log.endOffset))?.offset, offset);
  }
});

test('pending bytes, frame size and waiters are limited, and a wait can be aborted', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { maxPendingBytes: 2000, maxFrameBytes: 1500, maxWaiters: 2 });
  assert.throws(() => log.appendAsLeader(batch(['x'.repeat(1490)]), at(1)), { code: 'RECORD_TOO_LARGE' });
  log.appendAsLeader(batch(['x'.repeat(1200)]), at(1));
  assert.throws(
    () => log.appendAsLeader(batch(['x'.repeat(1200)]), at(1)),
    (error: DomainError) => error.code === 'LIMIT_EXCEEDED' && error.retriable && error.retryAfterMs !== undefined,
  );
  await assert.rejects(log.whenDurable(toOffset(5)), { code: 'OFFSET_OUT_OF_RANGE' });
  const controller = new AbortController();
  const given = log.whenDurable(toOffset(1), controller.signal);
  const second = log.whenDurable(toOffset(1));
  await assert.rejects(log.whenDurable(toOffset(1)), { code: 'LIMIT_EXCEEDED' });
  controller.abort(new Error('enough'));
  await assert.rejects(given, /enough/);
  await second;
  await log.flush();
  assert.equal(log.endOffset, 1);
  await assert.rejects(openTestLog(disk, { segmentBytes: 1 }), { code: 'INVALID_CONFIG' });
});

test('a power loss after a truncation does not restore the truncated index entries', async () => {
  let disk = new MemoryDisk();
  let log = await openTestLog(disk, { segmentBytes: 10_000 });
  for (let i = 0; i < 20; i++) log.appendAsLeader(batch([`${i}`], { timestampMs: 1000 + i }), at(1, 1));
  await log.close();
  log = await openTestLog(disk, { segmentBytes: 10_000 });
  await log.truncateTo(toOffset(3));
  for (let i = 3; i < 20; i++) log.appendAsLeader(batch([`${i}`], { timestampMs: 5000 + i }), at(2, 2));
  await log.flush();
  disk = disk.afterPowerLoss(() => false);
  log = await openTestLog(disk, { segmentBytes: 10_000 });
  assert.equal((await log.offsetForTime(5004, log.endOffset))?.offset, 4);
});

test('crash recovery reads the tail once for the end offset, epochs, producers and index', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 4 << 20 });
  const value = 'x'.repeat(64 << 10);
  for (let i = 0; i < 96; i++) log.appendAsLeader(batch([value]), at(i, 1 + Math.floor(i / 40)));
  await log.flush();
  const next = disk.afterKill();
  let reads = 0;
  next.intercept = ({ kind, path }) => {
    if (kind === 'read' && path.endsWith('.log')) reads++;
    return undefined;
  };
  const again = await openTestLog(next, { segmentBytes: 4 << 20 });
  // Recovery reads 6 MiB from two segments in 1 MiB chunks. It then rereads the 2 MiB that may have been the last
  // write, in order to rewrite them.
  assert.ok(reads >= 6 && reads <= 11, `${reads} reads`);
  assert.deepEqual([again.endOffset, again.lastEpoch], [96, 3]);
  const { baseOffset } = await again.read({ from: toOffset(70), upTo: toOffset(96), maxBytes: 1 });
  assert.equal(baseOffset, 70);
});

test('an index that was rebuilt from the frames is saved for the next restart and the next time its segment opens', async () => {
  const disk = new MemoryDisk();
  const config = { segmentBytes: 400, indexIntervalBytes: 100 };
  const log = await openTestLog(disk, config);
  for (let i = 0; i < 30; i++) log.appendAsLeader(batch([`${i}`]), { leaderEpoch: epoch(1), appendTimeMs: i });
  await log.close();
  const indexes = disk.paths().filter((path) => path.endsWith('.index'));
  assert.ok(indexes.length > 3);
  const before = indexes.map((path) => disk.peek(path));
  for (const path of indexes) disk.lose(path);
  const again = await openTestLog(disk, config);
  assert.equal((await contentOf(again)).length, 30);
  await again.close();
  // The newest segment's index is written only when that segment has grown.
  assert.deepEqual(
    indexes.slice(0, -1).map((path) => disk.peek(path)),
    before.slice(0, -1),
  );
});

test('logs that grow together spread their checkpoints over 1 to 7 MiB, and over half of checkpointMs', async () => {
  const perSecond = Array.from({ length: 10 }, () => 0);
  const perMiB = Array.from({ length: 8 }, () => 0);
  let isDue = false;
  const after = (delayMs: number) => {
    perSecond[Math.ceil(delayMs / 1_000) - 1]++;
    isDue = true;
    return { cancel: () => undefined };
  };
  const large = batch(['.'.repeat(2 ** 19)]);
  for (let partition = 0; partition < 50; partition++) {
    const log = await openTestLog(new MemoryDisk(), {}, { folder: `topics/t-${partition}`, timers: { after } });
    for (isDue = false; !isDue; await log.flush()) log.appendAsLeader(large, at(1_000));
    perMiB[Math.ceil(log.endOffset / 2)]++;
  }
  assert.ok(perMiB.length === 8 && perMiB.slice(2).every((count) => count >= 4 && count <= 16), `${perMiB}`);
  assert.deepEqual(perSecond.slice(0, 5), [0, 0, 0, 0, 0]);
  assert.ok(
    perSecond.slice(5).every((count) => count >= 4 && count <= 16),
    `${perSecond}`,
  );
});
