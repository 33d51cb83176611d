import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  codecId,
  defaultBatchLimits,
  erasureBatch,
  erasureOf,
  readBatchHeader,
  validateProduced,
} from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { concatBytes, tableChecksum } from '@fleetmq/shared';
import { at, folder, openTestLog, readAll } from '../testing/batches.ts';
import { keyedBatch, recordsIn } from '../testing/keyed.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';

const markerOf = (key, fromOffset, toOffset) => erasureBatch({ key: Buffer.from(key), fromOffset, toOffset });
const textsOf = async (log) => recordsIn(await readAll(log)).map(({ offset, text }) => `${offset}:${text}`);

async function write(log, ...batches) {
  for (const batch of batches) log.appendAsLeader(batch, at(1_000));
  await log.flush();
}

function erase(log, request = {}) {
  const highWatermark = () => log.endOffset;
  return log.applyErasures({ nowMs: 2_000, delayMs: 0, highWatermark, codecs: nodeCodecs, ...request });
}

async function isOnDisk(disk, text) {
  const files = await Promise.all((await disk.list(folder)).map((name) => disk.readFile(`${folder}/${name}`)));
  return files.some((bytes) => Buffer.from(bytes).includes(text));
}

/** Forty segments of one batch, of which only the fourth has the key `rare`. */
async function longLog() {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk, { segmentBytes: 1_500 });
  for (let index = 0; index < 40; index++)
    await write(log, keyedBatch([`${index === 3 ? 'rare' : 'room'}=${'x'.repeat(1_000)}`]));
  return { disk, log };
}

for (const [name, codec] of [
  ['uncompressed', undefined],
  ['compressed', nodeCodecs.get(codecId.lz4)],
]) {
  test(`only the erased records leave the ${name} batches of the active segment`, async () => {
    const disk = new MemoryDisk();
    const log = await openTestLog(disk);
    await write(log, keyedBatch(['a=1', 'a=secret', 'b=2', '=3'], { codec }), keyedBatch(['c=secret'], { codec }));
    await write(log, markerOf('a', 1, 2), markerOf('c', 0, 6), keyedBatch(['c=later'], { codec }));
    assert.equal((await erase(log)).removedRecords, 2);
    assert.deepEqual(await textsOf(log), ['0:a=1', '2:b=2', '3:=3', '7:c=later']);
    assert.equal(await isOnDisk(disk, 'secret'), false);
  });
}

test('a marker waits for its delay, its commit and the backup, also across a restart', async () => {
  const disk = new MemoryDisk();
  let log = await openTestLog(disk);
  await write(log, keyedBatch(['a=secret']), markerOf('a', 0, 1));
  for (const request of [{ highWatermark: () => 1 }, { delayMs: 5_000 }, { removableEnd: 1 }]) {
    assert.equal((await erase(log, request)).removedRecords, 0);
    await log.close();
    log = await openTestLog(disk);
  }
  await assert.rejects(erase(log, { removeCopies: () => Promise.reject(new Error('no')) }), /no/);
  let scrubs = 0;
  for (let pass = 0; pass < 2; pass++) await erase(log, { removeCopies: async () => void scrubs++ });
  assert.deepEqual([await textsOf(log), scrubs], [[], 1]);
});

test('a pass reads only what its markers can affect', async () => {
  const { disk, log } = await longLog();
  assert.equal((await erase(log)).readBytes, 0);
  await write(log, markerOf('room', 7, 8));
  const one = await erase(log);
  assert.ok(one.removedRecords === 1 && one.readBytes < 4_000, JSON.stringify(one));
  await write(log, markerOf('nobody', 0, 41));
  assert.ok((await erase(log)).readBytes > 39_000);
  await write(log, markerOf('rare', 0, 42));
  const all = await erase(log);
  assert.ok(all.removedRecords === 1 && all.readBytes < 6_000, JSON.stringify(all));
  await log.close();
  assert.equal((await erase(await openTestLog(disk))).readBytes, 0);
});

test('a segment with erased records is read little more than once', async () => {
  const log = await openTestLog(new MemoryDisk(), { segmentBytes: 8_000_000 });
  for (let index = 0; index < 100; index++) await write(log, keyedBatch(['a=1', `b=${'x'.repeat(100_000)}`]));
  await erase(log);
  await write(log, markerOf('a', 0, 200));
  const { removedRecords, readBytes } = await erase(log);
  assert.ok(removedRecords === 100 && readBytes < 11_000_000, `${readBytes} bytes`);
});

test('repeated passes do not pile up small segments', async () => {
  const log = await openTestLog(new MemoryDisk());
  for (let round = 0; round < 10; round++) {
    await write(log, keyedBatch(['a=1', 'b=2']), markerOf('a', 3 * round, 3 * round + 1));
    await erase(log);
  }
  assert.deepEqual([(await textsOf(log)).length, log.segmentAges().length], [10, 2]);
});

