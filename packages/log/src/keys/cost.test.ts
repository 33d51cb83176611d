/** What lookups cost, in bytes read and in files, and how the index copes with the limits of its disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codecId } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { type DiskFile, DomainError, toOffset } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { at, openTestLog } from '../testing/batches.ts';
import {
  budgetOf,
  buildFully,
  erasureMarker,
  indexOf,
  lookUpAll,
  lookUpOnce,
  select,
  sourceOf,
} from '../testing/key-index.ts';
import { compact, keyedBatch } from '../testing/keyed.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import type { FoundRecord } from './record-reader.ts';
import type { IndexSource } from './source.ts';

const recordCount = 20_000;
const batchSize = 500;
const limits = { pageBytes: 512, scanEntries: 500, tailBytes: 16 * 1024, searchPages: 16 };
const offsetsOf = (records: readonly FoundRecord[]): number[] => records.map(({ offset }) => offset);

class CountingDisk extends MemoryDisk {
  readBytes = 0;

  override async open(...args: Parameters<MemoryDisk['open']>): Promise<DiskFile> {
    const file = await super.open(...args);
    const read = file.read.bind(file);
    file.read = async (...range) => {
      const bytes = await read(...range);
      this.readBytes += bytes.length;
      return bytes;
    };
    return file;
  }
}

/** A log of about 2 MB in frames of 50 kB. */
async function logOf(keyOf: (offset: number) => string, options = {}) {
  const disk = new CountingDisk();
  const log = await openTestLog(disk, { segmentBytes: 256 * 1024, retentionMs: -1 }, { checksum: nodeChecksum });
  for (let base = 0; base < recordCount; base += batchSize) {
    const texts = Array.from({ length: batchSize }, (_, index) => `${keyOf(base + index)}=${'x'.repeat(90)}`);
    log.appendAsLeader(keyedBatch(texts, options), at(1));
    await log.flush();
  }
  async function bytesRead(work: () => Promise<unknown>): Promise<number> {
    const before = disk.readBytes;
    await work();
    assert.ok(disk.readBytes > before);
    return disk.readBytes - before;
  }
  const newIndex = (source: IndexSource = sourceOf(log)) => indexOf(disk, source, limits);
  return { disk, log, bytesRead, newIndex };
}

test('after a restart, a lookup reads a few pages and only its own records', async () => {
  const { log, bytesRead, newIndex } = await logOf((offset) => (offset < 3 ? 'ancient' : `user-${offset % 700}`));
  await buildFully(newIndex());
  for (const [key, count] of [
    ['user-5', 29],
    ['ancient', 3],
    ['user-new', 0],
  ] as const) {
    const index = newIndex();
    const bytes = await bytesRead(async () => {
      assert.equal((await lookUpAll(index, { keys: select([key]), limit: 50 })).length, count);
    });
    assert.ok(bytes < log.sizeBytes / 50, `${key} cost ${bytes} bytes`);
    assert.ok(index.runs.length <= 6, `${index.runs.length} runs`);
  }
});

test('the newest record of each key costs one read of each compressed batch that has any', async () => {
  const codec = nodeCodecs.get(codecId.lz4);
  // Neighboring keys are in different batches.
  const { log, newIndex } = await logOf((offset) => `room-${(offset * 7) % 2_000}`, { codec });
  const source = sourceOf(log);
  let reads = 0;
  const read: IndexSource['read'] = (...range) => {
    reads++;
    return source.read(...range);
  };
  const index = newIndex({ ...source, read });
  await buildFully(index);
  reads = 0;
  const keys = select(Array.from({ length: 300 }, (_, room) => `room-${room}`));
  const records = await lookUpAll(index, { keys, limit: 1, order: 'newest-per-key' });
  assert.deepEqual([records.length, records.every(({ offset }) => offset >= 18_000), reads], [300, true, 4]);
});

test('without an index, lookups start at their own end of the log and share their scans', async () => {
  const { log, newIndex } = await logOf((offset) => `user-${offset % 100}`);
  const source = sourceOf(log);
  const starts: number[] = [];
  const read: IndexSource['read'] = (from, maxBytes) => {
    starts.push(from);
    return source.read(from, maxBytes);
  };
  const index = newIndex({ ...source, read });
  const lookups = Array.from({ length: 100 }, (_, user) =>
    lookUpAll(index, { keys: select([`user-${user}`]), limit: 2 }),
  );
  assert.deepEqual(offsetsOf((await Promise.all(lookups))[7] ?? []), [19_907, 19_807]);
  assert.deepEqual(starts, [19_500]);
  const oldest = await lookUpAll(index, {
    keys: select(['user-7']),
    limit: 1,
    order: 'oldest-first',
    mayHaveMarkers: false,
  });
  assert.deepEqual([offsetsOf(oldest), starts], [[7], [19_500, 0]]);
});

