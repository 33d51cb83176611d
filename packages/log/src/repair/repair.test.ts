/** A corrupt frame costs exactly its own offsets, whenever it is found, and a repair survives a crash at any step. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FrameCursor, frameSize, splitFrames } from '@fleetmq/record';
import { concatBytes, tableChecksum, toOffset } from '@fleetmq/shared';
import type { PartitionLog } from '../index.ts';
import { DamagedRangeError } from '../index.ts';
import { at, batch, contentOf, folder, openTestLog, readAll } from '../testing/batches.ts';
import { append, config } from '../testing/crash.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { skipping, without } from '../testing/skipping.ts';

const settings = { ...config, segmentBytes: 400, checkpointBytes: 1e6 };
const firstSegment = `${folder}/${'0'.repeat(20)}.log`;
const keep = { folder: 'kept', name: 'bytes' };

async function filled(count = 8): Promise<{ disk: MemoryDisk; log: PartitionLog; content: string[] }> {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, settings);
  for (let i = 0; i < count; i++) append(log, i, 1 + Math.floor(i / 3));
  await log.flush();
  return { disk, log, content: await contentOf(log) };
}

function flip(disk: MemoryDisk, path: string, position: number, mask = 1): void {
  disk.damage(path, (bytes) => bytes.map((byte, index) => (index === position ? byte ^ mask : byte)));
}

function* framesOf(disk: MemoryDisk) {
  for (const path of disk.paths().filter((name) => name.endsWith('.log'))) {
    const cursor = new FrameCursor((disk.peek(path) as Uint8Array).slice());
    while (cursor.next() === 'frame') {
      const { start, end, trailer } = cursor;
      const range = { startOffset: trailer.baseOffset, endOffset: trailer.endOffset };
      yield { path, start, end, range, frame: cursor.bytes.subarray(start, end) };
    }
  }
}

function producersOf(log: PartitionLog) {
  return [1n, 2n, 3n].map((id) => log.producerState(id));
}

for (const moment of ['while the log is open', 'after a clean close', 'after a crash']) {
  test(`a bit that flips anywhere in a frame ${moment} costs only that frame, and both repairs work`, async () => {
    const original = await filled();
    const { content } = original;
    if (moment === 'after a clean close') await original.log.close();
    for (const { path, start, end, range, frame } of framesOf(original.disk)) {
      for (let position = start; position < end; position += position < start + 4 ? 1 : 3) {
        const label = `${path} byte ${position}`;
        const disk = original.disk.clone();
        const before = moment === 'while the log is open' ? await openTestLog(disk, settings) : undefined;
        flip(disk, path, position, 1 << (position % 8));
        const corrupt = (disk.peek(path) as Uint8Array).slice(start, end);
        const log = before ?? (await openTestLog(disk, settings));
        assert.deepEqual(await skipping(log), { records: without(content, range), skipped: [range] }, label);
        assert.deepEqual([log.epochs, producersOf(log)], [original.log.epochs, producersOf(original.log)], label);
        log.appendAsLeader(batch(['new']), at(2000, 3));
        await log.flush();
        const frames = position % 2 === 0 ? frame : undefined;
        assert.equal(await log.repair({ ...range, frames, keep, nowMs: 3000 }), 'kept/bytes');
        assert.deepEqual([log.damaged, disk.peek('kept/bytes')], [[], corrupt], label);
        const expected = [...(frames ? content : without(content, range)), `${content.length}:new`];
        assert.deepEqual(await contentOf(log), expected, label);
        const copy = await openTestLog(new MemoryDisk(), settings);
        copy.appendAsFollower(await readAll(await openTestLog(disk.clone(), settings)));
        assert.deepEqual([await contentOf(copy), producersOf(copy)], [expected, producersOf(log)], label);
      }
    }
  });
}

test('a flipped bit in a length never hides the following frames, even if it points at one', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk);
  const sized = Array.from({ length: 512 }, (_, i) => batch([`${i % 4}`.repeat(i >> 2)]));
  const each = sized.find(({ bytes }) => frameSize(bytes.length) === 128);
  assert.ok(each);
  for (let i = 0; i < 20; i++) log.appendAsLeader(each, at(1));
  await log.close();
  const [, second] = framesOf(disk);
  assert.equal(second?.start, 128);
  for (let bit = 0; bit < 16; bit++) {
    const damaged = disk.clone();
    flip(damaged, firstSegment, 128 + (bit >> 3), 1 << (bit & 7));
    assert.deepEqual((await skipping(await openTestLog(damaged))).skipped, [{ startOffset: 1, endOffset: 2 }]);
  }
});

test("a frame inside a record's value is not taken for the next one", async () => {
  const forger = await openTestLog(new MemoryDisk());
  for (const value of ['a', 'forged']) forger.appendAsLeader(batch([value]), at(1));
  const forged = splitFrames(await readAll(forger), tableChecksum)[1] as Uint8Array;
  const disk = new MemoryDisk();
  const log = await openTestLog(disk);
  for (const value of ['#'.repeat(forged.length), 'real']) log.appendAsLeader(batch([value]), at(1));
  await log.close();
  const bytes = disk.peek(firstSegment) as Uint8Array;
  bytes.set(forged, Buffer.from(bytes).indexOf('####'));
  for (const position of [0, 1, 10]) {
    const damaged = disk.clone();
    flip(damaged, firstSegment, position, 0x11);
    assert.deepEqual((await skipping(await openTestLog(damaged))).records, ['1:real']);
  }
});

test('wider corruption is given up as gaps that keep the leader epochs, one range at a time', async () => {
  const disk = new MemoryDisk();
  const before = await openTestLog(disk);
  for (let i = 0; i < 9; i++) append(before, i, 1 + Math.floor(i / 3));
  const content = await contentOf(before);
  await before.close();
  const frames = [...framesOf(disk)];
  const [third, fourth, last] = [2, 3, 8].map((index) => frames[index]);
  assert.ok(third && fourth && last);
  disk.damage(firstSegment, (bytes) => bytes.fill(0, third.start + 9, fourth.end - 9).fill(7, last.end - 30));
  const log = await openTestLog(disk);
  const ranges = [{ startOffset: third.range.startOffset, endOffset: fourth.range.endOffset }, last.range];
  assert.deepEqual((await skipping(log)).skipped, ranges);
  for (const [index, range] of ranges.entries()) {
    await log.repair({ ...range, frames: undefined, keep, nowMs: 3000 });
    assert.deepEqual((await skipping(log)).skipped, ranges.slice(index + 1));
  }
  const copy = await openTestLog(new MemoryDisk());
  copy.appendAsFollower(await readAll(log));
  assert.deepEqual([await contentOf(copy), copy.epochs], [without(content, ...ranges), before.epochs]);
});

test('a copy is refused if it is corrupt, is incomplete or has diverged', async () => {
  const { disk, log } = await filled();
  const [, second] = framesOf(disk);
  assert.ok(second);
  const { path, start, range, frame } = second;
  flip(disk, path, start + 20);
  await skipping(log);
  const diverged = await openTestLog(new MemoryDisk(), settings);
  for (const i of [0, 1]) append(diverged, i, 1 + i);
  const copies = [
    (disk.peek(path) as Uint8Array).slice(start),
    frame.subarray(0, -1),
    await readAll(diverged, toOffset(range.startOffset)),
  ];
  for (const frames of copies) {
    assert.equal(log.replacementFrom(range, frames), undefined);
    await assert.rejects(log.repair({ ...range, frames, keep, nowMs: 0 }), { code: 'CORRUPT_BATCH' });
  }
  assert.deepEqual(log.replacementFrom(range, concatBytes([frame, frame])), frame);
  assert.equal(log.damaged.length, 1);
});

test('a marker with a flipped bit still aborts its transaction, and an unidentifiable one is not guessed', async () => {
  const disk = new MemoryDisk();
  const before = await openTestLog(disk);
  for (const producerEpoch of [0, 1]) {
    const producer = { producerId: 7n, producerEpoch, baseSequence: 0, transactional: true };
    before.appendAsLeader(batch(['value'], producer), at(1));
    before.endTransaction({ producerId: 7n, producerEpoch: producerEpoch + 1, isAborted: producerEpoch === 0 }, at(1));
  }
  await before.flush();
  const frames = await readAll(before);
  const [, marker] = framesOf(disk);
  assert.ok(marker);
  const unknown = disk.clone();
  flip(unknown, marker.path, marker.start + 4, 0xff);
  await assert.rejects(openTestLog(unknown), { code: 'CORRUPT_LOG' });
  flip(disk, marker.path, marker.start + 4);
  const log = await openTestLog(disk);
  assert.deepEqual(log.abortedTransactions(0, 4), before.abortedTransactions(0, 4));
  await log.repair({ ...marker.range, frames: undefined, keep, nowMs: 0 });
  assert.deepEqual(await readAll(log), frames);
});

test('a log can be truncated on either side of a corrupt frame, but not at it', async () => {
  const { disk, content } = await filled();
  const [, second] = framesOf(disk);
  assert.ok(second);
  const { range } = second;
  flip(disk, second.path, second.start + 20);
  const log = await openTestLog(disk, settings);
  for (const end of [range.endOffset + 1, range.endOffset]) {
    await log.truncateTo(toOffset(end));
    assert.deepEqual(await skipping(log), { records: without(content.slice(0, end), range), skipped: [range] });
  }
  await assert.rejects(log.truncateTo(toOffset(range.startOffset + 1)), DamagedRangeError);
  await log.truncateTo(toOffset(0));
  assert.deepEqual([log.damaged, log.failure], [[], undefined]);
});

test('a lookup by time does not pass over corrupt records that may be the result', async () => {
  const { disk, log } = await filled();
  const [, second] = framesOf(disk);
  assert.ok(second);
  flip(disk, second.path, second.start + 20);
  await skipping(log);
  await assert.rejects(log.offsetForTime(1001, log.endOffset), DamagedRangeError);
});

test('nor if a delayed batch follows them, but later times are found, also among backdated records', async () => {
  for (const backdatedMs of [0, 86_400_000]) {
    const disk = new MemoryDisk();
    const log = await openTestLog(disk, settings);
    for (const [index, timestampMs] of [1000, 1010, 1005, 1030].entries())
      log.appendAsLeader(batch(['x'], { timestampMs }), at(backdatedMs + 1000 + 10 * index));
    await log.flush();
    const [, second] = framesOf(disk);
    flip(disk, second.path, second.start + 20);
    await skipping(log);
    if (backdatedMs === 0) await assert.rejects(log.offsetForTime(1010, log.endOffset), DamagedRangeError);
    assert.equal((await log.offsetForTime(1025, log.endOffset))?.offset, 3);
  }
});

for (const which of ['sealed', 'active']) {
  test(`a power failure or a full disk at any step of repairing the ${which} segment loses nothing else`, async () => {
    const original = await filled();
    const damaged = [...framesOf(original.disk)].at(which === 'sealed' ? 1 : -2);
    assert.ok(damaged);
    const { range, path, start, end } = damaged;
    flip(original.disk, path, start + 20);
    const corrupt = (original.disk.peek(path) as Uint8Array).slice(start, end);
    const request = { ...range, frames: undefined, keep, nowMs: 0 };
    const crashes: MemoryDisk[] = [];
    for (let steps = 0, isDone = false; !isDone; steps++) {
      for (const survives of [() => true, () => false, ({ what }: { what: string }) => what === 'name']) {
        const disk = original.disk.clone();
        const log = await openTestLog(disk, settings);
        let left = steps;
        disk.intercept = () => void (left-- === 0 && disk.powerOff());
        isDone = await log.repair(request).then(
          () => true,
          () => false,
        );
        crashes.push(disk.afterPowerLoss(survives));
      }
    }
    const outcomes = new Set<number>();
    for (const crashed of crashes) {
      const again = await openTestLog(crashed, settings);
      const { records, skipped } = await skipping(again);
      outcomes.add(skipped.length);
      assert.deepEqual(records, without(original.content, range));
      assert.ok(!crashed.paths().some((name) => name.endsWith('.repaired')));
      if (skipped.length > 0) await again.repair(request);
      assert.deepEqual(crashed.peek('kept/bytes'), corrupt);
    }
    assert.deepEqual([...outcomes], [1, 0]);

    const full = original.disk.clone();
    const onFull = await openTestLog(full, settings);
    const used = full.paths().reduce((sum, name) => sum + (full.peek(name)?.length ?? 0), 0);
    for (full.capacityBytes = used; onFull.damaged.length > 0; full.capacityBytes += 40) {
      await onFull.repair(request).catch((error) => assert.equal(error.code, 'DISK_FULL'));
      assert.equal(onFull.failure, undefined);
    }
    assert.deepEqual(await contentOf(onFull), without(original.content, range));
  });
}
