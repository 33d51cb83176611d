/**
 * Interrupts a compaction at every disk operation with a power failure, a kill, or a full or failing disk. The log must
 * end up in its old state, its new state, or between the two.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, seededRandom } from '@fleetmq/shared';
import type { LogConfig, PartitionLog } from '../index.ts';
import { epoch, folder, openTestLog, readAll } from '../testing/batches.ts';
import { compact, keyedBatch, recordsIn } from '../testing/keyed.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';

const config: Partial<LogConfig> = {
  segmentBytes: 700,
  retentionMs: -1,
  indexIntervalBytes: 100,
  idempotencyWindowMs: 0,
};
const request = { nowMs: 50_000, deleteRetentionMs: 10, dirtyRatioMin: 0 };

function fill(log: PartitionLog, from: number, count: number): void {
  for (let i = from; i < from + count; i++) {
    const texts = [i % 5 === 4 ? `k${i % 3}=` : `k${i % 3}=v${i}`, `once${i % 11}=${i}`];
    const producer = { producerId: BigInt(1 + (i % 4)), baseSequence: 2 * Math.floor(i / 4) };
    log.appendAsLeader(keyedBatch(texts, producer), {
      leaderEpoch: epoch(1 + Math.floor(i / 12)),
      appendTimeMs: 1000 + i,
    });
  }
}

/** Builds a log that was compacted and has grown since, so that the next compaction merges several small segments. */
async function grownLog(): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, config);
  fill(log, 0, 30);
  await log.flush();
  await compact(log, { ...request, nowMs: 40_000 });
  fill(log, 30, 20);
  await log.flush();
  return disk.clone();
}

interface View {
  readonly offsets: readonly number[];
  readonly texts: ReadonlyMap<number, string>;
  readonly facts: unknown;
}

async function viewOf(log: PartitionLog): Promise<View> {
  const records = recordsIn(await readAll(log));
  const lasts = [1n, 2n, 3n, 4n].map((id) => log.producerState(id)?.batches.at(-1));
  return {
    offsets: records.map(({ offset }) => offset),
    texts: new Map(records.map(({ offset, text }) => [offset, text])),
    facts: { start: log.startOffset, end: log.endOffset, epochs: log.epochs, lasts },
  };
}

/**
 * Checks for a state between `before` and `after`: no surviving record is missing, no removed record has reappeared,
 * and no record has changed.
 */
function checkBetween(found: View, before: View, after: View, label: string): void {
  assert.deepEqual(found.facts, before.facts, label);
  for (const [offset, text] of found.texts) assert.equal(text, before.texts.get(offset), `${label}, offset ${offset}`);
  for (const offset of after.offsets) assert.ok(found.texts.has(offset), `${label}, offset ${offset} is missing`);
}

type Ending = 'power' | 'full' | 'failing';

/** Compacts until operation `stopAt`. Returns whether the compaction finished, and the log, which may have failed. */
async function compactUntil(disk: MemoryDisk, stopAt: number, ending: Ending, part: number) {
  let operations = 0;
  const log = await openTestLog(disk, config);
  disk.intercept = ({ kind, bytes, path }) => {
    if (path.endsWith('swap~')) swaps++;
    if (++operations < stopAt) return undefined;
    if (ending === 'power') disk.powerOff();
    const isFull = ending === 'full' && (kind === 'write' || kind === 'open');
    if (ending === 'full' && !isFull) return undefined;
    const error = new DomainError(isFull ? 'DISK_FULL' : 'STORAGE_FAILED', 'as the test wants');
    return { error, writtenBytes: Math.floor(bytes * part) };
  };
  const isDone = await compact(log, request).then(
    () => true,
    (error) => {
      assert.ok(error instanceof DomainError, String(error));
      return false;
    },
  );
  disk.intercept = undefined;
  return { isDone, log };
}

let swaps = 0;

async function viewsAround(): Promise<{ disk: MemoryDisk; before: View; after: View }> {
  const disk = await grownLog();
  const before = await viewOf(await openTestLog(disk.clone(), config));
  const { log, isDone } = await compactUntil(disk.clone(), Number.POSITIVE_INFINITY, 'power', 0);
  assert.ok(isDone);
  const after = await viewOf(log);
  assert.ok(after.offsets.length < before.offsets.length - 10);
  assert.ok(swaps > 0, 'several segments became one');
  return { disk, before, after };
}

async function checkNextLife(disk: MemoryDisk, around: { before: View; after: View }, label: string): Promise<void> {
  const found = await openTestLog(disk, config);
  checkBetween(await viewOf(found), around.before, around.after, label);
  assert.deepEqual(
    disk.paths().filter((path) => /cleaned|swap$/.test(path)),
    [],
    label,
  );
  await compact(found, request);
  checkBetween(await viewOf(found), around.after, around.after, `${label}, compacted again`);
  found.appendAsLeader(keyedBatch(['new=1']), { leaderEpoch: epoch(90), appendTimeMs: 60_000 });
  await found.flush();
  const again = await openTestLog(
    disk.afterPowerLoss(() => false),
    config,
  );
  assert.equal(again.endOffset, found.endOffset, label);
  await readAll(again);
}

