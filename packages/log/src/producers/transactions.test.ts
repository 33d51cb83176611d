/** Compares a log's last stable offset and aborted transactions with a simple history, across every kind of change. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { attribute, FrameCursor, readBatchHeader } from '@fleetmq/record';
import { DomainError, type Offset, toOffset } from '@fleetmq/shared';
import * as fc from 'fast-check';
import type { PartitionLog } from '../partition-log.ts';
import { batch, epoch, openTestLog, readAll } from '../testing/batches.ts';
import { compact, keyedBatch, recordsIn } from '../testing/keyed.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { AbortedRanges } from './transactions.ts';

const at = { leaderEpoch: epoch(1), appendTimeMs: 1 };

/** One action of a producer. The history lists them in log order. */
interface Happened {
  readonly offset: number;
  readonly producerId: bigint;
  readonly what: 'write' | 'commit' | 'abort';
}

class Producers {
  readonly #epochs = new Map<bigint, number>();
  readonly #sequences = new Map<bigint, number>();

  write(log: PartitionLog, producerId: bigint, values = ['x']): Offset {
    const producerEpoch = this.#epochs.get(producerId) ?? 0;
    const baseSequence = this.#sequences.get(producerId) ?? 0;
    this.#sequences.set(producerId, baseSequence + values.length);
    const options = { producerId, producerEpoch, baseSequence, transactional: true };
    return log.appendAsLeader(batch(values, options), at).baseOffset;
  }

  end(log: PartitionLog, producerId: bigint, isAborted: boolean): Offset {
    const producerEpoch = (this.#epochs.get(producerId) ?? 0) + 1;
    this.#epochs.set(producerId, producerEpoch);
    this.#sequences.delete(producerId);
    return log.endTransaction({ producerId, producerEpoch, isAborted }, at).baseOffset;
  }
}

/** Returns [producer, first offset, marker offset] for each aborted transaction, and the last stable offset. */
function expected(happened: readonly Happened[], highWatermark: number) {
  const open = new Map<bigint, number>();
  const aborted: string[] = [];
  let stable = highWatermark;
  for (const { offset, producerId, what } of happened) {
    const first = open.get(producerId);
    if (what === 'write') open.set(producerId, first ?? offset);
    else if (first !== undefined) {
      open.delete(producerId);
      if (what === 'abort') aborted.push(`${producerId} ${first} ${offset}`);
      if (offset >= highWatermark) stable = Math.min(stable, first);
    }
  }
  return { aborted, stable: Math.min(stable, ...open.values()) };
}

function found(log: PartitionLog, highWatermark: number) {
  const aborted = log.abortedTransactions(log.startOffset, log.endOffset);
  return {
    aborted: aborted.map(({ producerId, firstOffset, markerOffset }) => `${producerId} ${firstOffset} ${markerOffset}`),
    stable: log.lastStableOffset(highWatermark),
  };
}

type Step = { kind: 'write' | 'commit' | 'abort' | 'plain'; producer: number } | { kind: 'restart' | 'kill' | 'cut' };

const producer = fc.integer({ min: 1, max: 3 });
const steps = fc.array(
  fc.oneof(
    { weight: 8, arbitrary: fc.record({ kind: fc.constant('write' as const), producer }) },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('commit' as const), producer }) },
    { weight: 3, arbitrary: fc.record({ kind: fc.constant('abort' as const), producer }) },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('plain' as const), producer }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('restart' as const, 'kill' as const, 'cut' as const) }) },
  ),
  { maxLength: 40 },
);

