import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import {
  batchOfFrame,
  checkImportedBatch,
  DigestBuilder,
  decodeRecords,
  digestStoredBatch,
  joinFrame,
  openBatch,
  sealFrame,
} from '@fleetmq/record';
import { lz4, snappy } from '@fleetmq/record/codecs/node';
import { nodeChecksum as checksum } from '@fleetmq/shared/runtime/checksum';
import { nodeTranscoding } from '../node.ts';
import { kafkaBatch } from '../testing/batches.ts';
import { decompressStream } from './decompress-stream.ts';
import { readRanges } from './read-ranges.ts';

const ports = { ...nodeTranscoding, checksum, decompressStream };

/** Stores the ranges as a leader does, and checks that they are contiguous and have the digests of Kafka's bytes. */
async function copy(batches, { aborted = [], fromOffset = 0, toOffset = Number.POSITIVE_INFINITY } = {}) {
  const result = { records: [], codecs: new Set(), skipped: [], digests: [], end: fromOffset };
  const onUnstorable = ({ message }) => result.skipped.push(message);
  const request = { fromOffset, toOffset, isDigestOnly: false, onBatch: () => undefined, onUnstorable };
  for await (const range of readRanges(
    { records: Buffer.concat(batches), abortedTransactions: aborted },
    request,
    ports,
  )) {
    assert.equal(range.fromOffset, result.end);
    assert.ok(range.batches.reduce((sum, { records }) => sum + records.length, 0) < 4 * 2 ** 20 - 32_768);
    const [received, stored] = [new DigestBuilder(checksum), new DigestBuilder(checksum)];
    for (const batch of range.batches) {
      const fields = { baseOffset: batch.baseOffset, leaderEpoch: 1, appendTimeMs: batch.logAppendTimeMs ?? 9 };
      const frame = joinFrame(sealFrame(await checkImportedBatch(batch, received, ports), fields, checksum));
      const opened = openBatch(batchOfFrame(frame, checksum), ports);
      digestStoredBatch(opened, range.fromOffset, range.toOffset, stored);
      result.records = result.records.concat(decodeRecords(opened));
      result.codecs.add(batch.compressionType);
    }
    assert.deepEqual([received.digest, stored.digest], [range.digest, range.digest]);
    result.digests.push(range.digest.checksum);
    result.end = range.toOffset;
  }
  return { ...result, offsets: result.records.map(({ offset }) => offset) };
}

const at = (baseOffset, deltas, options = {}) =>
  kafkaBatch(
    deltas.map((offsetDelta) => ({ value: 'v', offsetDelta })),
    { baseOffset, ...options },
  );
const by = (producerId) => ({ producerId, isTransactional: true });
const marker = (baseOffset, producerId, type) =>
  kafkaBatch([{ key: Uint8Array.of(0, 0, 0, type), value: '' }], { baseOffset, ...by(producerId), attributes: 0x20 });

test('records keep their offsets, and everything that a committed read skips becomes a hole', async () => {
  const aborted = [{ producerId: 1n, firstOffset: 0n }];
  const mixed = [
    at(0, [0], by(1n)),
    at(1, [0], by(2n)),
    at(2, [0], by(1n)),
    marker(3, 1n, 0),
    at(4, [0], by(1n)),
    marker(5, 1n, 1),
  ];
  const cases = [
    ['holes', [at(2, [1, 2, 7], { lastOffsetDelta: 9 }), at(20, [0])], {}, [3, 4, 9, 20], 21],
    ['a huge hole', [at(0, [0]), at(2 ** 40, [0])], {}, [0, 2 ** 40], 2 ** 40 + 1],
    ['an emptied batch', [at(0, [], { lastOffsetDelta: 4 })], {}, [], 5],
    ['a start and an end inside a batch', [at(0, [0, 1, 2, 3])], { fromOffset: 1, toOffset: 3 }, [1, 2], 3],
    ['an end inside a hole', [at(0, [0]), at(9, [0])], { toOffset: 5 }, [0], 5],
    ['a truncated response', [at(0, [0]), at(1, [0]).subarray(0, 65)], {}, [0], 1],
    ['an abort, and then a commit', mixed, { aborted }, [1, 4], 6],
    ['an abort that began in an earlier fetch', mixed.slice(2), { aborted, fromOffset: 2 }, [4], 6],
  ];
  for (const [name, batches, options, ...expected] of cases) {
    const { offsets, end } = await copy(batches, options);
    assert.deepEqual([offsets, end], expected, name);
  }
});

test('timestamps are kept, also -1 and those that the broker set', async () => {
  const times = [-1, 0, 5, 4e12];
  const records = times.map((timestampMs) => ({ value: 'v', timestampMs }));
  const copied = await copy([kafkaBatch(records), kafkaBatch(records, { baseOffset: 4, attributes: 0x08 })]);
  assert.deepEqual(
    copied.records.map(({ timestampMs }) => timestampMs),
    [...times, 4e12, 4e12, 4e12, 4e12],
  );
});

test('any difference between two records changes the digest', async () => {
  const long = 'x'.repeat(100);
  const headers = [
    [['a', null]],
    [['a', Buffer.alloc(0)]],
    [['', Buffer.from('a')]],
    [
      ['a', null],
      ['a', null],
    ],
  ];
  const records = [
    {},
    { key: '' },
    { key: 'v', value: null },
    { value: null },
    { value: '' },
    { value: long },
    { value: `${long}y` },
    { timestampMs: 1 },
    { offsetDelta: 1 },
    ...headers.map((each) => ({ headers: each })),
  ];
  const digests = await Promise.all(
    records.map(async (each) => (await copy([kafkaBatch([{ value: 'v', ...each }])])).digests[0]),
  );
  assert.equal(new Set(digests).size, records.length);
});

test('a batch of any size is split and stays compressed, and only a record that is too large is left out', async () => {
  const sizes = [...Array(30).fill(200_000), 5_000_000, 3_900_000, 10];
  const records = sizes.map((size) => ({ value: Buffer.alloc(size, 'abc') }));
  const codecs = [
    [0, (bytes) => bytes, 0],
    [1, gzipSync, 2],
    [2, snappy.compress, 3],
    [3, lz4.compress, 1],
    [4, zstdCompressSync, 2],
  ];
  for (const [type, compress, stored] of codecs) {
    const copied = await copy([kafkaBatch(records, { compression: { type, compress } })]);
    assert.deepEqual(
      copied.records.map(({ value }) => value.length),
      sizes.toSpliced(30, 1),
    );
    assert.match(copied.skipped.join(), /^the record at offset 30 has 5000005 bytes; the limit is \d+$/);
    assert.ok(copied.codecs.has(stored), `codec ${type}`);
  }
});

test('records that readers could not decode are reported, and bad batches are refused', async () => {
  const records = [
    { headers: Array(1_001).fill(['h', null]) },
    { headers: [[Buffer.of(0xff), null]] },
    { timestampMs: 3e14 },
    {},
  ];
  const { skipped, offsets } = await copy([kafkaBatch(records.map((each) => ({ value: 'v', ...each })))]);
  assert.match(skipped.join(), /offset 0 has 1001 headers.*offset 1 .*UTF-8.*offset 2 has timestamp/);
  assert.deepEqual(offsets, [3]);
  await assert.rejects(copy([at(0, [0]).fill(7, 66, 67)]), /offset 0 fails its checksum/);
  await assert.rejects(copy([at(0, [0]).fill(1, 16, 17)]), /offset 0 has message format 1/);
  await assert.rejects(copy([at(0, [1, 0], { lastOffsetDelta: 1 })]), /has a record with offset 0/);
});