test('compaction survives a power loss at any operation, whichever unsynced writes are kept', async () => {
  const { disk, before, after } = await viewsAround();
  let operations = 0;
  for (let isDone = false; !isDone;) {
    const choices = [() => false, () => true, undefined, 'killed'] as const;
    for (const [i, choice] of choices.entries()) {
      const crashed = disk.clone();
      const stopAt = operations + 1;
      ({ isDone } = await compactUntil(crashed, stopAt, 'power', (stopAt % 5) / 4));
      const random = seededRandom(stopAt);
      const keep = typeof choice === 'function' ? choice : () => random.next() < 0.5;
      const next = choice === 'killed' ? crashed.afterKill() : crashed.afterPowerLoss(keep);
      await checkNextLife(next, { before, after }, `operation ${stopAt}, choice ${i}`);
    }
    operations++;
  }
  assert.ok(operations > 60, `${operations} operations`);
});

test('J23: a log that ends in a tombstone keeps its end offset after a power loss at any operation of a compaction', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, config);
  fill(log, 0, 20);
  log.appendAsLeader(keyedBatch(['k0=']), { leaderEpoch: epoch(9), appendTimeMs: 2_000 });
  await log.flush();
  for (let stopAt = 1, isDone = false; !isDone; stopAt++) {
    const crashed = disk.clone();
    ({ isDone } = await compactUntil(crashed, stopAt, 'power', 0.5));
    const next = await openTestLog(
      crashed.afterPowerLoss(() => false),
      config,
    );
    assert.deepEqual([next.endOffset, next.lastEpoch], [log.endOffset, 9], `operation ${stopAt}`);
    const { baseOffset } = next.appendAsLeader(keyedBatch(['k0=new']), { leaderEpoch: epoch(9), appendTimeMs: 3_000 });
    assert.equal(baseOffset, log.endOffset);
  }
});

test('the log survives a full disk at any write, and compacts once there is space', async () => {
  const { disk, before, after } = await viewsAround();
  for (let stopAt = 1, isDone = false; !isDone; stopAt++) {
    const full = disk.clone();
    const label = `full from operation ${stopAt}`;
    const compacted = await compactUntil(full, stopAt, 'full', 0.5);
    ({ isDone } = compacted);
    const { log } = compacted;
    assert.equal(log.failure, undefined, label);
    checkBetween(await viewOf(log), before, after, label);
    await checkNextLife(full.clone(), { before, after }, label);
    const end = log.endOffset;
    log.appendAsLeader(keyedBatch(['after=1']), { leaderEpoch: epoch(80), appendTimeMs: 55_000 });
    await log.truncateTo(end);
    await log.close();
  }
});

test('a restart recovers everything after the disk starts failing at any operation', async () => {
  const { disk, before, after } = await viewsAround();
  for (let stopAt = 1, isDone = false; !isDone; stopAt++) {
    const failing = disk.clone();
    ({ isDone } = await compactUntil(failing, stopAt, 'failing', 0.3));
    await checkNextLife(failing.afterKill(), { before, after }, `failing from operation ${stopAt}`);
  }
});

test('a swap that ran out of file descriptors is abandoned, even if its first segment has since been deleted', async () => {
  const disk = await grownLog();
  const log = await openTestLog(disk, config);
  const error = new DomainError('LIMIT_EXCEEDED', 'planted');
  const isNoted = () => disk.paths().includes(`${folder}/swap`);
  disk.intercept = ({ kind }) => (kind === 'sync-folder' && isNoted() ? { error } : undefined);
  await assert.rejects(compact(log, request), { code: 'LIMIT_EXCEEDED' });
  disk.intercept = undefined;
  assert.ok(isNoted());
  await log.advanceStartOffset(log.endOffset);
  await log.flush();
  const again = await openTestLog(disk, config);
  assert.deepEqual([again.startOffset, again.endOffset, isNoted()], [log.startOffset, log.endOffset, false]);
});

test('a swap in progress waits for file descriptors, and the log stays usable', async () => {
  for (let skip = 0; skip < 3; skip++) {
    const disk = await grownLog();
    let syncsLeft = Number.POSITIVE_INFINITY;
    const after = (_: number, run: () => void) => {
      syncsLeft = Number.POSITIVE_INFINITY;
      queueMicrotask(run);
      return { cancel: () => undefined };
    };
    const log = await openTestLog(disk, config, { timers: { after } });
    const error = new DomainError('LIMIT_EXCEEDED', 'planted');
    let faults = 0;
    disk.intercept = ({ kind, path }) => {
      const isOfSeveral = disk.paths().includes(`${folder}/swap`);
      if (kind === 'rename' && path.endsWith('.cleaned') && isOfSeveral) syncsLeft = skip;
      if (kind !== 'sync-folder' || syncsLeft-- > 0) return undefined;
      faults++;
      return { error };
    };
    await compact(log, request);
    assert.ok(faults > 0, 'there were too many open files');
    assert.equal(log.failure, undefined);
    const now = await viewOf(log);
    const nextLife = disk.afterPowerLoss(() => false);
    assert.deepEqual(await viewOf(await openTestLog(nextLife, config)), now);
  }
});

test('an unreadable swap file is corruption, because the valid segments are unknown', async () => {
  const disk = await grownLog();
  disk.put(`${folder}/swap`, Uint8Array.of(1, 2, 3));
  await assert.rejects(openTestLog(disk, config), { code: 'CORRUPT_LOG' });
});
