/** Checks that truncated, modified, missing or misplaced files are always detected, and never yield invented data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { splitFrames } from '@fleetmq/record';
import { type DomainError, tableChecksum, toOffset } from '@fleetmq/shared';
import type { LogConfig, PartitionLog } from './index.ts';
import { at, batch, contentOf, epoch, folder, openTestLog } from './testing/batches.ts';
import { append, config, opened } from './testing/crash.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import { skipping, without } from './testing/skipping.ts';

test('with any file truncated, a torn tail is removed, other losses are corruption, and checkpointed data is kept', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { ...config, checkpointBytes: 3000 });
  for (let i = 0; i < 60; i++) {
    append(log, i);
    if (i % 4 === 3) await log.flush();
  }
  // This lets a checkpoint finish, so that the last batch is above the recovery point.
  await setImmediate();
  append(log, 60);
  await log.flush();
  const whole = await contentOf(log);
  const segments = disk.paths().filter((path) => path.endsWith('.log'));
  assert.ok(segments.length > 5);
  let cuts = 0;
  for (const path of segments) {
    const bytes = disk.peek(path)!;
    for (let length = 0; length < bytes.length; length += path === segments.at(-1) ? 1 : 5) {
      const damaged = disk.clone();
      damaged.put(path, bytes.slice(0, length));
      const found = await opened(damaged);
      if (!('read' in found)) {
        assert.equal(found.code, 'CORRUPT_LOG');
        continue;
      }
      if (path !== segments.at(-1)) {
        const { records, skipped } = await skipping(found);
        assert.deepEqual([records, skipped.length], [without(whole, ...skipped), 1], `${path} byte ${length}`);
        continue;
      }
      cuts++;
      assert.ok(found.endOffset >= found.recovery.recordedEnd);
      const content = await contentOf(found);
      assert.deepEqual(content, whole.slice(0, content.length));
      assert.equal(found.endOffset, content.length);
    }
  }
  assert.ok(cuts > 50, `${cuts} cuts were torn tails`);
});

/** Returns everything that a log reports about itself, apart from its records. */
async function factsOf(log: PartitionLog) {
  const { startOffset, endOffset, durableEndOffset, epochs } = log;
  const producers = [1n, 2n, 3n].map((id) => log.producerState(id));
  const times = [0, 1003, 1007, 5000].map((timeMs) => log.offsetForTime(timeMs, endOffset));
  const exported = log.exportProducers().bytes;
  return { startOffset, endOffset, durableEndOffset, epochs, producers, exported, times: await Promise.all(times) };
}

/**
 * Builds a log with several segments and every kind of file. Its last segment is checkpointed only if `clean` is set.
 */
async function smallLog(clean: boolean): Promise<{ disk: MemoryDisk; content: string[] }> {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { ...config, segmentBytes: 400, checkpointBytes: 1e6 });
  for (let i = 0; i < 9; i++) append(log, i, 1 + Math.floor(i / 3));
  await log.flush();
  const content = await contentOf(log);
  if (clean) await log.close();
  return { disk, content };
}

for (const clean of [true, false]) {
  test(`flipping any byte of any file (${clean ? 'clean' : 'unclean'} log) causes no wrong record and no silent loss`, async () => {
    const { disk, content } = await smallLog(clean);
    const facts = await factsOf(await openTestLog(disk.clone(), config));
    const lastLog = disk
      .paths()
      .filter((path) => path.endsWith('.log'))
      .at(-1);
    let torn = 0;
    for (const path of disk.paths()) {
      const bytes = disk.peek(path)!;
      for (let at = 0; at < bytes.length; at++) {
        const damaged = disk.clone();
        const changed = bytes.slice();
        changed[at]! ^= at % 2 === 0 ? 0xff : 1 << (at % 8);
        damaged.put(path, changed);
        const found = await opened(damaged);
        const label = `${path} byte ${at}`;
        if (!('read' in found)) {
          assert.equal(found.code, 'CORRUPT_LOG', label);
          continue;
        }
        const read = await contentOf(found).catch((error: DomainError) => error);
        if (!Array.isArray(read)) {
          assert.equal(read.code, 'CORRUPT_LOG', label);
          continue;
        }
        // A corrupt last frame above the recovery point is indistinguishable from a torn one.
        if (!clean && path === lastLog && read.length < content.length) {
          torn++;
          assert.ok(read.length >= content.length - 2, label);
          assert.deepEqual(read, content.slice(0, read.length), label);
          continue;
        }
        // The corruption was harmless, because the file can be rebuilt from the others.
        assert.deepEqual(read, content, label);
        assert.deepEqual(await factsOf(found), facts, label);
      }
    }
    assert.equal(torn > 0, !clean);
  });
}