describe('transactions in a log', () => {
  test('their state matches their history after restarts and truncations, and on replicas', async () => {
    await fc.assert(
      fc.property(steps, fc.array(fc.double({ min: 0, max: 1, noNaN: true }), { minLength: 1 }), runSteps),
      { numRuns: 150 },
    );
  });

  test('a marker ends only the transaction of its own epoch, and only once (J12)', async () => {
    const log = await openTestLog(new MemoryDisk());
    const producers = new Producers();
    producers.write(log, 7n);
    producers.end(log, 7n, false);
    producers.write(log, 7n);
    const late = log.endTransaction({ producerId: 7n, producerEpoch: 1, isAborted: true }, at);
    assert.deepEqual([late.kind, late.endOffset], ['duplicate', log.endOffset]);
    const next = batch(['x'], { producerId: 7n, producerEpoch: 1, baseSequence: 1, transactional: true });
    assert.equal(log.opensTransaction(next, 1), false);
    assert.equal(log.lastStableOffset(log.endOffset), 2);
    // A late batch from an ended transaction is rejected, even if the transaction had written nothing to this log.
    const old = batch(['late'], { producerId: 7n, baseSequence: 1, transactional: true });
    assert.throws(() => log.appendAsLeader(old, at), { code: 'PRODUCER_FENCED' });
    log.endTransaction({ producerId: 8n, producerEpoch: 4, isAborted: true }, at);
    const other = batch(['late'], { producerId: 8n, producerEpoch: 3, transactional: true });
    assert.throws(() => log.appendAsLeader(other, at), { code: 'PRODUCER_FENCED' });
    await log.close();
  });

  test('a sequence number that the next transaction reuses is not a duplicate (J14)', async () => {
    const log = await openTestLog(new MemoryDisk());
    const producers = new Producers();
    assert.equal(producers.write(log, 7n), 0);
    producers.end(log, 7n, true);
    assert.equal(producers.write(log, 7n), 2);
    await log.close();
  });

  test('a log at its producer limit refuses a producer before it is enlisted in a transaction', async () => {
    const log = await openTestLog(new MemoryDisk(), { producerIdsMax: 1 });
    const first = batch(['x'], { producerId: 1n, transactional: true });
    const second = batch(['x'], { producerId: 2n, transactional: true });
    assert.equal(log.opensTransaction(second, 1), true);
    log.appendAsLeader(first, at);
    assert.throws(() => log.opensTransaction(second, 1), { code: 'LIMIT_EXCEEDED' });
    await log.close();
  });

  test('transactions are limited in number, and are dropped when retention deletes their records', async () => {
    const disk = new MemoryDisk();
    const config = { transactionsMax: 2, segmentBytes: 300 };
    const log = await openTestLog(disk, config);
    const producers = new Producers();
    for (const id of [1n, 2n]) {
      producers.write(log, id);
      producers.end(log, id, true);
    }
    assert.throws(() => producers.write(log, 3n), { code: 'LIMIT_EXCEEDED' });
    await log.flush();
    await log.advanceStartOffset(toOffset(3));
    assert.deepEqual(found(log, 4).aborted, ['2 2 3']);
    new Producers().write(log, 3n);
    await log.close();
    const again = await openTestLog(disk, config);
    assert.deepEqual(found(again, 5), { aborted: ['2 2 3'], stable: 4 });
    await again.close();
  });

  test('a replica that starts at the log start knows which transactions are open there', async () => {
    const log = await openTestLog(new MemoryDisk());
    const producers = new Producers();
    producers.write(log, 1n);
    producers.write(log, 2n);
    await log.flush();
    await log.advanceStartOffset(toOffset(2));
    producers.end(log, 2n, true);
    const replica = await openTestLog(new MemoryDisk());
    await replica.resetTo(log.startOffset, log.exportProducers().bytes);
    assert.equal(replica.lastStableOffset(2), 0);
    replica.appendAsFollower(await readAll(log));
    assert.deepEqual(found(replica, 3), found(log, 3));
    await Promise.all([log.close(), replica.close()]);
  });

  test('a transaction can be ended on a reset replica that never received its marker', async () => {
    const leader = await openTestLog(new MemoryDisk());
    const producers = new Producers();
    producers.write(leader, 1n);
    await leader.flush();
    await leader.advanceStartOffset(toOffset(1));
    // The replica is reset while the marker is in flight, and never receives it.
    producers.end(leader, 1n, true);
    const replica = await openTestLog(new MemoryDisk());
    await replica.resetTo(leader.startOffset, leader.exportProducers().bytes);
    assert.equal(replica.lastStableOffset(1), 0);
    const again = () => replica.endTransaction({ producerId: 1n, producerEpoch: 1, isAborted: true }, at).kind;
    assert.deepEqual([again(), again()], ['appended', 'duplicate']);
    assert.equal(replica.lastStableOffset(2), 2);
    await Promise.all([leader.close(), replica.close()]);
  });

  test('compaction removes aborted records, and markers once they are no longer needed', async () => {
    const disk = new MemoryDisk();
    const log = await openTestLog(disk, { segmentBytes: 400, idempotencyWindowMs: 0 });
    const write = (text: string, producerId: bigint, producerEpoch: number): void => {
      const options = { producerId, producerEpoch, transactional: true };
      log.appendAsLeader(keyedBatch([text]), at);
      log.appendAsLeader(keyedBatch([text], options), at);
    };
    const end = (producerId: bigint, producerEpoch: number, isAborted: boolean): void => {
      log.endTransaction({ producerId, producerEpoch, isAborted }, at);
    };
    write('a=1', 1n, 0);
    write('b=1', 2n, 0);
    end(1n, 1, true);
    end(2n, 1, false);
    write('c=1', 1n, 1);
    end(1n, 2, false);
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatch([`filler=${i}`]), at);
    write('open=1', 3n, 0);
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatch([`last=${i}`]), at);
    await log.flush();
    const markers = async (): Promise<number> => {
      const cursor = new FrameCursor(await readAll(log));
      let count = 0;
      while (cursor.next() === 'frame') {
        const { attributes } = readBatchHeader(cursor.bytes, cursor.batchStart, cursor.end);
        if ((attributes & attribute.control) !== 0) count++;
      }
      return count;
    };
    const grace = { deleteRetentionMs: 500 };
    await compact(log, { ...grace, nowMs: 1_000 });
    const texts = recordsIn(await readAll(log)).map(({ text }) => text);
    // Key `a` keeps its record from outside the aborted transaction, and everything after the open one is kept.
    assert.deepEqual(texts.slice(0, 3), ['a=1', 'b=1', 'c=1']);
    assert.equal(texts.filter((text) => text === 'last=19').length, 1);
    assert.equal(texts.filter((text) => text === 'open=1').length, 2);
    assert.equal(await markers(), 3);
    await compact(log, { ...grace, nowMs: 2_000 });
    assert.equal(await markers(), 2, 'the marker of the aborted transaction has gone');
    const known = found(log, log.endOffset);
    assert.deepEqual(known.aborted, [], 'what was removed is forgotten');
    const replica = await openTestLog(new MemoryDisk());
    replica.appendAsFollower(await readAll(log));
    assert.deepEqual(found(replica, log.endOffset), { aborted: [], stable: known.stable });
    await Promise.all([log.close(), replica.close()]);
  });

  test('a replica that copies the log during compaction still gets the markers for the records that it copied', async () => {
    const log = await openTestLog(new MemoryDisk(), { segmentBytes: 400, idempotencyWindowMs: 0 });
    const fill = async (text: string): Promise<void> => {
      for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatch([`${text}${i}=1`]), at);
      await log.flush();
    };
    log.appendAsLeader(keyedBatch(['a=1'], { producerId: 1n, transactional: true }), at);
    await fill('filler');
    log.endTransaction({ producerId: 1n, producerEpoch: 1, isAborted: false }, at);
    log.appendAsLeader(keyedBatch(['b=1'], { producerId: 1n, producerEpoch: 1 }), at);
    await fill('more');
    const grace = { deleteRetentionMs: 500 };
    await compact(log, { ...grace, nowMs: 1_000 });
    const replica = await openTestLog(new MemoryDisk());
    replica.appendAsFollower(await readAll(log, toOffset(0), toOffset(1)));
    log.appendAsLeader(keyedBatch(['a=2']), at);
    await fill('last');
    // Only now is the record that precedes the marker removed.
    await compact(log, { ...grace, nowMs: 2_000, dirtyRatioMin: 0 });
    replica.appendAsFollower(await readAll(log, toOffset(1)));
    assert.equal(replica.lastStableOffset(log.endOffset), log.endOffset);
    await Promise.all([log.close(), replica.close()]);
  });

  test('a transaction whose marker was compacted away stays ended, even after a crash', async () => {
    const disk = new MemoryDisk();
    const config = { segmentBytes: 400, idempotencyWindowMs: 0 };
    const before = await openTestLog(disk, config);
    before.appendAsLeader(keyedBatch(['a=1'], { producerId: 1n, transactional: true }), at);
    // Closing writes the last producer snapshot for a while.
    await before.close();
    const log = await openTestLog(disk, config);
    log.endTransaction({ producerId: 1n, producerEpoch: 1, isAborted: true }, at);
    for (let i = 0; i < 20; i++) {
      log.appendAsLeader(keyedBatch([`filler=${i}`], { producerId: 1n, producerEpoch: 1, baseSequence: i }), at);
    }
    await log.flush();
    for (const nowMs of [1_000, 2_000]) await compact(log, { deleteRetentionMs: 500, nowMs });
    assert.deepEqual(found(log, log.endOffset), { aborted: [], stable: log.endOffset });
    const again = await openTestLog(disk, config);
    assert.deepEqual(found(again, log.endOffset), { aborted: [], stable: log.endOffset });
    await again.close();
  });

  test('their state is unchanged while the producer state is reloaded after a full disk', async () => {
    const disk = new MemoryDisk();
    const log = await openTestLog(disk);
    const producers = new Producers();
    producers.write(log, 1n);
    producers.end(log, 1n, true);
    producers.write(log, 2n);
    await log.flush();
    const before = found(log, 3);
    const seen: unknown[] = [];
    let isFull = true;
    disk.intercept = ({ kind }) => {
      const fails = kind === 'write' && isFull;
      if (fails) isFull = false;
      else if (!isFull && log.durableEndOffset === log.endOffset) seen.push(found(log, 3));
      return fails ? { error: new DomainError('DISK_FULL', 'planted') } : undefined;
    };
    producers.end(log, 2n, false);
    await assert.rejects(log.flush(), { code: 'DISK_FULL' });
    // Changes to a log are serialized, so this waits until the producer state has been rebuilt.
    await log.advanceStartOffset(toOffset(0));
    assert.ok(seen.length > 0);
    for (const each of seen) assert.deepEqual(each, before);
    await log.close();
  });

  test('a compaction that starts while the producer state is reloaded does not treat an open transaction as committed', async () => {
    const disk = new MemoryDisk();
    const log = await openTestLog(disk, { segmentBytes: 400, idempotencyWindowMs: 0 });
    log.appendAsLeader(keyedBatch(['a=committed']), at);
    log.appendAsLeader(keyedBatch(['a=open'], { producerId: 1n, transactional: true }), at);
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatch([`filler=${i}`]), at);
    await log.flush();
    await log.advanceStartOffset(toOffset(0));
    let isFull = true;
    let compacting: Promise<unknown> | undefined;
    disk.intercept = ({ kind }) => {
      const fails = kind === 'write' && isFull;
      if (fails) isFull = false;
      else if (log.durableEndOffset === log.endOffset) compacting ??= compact(log);
      return fails ? { error: new DomainError('DISK_FULL', 'planted') } : undefined;
    };
    log.appendAsLeader(keyedBatch(['b=1']), at);
    await assert.rejects(log.flush(), { code: 'DISK_FULL' });
    await log.advanceStartOffset(toOffset(0));
    assert.notEqual(compacting, undefined);
    await compacting;
    const texts = recordsIn(await readAll(log)).map(({ text }) => text);
    assert.deepEqual(texts.slice(0, 2), ['a=committed', 'a=open']);
    await log.close();
  });
});