test('a wide prefix is read in many calls for about the cost of the log', async () => {
  const { log, bytesRead, newIndex } = await logOf((offset) => `row/${(offset * 7_919) % recordCount}`);
  const index = newIndex();
  await buildFully(index);
  for (const order of ['oldest-first', 'newest-first'] as const) {
    const bytes = await bytesRead(async () => {
      const rows = await lookUpAll(index, { keys: select([], ['row/']), order }, () => budgetOf(undefined, 4_000));
      assert.equal(new Set(offsetsOf(rows)).size, recordCount);
    });
    assert.ok(bytes < 4 * log.sizeBytes, `${order} cost ${bytes} bytes`);
  }
});

test('the records of a large erasure are skipped without reading them or their entries', async () => {
  const { log, bytesRead, newIndex } = await logOf(() => 'room');
  log.appendAsLeader(erasureMarker('room', 2, recordCount), at(2));
  await log.flush();
  await buildFully(newIndex());
  const index = newIndex();
  const bytes = await bytesRead(async () => {
    assert.deepEqual(offsetsOf(await lookUpAll(index, { keys: select(['room']), limit: 50 })), [1, 0]);
  });
  assert.ok(bytes < index.diskBytes / 5, `${bytes} of ${index.diskBytes} bytes`);
});

test('the index shrinks with compaction and retention', async () => {
  const { disk, log, newIndex } = await logOf((offset) => `hot-${offset % 3}`);
  const index = newIndex();
  await buildFully(index);
  const before = index.diskBytes;
  await log.roll();
  await compact(log);
  await buildFully(index);
  assert.ok(index.diskBytes < before / 20, `${index.diskBytes} of ${before} bytes are left`);
  assert.deepEqual(offsetsOf(await lookUpAll(index, { keys: select(['hot-1']) })), [19_999]);
  await log.advanceStartOffset(log.endOffset);
  await buildFully(index);
  await index.close();
  assert.deepEqual(
    disk.paths().filter((path) => path.endsWith('.keys')),
    [],
  );
});

test('records in tiered storage stay indexed, and only their own frames are downloaded', async () => {
  const keyOf = (offset: number): string => (offset === 700 ? 'ancient' : `user-${offset % 700}`);
  const store = sourceOf((await logOf(keyOf)).log);
  const { log, newIndex } = await logOf(keyOf);
  const local = sourceOf(log);
  const downloads: number[] = [];
  const read: IndexSource['read'] = (from, maxBytes) => {
    if (from >= log.startOffset) return local.read(from, maxBytes);
    downloads.push(from);
    return store.read(from, maxBytes);
  };
  await log.advanceStartOffset(toOffset(15_000));
  const source = { ...local, startOffset: () => 0, read };
  await buildFully(newIndex(source));
  downloads.length = 0;
  const index = newIndex(source);
  assert.deepEqual(await lookUpAll(index, { keys: select(['new']) }), []);
  assert.deepEqual([offsetsOf(await lookUpAll(index, { keys: select(['ancient']) })), downloads], [[700], [700]]);
});

test('on a full disk, lookups work within the memory limit, or name the cause', async () => {
  const { disk, log } = await logOf((offset) => `user-${offset % 5_000}`);
  const error = new DomainError('DISK_FULL', 'the disk is full');
  disk.intercept = ({ kind }) => (kind === 'write' ? { error } : undefined);
  const index = indexOf(disk, sourceOf(log), { ...limits, unwrittenBytes: 40_000 });
  const query = { keys: select(['user-1']), mayHaveMarkers: false };
  assert.deepEqual(offsetsOf(await lookUpAll(index, query)), [15_001, 10_001, 5_001, 1]);
  assert.ok(index.resources.memoryBytes <= 40_000);
  const needsAll = { ...query, order: 'oldest-first', mayHaveMarkers: true } as const;
  assert.equal((await lookUpOnce(index, needsAll)).error, error);
  await assert.rejects(buildFully(index), error);
  disk.intercept = undefined;
  await buildFully(index);
  assert.deepEqual([index.lag, (await lookUpAll(index, needsAll)).length, log.failure], [0, 4, undefined]);
});