test('missing or swapped files are detected', async () => {
  await assert.rejects(openTestLog(new MemoryDisk(), config, { mustExist: true }), { code: 'CORRUPT_LOG' });
  const { disk, content } = await smallLog(true);
  const paths = disk.paths();
  const logs = paths.filter((path) => path.endsWith('.log'));
  for (const path of logs) {
    const damaged = disk.clone();
    await damaged.remove(path);
    await assert.rejects(contentOf(await openTestLog(damaged, config)), { code: 'CORRUPT_LOG', message: /is missing/ });
  }
  const swapped = disk.clone();
  swapped.put(logs[0]!, disk.peek(logs[1]!)!);
  const found = await opened(swapped);
  assert.equal('code' in found ? found.code : await contentOf(found).catch((e: DomainError) => e.code), 'CORRUPT_LOG');
  for (const path of paths.filter((p) => !p.endsWith('.log') && !p.endsWith('checkpoint'))) {
    const lacking = disk.clone();
    await lacking.remove(path);
    const log = await openTestLog(lacking, config);
    assert.deepEqual(await contentOf(log), content, path);
    assert.equal(log.epochs.length, 3);
    assert.notEqual(log.producerState(1n), undefined);
  }
  const bare = disk.clone();
  await bare.remove(`${folder}/checkpoint`);
  const refused = await opened(bare);
  assert.equal('code' in refused ? refused.code : '', 'CORRUPT_LOG');
});

test('a torn tail is removed permanently, so later appends never expose old frames', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 1e6 });
  const path = `${folder}/00000000000000000000.log`;
  for (let i = 0; i < 20; i++) append(log, i);
  await log.flush();
  const frames = disk.peek(path)!;
  for (let at = 0; at < frames.length - 200; at += 37) {
    const torn = disk.clone();
    // The first of two lost sectors tears the frame at `at`, and intact frames follow them.
    torn.put(
      path,
      Uint8Array.from(frames, (byte, i) => (i >= at && i < at + 1024 ? 0 : byte)),
    );
    const again = await openTestLog(torn);
    append(again, 1000, 9);
    await again.flush();
    const content = await contentOf(again);
    const next = await openTestLog(torn.afterPowerLoss(() => false));
    assert.equal(next.recovery.cutBytes, 0);
    assert.deepEqual(await contentOf(next), content);
  }
});

test('an intact frame at the wrong position is detected by recovery and by reads', async () => {
  const { disk, content } = await smallLog(false);
  const path = disk.paths().filter((name) => name.endsWith('.log'))[0]!;
  const frames = splitFrames(disk.peek(path)!, tableChecksum);
  const moved = disk.clone();
  moved.put(path, Uint8Array.from([...frames[0]!, ...frames[0]!, ...frames.slice(2).flatMap((frame) => [...frame])]));
  const found = await openTestLog(moved, config);
  assert.deepEqual(
    found.damaged.map(({ startOffset, endOffset }) => [startOffset, endOffset]),
    [[1, 3]],
  );

  const live = disk.clone();
  const log = await openTestLog(live);
  assert.deepEqual(await contentOf(log), content);
  live.peek(path)!.set(frames[0]!.subarray(0, frames[1]!.length), frames[0]!.length);
  await assert.rejects(contentOf(log), { code: 'CORRUPT_LOG' });
});

test('a segment that shrinks while the log is open is reported as corrupt, and every search terminates', async () => {
  for (let length = 0; length < 200; length += 10) {
    const disk = new MemoryDisk();
    const log = await openTestLog(disk, { ...config, indexIntervalBytes: 1000 });
    for (let i = 0; i < 20; i++) append(log, i);
    await log.flush();
    disk.damage(`${folder}/00000000000000000000.log`, (bytes) => bytes.slice(0, length));
    let reads = 0;
    disk.intercept = ({ kind }) => {
      assert.ok(kind !== 'read' || ++reads < 100, 'it reads on for ever');
      return undefined;
    };
    await assert.rejects(log.offsetForTime(1004, log.endOffset), { code: 'CORRUPT_LOG' });
  }
});