test('a batch is aborted only if it is inside an aborted transaction of its own producer', () => {
  const ended = (producerId: bigint, firstOffset: number, markerOffset: number) => {
    return { producerId, producerEpoch: 0, firstOffset, markerOffset };
  };
  const ranges = new AbortedRanges([ended(1n, 0, 3), ended(2n, 1, 5), ended(1n, 8, 10)]);
  const offsetsOf = (producerId: bigint): number[] => {
    return Array.from({ length: 12 }, (_, offset) => offset).filter((offset) => ranges.has(producerId, offset));
  };
  // The markers' own offsets are included, which is harmless because no batch is stored there.
  assert.deepEqual(offsetsOf(1n), [0, 1, 2, 3, 8, 9, 10]);
  assert.deepEqual(offsetsOf(2n), [1, 2, 3, 4, 5]);
  assert.deepEqual(offsetsOf(3n), []);
});

async function runSteps(list: readonly Step[], points: readonly number[]): Promise<void> {
  const disk = new MemoryDisk();
  // With small segments and frequent checkpoints, the state comes from both snapshots and frames.
  const config = { segmentBytes: 700, checkpointBytes: 400 };
  let log = await openTestLog(disk, config);
  let producers = new Producers();
  let happened: Happened[] = [];
  for (const step of list) {
    if (step.kind === 'restart') {
      await log.close();
      log = await openTestLog(disk, config);
    } else if (step.kind === 'kill') {
      await log.flush();
      log = await openTestLog(disk, config);
    } else if (step.kind === 'cut') {
      const offset = toOffset(Math.floor(log.endOffset / 2));
      await log.truncateTo(offset);
      happened = happened.filter((each) => each.offset < log.endOffset);
      producers = new Producers();
      for (const { producerId } of happened) for (let i = 0; i < 50; i++) producers.end(idle, producerId, false);
    } else if (step.kind === 'plain') log.appendAsLeader(batch(['plain']), at);
    else if ('producer' in step) {
      const producerId = BigInt(step.producer);
      const { kind } = step;
      const offset =
        kind === 'write' ? producers.write(log, producerId) : producers.end(log, producerId, kind === 'abort');
      happened.push({ offset, producerId, what: kind });
    }
    // The high watermark never decreases.
    const highWatermark = log.endOffset;
    assert.deepEqual(found(log, highWatermark), expected(happened, highWatermark));
  }
  const replica = await openTestLog(new MemoryDisk(), config);
  if (log.endOffset > 0) replica.appendAsFollower(await readAll(log));
  for (const highWatermark of points.map((part) => Math.floor(part * log.endOffset)).sort((a, b) => a - b)) {
    assert.deepEqual(found(replica, highWatermark), expected(happened, highWatermark));
  }
  await Promise.all([log.close(), replica.close()]);
}

/** A stub log that discards markers, which is used to advance the producers' epochs. */
const idle = { endTransaction: () => ({ baseOffset: 0 }) } as unknown as PartitionLog;
