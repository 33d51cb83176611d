/** A truncated or missing segment costs exactly its lost offsets, and no acknowledged offset is silently reused. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toOffset } from '@fleetmq/shared';
import type { OffsetRange, PartitionLog } from '../index.ts';
import { at, batch, contentOf, folder, openTestLog, readAll } from '../testing/batches.ts';
import { append, config } from '../testing/crash.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { skipping, without } from '../testing/skipping.ts';

const settings = { ...config, segmentBytes: 400, checkpointBytes: 1e6 };
const keep = { folder: 'kept', name: 'bytes' };
const salvage = `${folder}/salvage`;

async function filled(ending: 'close' | 'checkpoint' | 'crash', start = 0) {
  const disk = new MemoryDisk();
  let log = await openTestLog(disk, settings);
  for (let i = 0; i < 16; i++) {
    append(log, i, 1 + Math.floor(i / 3));
    await log.flush();
    if (ending !== 'checkpoint' || i !== 6) continue;
    await log.close();
    log = await openTestLog(disk, settings);
  }
  await log.advanceStartOffset(toOffset(start));
  const [content, intact] = [await contentOf(log), await openTestLog(disk.clone(), settings)];
  if (ending === 'close') await log.close();
  return { disk, content, intact, paths: disk.paths().filter((path) => path.endsWith('.log')) };
}

async function repair(log: PartitionLog, range: OffsetRange, source?: PartitionLog): Promise<void> {
  const frames = source && (await readAll(source, toOffset(Math.max(range.startOffset, source.startOffset))));
  await log.repair({ ...range, frames, keep, nowMs: 3000 });
}

const losses: Record<string, (disk: MemoryDisk, path: string) => void> = {
  missing: (disk, path) => disk.lose(path),
  empty: (disk, path) => disk.put(path, new Uint8Array(0)),
  truncated: (disk, path) => disk.damage(path, (bytes) => bytes.slice(0, -7)),
};

for (const ending of ['close', 'checkpoint', 'crash'] as const) {
  for (const [loss, apply] of Object.entries(losses)) {
    test(`after a ${ending}, any ${loss} segment is a corrupt range, and both repairs work`, async () => {
      const { content, intact, paths, ...original } = await filled(ending);
      assert.ok(paths.length > 3);
      for (const path of paths) {
        // Without a committed end, a crash could explain the loss of the newest segment.
        const options = { committedEnd: content.length, isOnlyCopy: path === paths.at(-1) && ending !== 'close' };
        for (const source of [intact, undefined]) {
          const disk = original.disk.clone();
          apply(disk, path);
          const opening = openTestLog(disk, settings, options);
          const { records, skipped } = await skipping(await opening);
          assert.deepEqual([records, skipped.length], [without(content, ...skipped), 1], path);
          assert.ok(records.length >= content.length - 7);
          if (loss !== 'truncated') assert.ok((await opening).damaged[0]?.reason.startsWith(`${path} is ${loss}`));
          (await opening).appendAsLeader(batch(['new']), at(2000, 9));
          await (await opening).flush();

          const restarted = disk.afterPowerLoss(() => false);
          const log = await openTestLog(restarted, settings);
          assert.deepEqual((await skipping(log)).skipped, skipped, path);
          await repair(log, skipped[0] as OffsetRange, source);
          const expected = [...(source ? content : records), `${content.length}:new`];
          const reopened = await openTestLog(restarted.clone(), settings);
          assert.deepEqual(
            [log.damaged, await contentOf(log), await contentOf(reopened)],
            [[], expected, expected],
            path,
          );
          if (source) assert.deepEqual(reopened.epochs.slice(0, -1), intact.epochs, path);
        }
      }
    });
  }
}

test('several missing segments are repaired in parts, in any order, also across the log start', async () => {
  const { disk, content, intact, paths } = await filled('close', 3);
  for (const path of paths.slice(0, 2)) disk.lose(path);
  const log = await openTestLog(disk, settings);
  const [{ startOffset, endOffset }] = log.damaged as [OffsetRange];
  await repair(log, { startOffset: 4, endOffset: 6 }, intact);
  const rest = [
    { startOffset, endOffset: 4 },
    { startOffset: 6, endOffset },
  ];
  assert.deepEqual((await skipping(await openTestLog(disk.clone(), settings))).skipped, rest);
  for (const range of rest) await repair(log, range, intact);
  assert.deepEqual(await contentOf(await openTestLog(disk.clone(), settings)), content);
});

test('retention does not take a truncated newest segment for an old one', async () => {
  const { disk, paths } = await filled('close');
  losses['truncated']?.(disk, paths.at(-1) as string);
  const log = await openTestLog(disk, { ...settings, retentionMs: 100 });
  await log.applyRetention({ nowMs: 1_114, highWatermark: log.endOffset });
  assert.equal(log.damaged.length, 1);
});

const unknownEnds: Record<string, (disk: MemoryDisk, paths: string[]) => void> = {
  'checkpoint is corrupt': (disk) => disk.damage(`${folder}/checkpoint`, (bytes) => bytes.slice(1)),
  'checkpoint is missing': (disk) => disk.lose(`${folder}/checkpoint`),
  'log is missing': (disk, paths) => paths.slice(1).map((path) => disk.lose(path)),
};

for (const [message, apply] of Object.entries(unknownEnds)) {
  test(`a log whose end is unknown ("${message}") opens only when it is salvaged`, async () => {
    const { disk, content, paths } = await filled('checkpoint');
    apply(disk, paths);
    const options = { committedEnd: content.length + 2 };
    await assert.rejects(openTestLog(disk, settings, options), {
      code: 'CORRUPT_LOG',
      message: new RegExp(`${message}.*create the file ${salvage}`),
    });
    disk.put(salvage, new Uint8Array(0));
    await openTestLog(disk, settings, options);
    assert.equal(disk.peek(salvage), undefined);
    const log = await openTestLog(
      disk.afterPowerLoss(() => false),
      settings,
    );
    const { records, skipped } = await skipping(log);
    assert.deepEqual([records, log.endOffset], [without(content, ...skipped), options.committedEnd]);
    assert.ok(records.length >= (message === 'log is missing' ? 4 : content.length));
  });
}

test('a transaction whose marker was missing is aborted again after a salvage and a repair', async () => {
  const disk = new MemoryDisk();
  const intact = await openTestLog(disk, settings);
  const producer = { producerId: 7n, producerEpoch: 0 };
  intact.appendAsLeader(batch(['aborted'], { ...producer, baseSequence: 0, transactional: true }), at(1000));
  await intact.flush();
  await intact.roll();
  intact.endTransaction({ ...producer, producerEpoch: 1, isAborted: true }, at(1001));
  await intact.flush();
  await intact.roll();
  const damaged = disk.clone();
  damaged.lose(disk.paths().filter((path) => path.endsWith('.log'))[1] as string);
  await assert.rejects(openTestLog(damaged, settings), { message: /may have ended a transaction.*salvage/ });
  damaged.put(salvage, new Uint8Array(0));
  const salvaged = await openTestLog(damaged, settings);
  const restarted = damaged.clone();
  for (const [log, own] of [
    [salvaged, damaged],
    [await openTestLog(restarted, settings), restarted],
  ] as const) {
    await repair(log, { startOffset: 1, endOffset: 2 }, intact);
    for (const each of [log, await openTestLog(own.clone(), settings)])
      assert.deepEqual([[...each.openTransactions()], each.abortedTransactions(0, 2).length], [[], 1]);
  }
});