/**
 * Builds a log with the index of another log, whose frames have the same lengths in a different order. The index looks
 * valid but is wrong.
 */
async function misled(settings: Partial<LogConfig>, lengths: readonly number[]): Promise<MemoryDisk> {
  const diskOf = async (values: readonly number[]): Promise<MemoryDisk> => {
    const disk = new MemoryDisk();
    const log = await openTestLog(disk, settings);
    for (const [i, length] of values.entries()) {
      const options = { producerId: 1n, baseSequence: i, timestampMs: 1000 + i };
      log.appendAsLeader(batch(['x'.repeat(length)], options), { leaderEpoch: epoch(1), appendTimeMs: 1 });
      await log.flush();
    }
    await log.close();
    return disk;
  };
  const path = `${folder}/00000000000000000000`;
  const disk = await diskOf(lengths);
  // The index of a log of a different size would be rejected. Sizes vary with the checksums, so try several orders.
  for (let turn = 1; turn < lengths.length; turn++) {
    const other = await diskOf([...lengths.slice(turn), ...lengths.slice(0, turn)]);
    if (other.peek(`${path}.log`)!.length !== disk.peek(`${path}.log`)!.length) continue;
    disk.put(`${path}.index`, other.peek(`${path}.index`)!);
    return disk;
  }
  return assert.fail('no log of the same size');
}

const mixedLengths = Array.from({ length: 30 }, (_, i) => (i * 37) % 90);

test('an incorrect index is rebuilt for timestamp lookups, truncation and producer state', async () => {
  const settings = { indexIntervalBytes: 100, checkpointBytes: 500 };
  const found = await misled(settings, mixedLengths);
  for (let offset = 1; offset < 30; offset++) {
    const disk = found.clone();
    const byTime = await openTestLog(disk.clone(), settings);
    assert.equal((await byTime.offsetForTime(1000 + offset, byTime.endOffset))?.offset, offset);
    const cut = await openTestLog(disk, settings);
    await cut.truncateTo(toOffset(offset));
    assert.deepEqual([cut.endOffset, cut.failure], [offset, undefined]);
    assert.equal(cut.producerState(1n)?.batches.at(-1)?.baseOffset, offset - 1);
    append(cut, 1000, 9);
    await cut.flush();
    assert.equal((await contentOf(await openTestLog(disk.clone(), settings))).length, offset + 1);
  }
});

test('an incorrect index is rebuilt while its segment grows', async () => {
  const settings = { indexIntervalBytes: 100 };
  const lengths = mixedLengths;
  const disk = await misled(settings, lengths);
  const log = await openTestLog(disk, settings);
  const reads = lengths.map((_, from) => log.read({ from: toOffset(from), upTo: toOffset(30), maxBytes: 1 }));
  for (let i = 0; i < 30; i++) {
    log.appendAsLeader(batch([`${i}`]), { leaderEpoch: epoch(1), appendTimeMs: 1 });
    await log.flush();
  }
  assert.deepEqual(
    (await Promise.all(reads)).map(({ baseOffset }) => baseOffset),
    lengths.map((_, i) => i),
  );
  assert.equal((await contentOf(log)).length, 60);
  for (let from = 0; from < 60; from++) {
    assert.equal((await log.read({ from: toOffset(from), upTo: toOffset(60), maxBytes: 1 })).baseOffset, from);
  }
});

test('an unreadable segment is deleted when the next segment expires', async () => {
  const disk = new MemoryDisk();
  const settings = { segmentBytes: 150, retentionMs: 100 };
  const before = await openTestLog(disk, settings);
  for (let i = 0; i < 5; i++) before.appendAsLeader(batch(['x'.repeat(100)]), at(1000 * i));
  await before.close();
  const [first] = disk.paths().filter((path) => path.endsWith('.log'));
  disk.damage(first!, (bytes) => bytes.map((byte, index) => (index < 50 ? byte ^ 0xff : byte)));
  disk.lose(first!.replace('.log', '.index'));
  const log = await openTestLog(disk, settings);
  await log.applyRetention({ nowMs: 1_050, highWatermark: toOffset(5) });
  assert.equal(log.startOffset, 0, 'the next one is not old enough');
  await log.applyRetention({ nowMs: 2_050, highWatermark: toOffset(5) });
  assert.deepEqual([log.startOffset, log.failure], [2, undefined]);
  assert.equal((await contentOf(log)).length, 3);
});