test('a follower that copies a thinned log rebuilds its transactions, and stores no retry again', async () => {
  const log = await openTestLog(new MemoryDisk());
  const keyed = keyedBatch(['a=secret', 'b=1'], { idempotencyKey: 'once' });
  const producer = { producerId: 7n, producerEpoch: 0, baseSequence: 0 };
  const open = keyedBatch(['a=secret'], { ...producer, transactional: true });
  await write(log, keyed, open, markerOf('a', 0, 3));
  await erase(log);
  assert.equal(log.appendAsLeader(keyed, at(1_000)).kind, 'duplicate');
  const follower = await openTestLog(new MemoryDisk());
  follower.appendAsFollower(await readAll(log));
  await follower.flush();
  assert.deepEqual([await textsOf(follower), follower.lastStableOffset(4)], [['1:b=1'], 2]);
  assert.equal(follower.appendAsLeader(open, at(1_000)).kind, 'duplicate');
  assert.throws(() => follower.appendAsLeader(keyed, at(1_000)), { code: 'DUPLICATE_REQUEST' });
});

test('compaction keeps markers, and a truncation lets new ones at the same offsets apply', async () => {
  const log = await openTestLog(new MemoryDisk());
  await write(log, keyedBatch(['a=1', 'b=2']), markerOf('a', 0, 1));
  await erase(log);
  for (const nowMs of [10_000, 20_000])
    await log.compact({ nowMs, highWatermark: log.endOffset, deleteRetentionMs: 0, minLagMs: 0, isForced: true });
  assert.ok(Buffer.from(await readAll(log)).includes(markerOf('a', 0, 1).bytes));
  await log.truncateTo(2);
  await write(log, markerOf('b', 1, 2));
  await erase(log);
  assert.deepEqual(await textsOf(log), []);
});

test('a record that a repair has brought back is erased again', async () => {
  const disk = new MemoryDisk();
  const log = await openTestLog(disk);
  await write(log, keyedBatch(['a=secret', 'b=2']));
  const frames = (await readAll(log)).slice();
  await write(log, markerOf('a', 0, 1));
  await erase(log);
  disk.damage(`${folder}/${'0'.repeat(20)}.log`, (bytes) => bytes.with(10, bytes[10] ^ 1));
  await assert.rejects(readAll(log), { code: 'CORRUPT_LOG' });
  await log.repair({ startOffset: 0, endOffset: 2, frames, keep: { folder: 'kept', name: 'bytes' }, nowMs: 2_000 });
  assert.equal((await erase(log)).removedRecords, 1);
  assert.deepEqual(await textsOf(log), ['1:b=2']);
});

for (const isRestarted of [false, true]) {
  test(`a batch that cannot be decoded is reported until ${isRestarted ? 'a restart' : 'a retry'} erases it`, async () => {
    const disk = new MemoryDisk();
    let log = await openTestLog(disk);
    const codecs = new Map();
    await write(log, keyedBatch(['a=1'], { codec: nodeCodecs.get(codecId.lz4) }), markerOf('a', 0, 1));
    assert.deepEqual((await erase(log, { codecs })).intactOffsets, [0]);
    await write(log, keyedBatch(['b=2']), markerOf('b', 2, 3));
    assert.partialDeepStrictEqual(await erase(log, { codecs }), { removedRecords: 1, intactOffsets: [0] });
    assert.deepEqual((await erase(log, { codecs, nowMs: 100_000 })).intactOffsets, [0]);
    assert.partialDeepStrictEqual(await erase(log, { nowMs: 101_000 }), { readBytes: 0, intactOffsets: [0] });
    if (isRestarted) {
      await log.close();
      log = await openTestLog(disk);
    }
    assert.deepEqual((await erase(log, { nowMs: isRestarted ? 102_000 : 200_000 })).intactOffsets, []);
    assert.deepEqual([await textsOf(log), log.erasures.completeTo], [[], 4]);
  });
}

test('a batch that no marker covers is not decoded, and a marker without a key covers a record without one', async () => {
  const log = await openTestLog(new MemoryDisk());
  await write(
    log,
    keyedBatch(['a=1']),
    keyedBatch(['b=2'], { codec: nodeCodecs.get(codecId.lz4) }),
    keyedBatch(['=3', '=4']),
  );
  await write(log, markerOf('a', 0, 1), markerOf('', 2, 3));
  assert.deepEqual((await erase(log, { codecs: new Map() })).intactOffsets, []);
  assert.deepEqual(await textsOf(log), ['1:b=2', '3:=4']);
});

test('a producer cannot send a marker, and its erasure field means nothing', () => {
  const { bytes } = markerOf('a', 0, 1);
  const records = keyedBatch(['a=1']).bytes;
  const validate = (batch) => validateProduced(batch, defaultBatchLimits, tableChecksum);
  for (const batch of [bytes, concatBytes([records, bytes])])
    assert.throws(() => validate(batch), { code: /INVALID_REQUEST|CORRUPT_BATCH/ });
  const withoutControlBit = concatBytes([bytes, records, Uint8Array.of(14 * 8, 0)]);
  assert.equal(erasureOf(readBatchHeader(validate(withoutControlBit).bytes)), undefined);
});
