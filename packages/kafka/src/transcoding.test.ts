import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import {
  decodeRecords,
  defaultBatchLimits,
  FrameCursor,
  gapFrame,
  joinFrame,
  markerBatch,
  openBatch,
  readTrailer,
  sealFrame,
  thinnedFrame,
  validateProduced,
  verifyCompressed,
} from '@fleetmq/record';
import { lz4, snappy, zstd } from '@fleetmq/record/codecs/node';
import { tableChecksum as checksum, isDomainError } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { KafkaError } from './errors.ts';
import { fromKafkaBatch, readKafkaBatch } from './from-kafka.ts';
import { nodeTranscoding } from './node.ts';
import { kafkaBatch, readKafkaRecords, sealBatch } from './testing/batches.ts';
import { toKafkaRecords } from './to-kafka.ts';

// Uninitialized memory must never show in a result.
const ports = { ...nodeTranscoding, checksum, allocate: (length) => new Uint8Array(length).fill(0xee) };
const appendTimeMs = 1_700_000_000_000;

function batchOfFrame(frame) {
  const cursor = new FrameCursor(frame);
  cursor.next();
  return frame.subarray(cursor.batchStart);
}

function xerial(records) {
  const blocks = [records.subarray(0, records.length >> 1), records.subarray(records.length >> 1)].map((half) => {
    const block = snappy.compress(half);
    const length = Buffer.alloc(4);
    length.writeUInt32BE(block.length);
    return Buffer.concat([length, block]);
  });
  return Buffer.concat([Buffer.from('82534e41505059000000000100000001', 'hex'), ...blocks]);
}

const compressions = {
  none: undefined,
  gzip: { type: 1, compress: gzipSync },
  snappy: { type: 2, compress: snappy.compress },
  xerial: { type: 2, compress: xerial },
  lz4: { type: 3, compress: lz4.compress },
  zstd: { type: 4, compress: zstd.compress },
};

/** Transcodes a batch, checks it as a leader does, and returns its frame. */
async function store(bytes, baseOffset = 0, options = {}) {
  const batch = await fromKafkaBatch(
    readKafkaBatch(bytes, ports),
    { producer: {}, requiresKeys: false, nowMs: appendTimeMs, ...options },
    ports,
  );
  const valid = validateProduced(batch, { ...defaultBatchLimits, batchBytesMax: 2 ** 22 }, checksum);
  if (valid.compressed) verifyCompressed(valid.compressed, ports.codecs);
  return joinFrame(sealFrame(valid, { baseOffset, leaderEpoch: 1, appendTimeMs }, checksum));
}

async function fetched(frames, fetchOffset, nextOffset, bytesMax = 2 ** 20) {
  const options = { fetchOffset, nextOffset, bytesMax, firstBytesMax: bytesMax };
  return readKafkaRecords((await toKafkaRecords(frames.map(batchOfFrame), options, ports)).records);
}

const bytes = fc.option(
  fc
    .oneof(
      fc.uint8Array({ maxLength: 5 }),
      fc.integer({ min: 30, max: 20_000 }).map((length) => new Uint8Array(length).fill(length)),
    )
    .map((each) => Buffer.from(each)),
);
const records = fc.array(
  fc.record({
    key: bytes,
    value: bytes,
    headers: fc.array(fc.tuple(fc.string({ unit: 'grapheme', maxLength: 3 }), bytes), { maxLength: 4 }),
    timestampMs: fc.oneof(
      fc.constantFrom(-1, 0, appendTimeMs + 1),
      fc.integer({ min: -62_135_596_800_000, max: 253_402_300_799_999 }),
    ),
  }),
  { minLength: 1, maxLength: 6 },
);

test('the result has the records that fit, and says whether those are all', async () => {
  const record = { key: null, value: Buffer.alloc(100), headers: [], timestampMs: appendTimeMs };
  const frames = await Promise.all([0, 2].map((offset) => store(kafkaBatch([record, record]), offset)));
  const count = (bytes) => readKafkaRecords(bytes).records.length;
  for (const [bytesMax, ...expected] of [
    [0, 0, false],
    [200, 1, false],
    [400, 3, false],
    [1_000, 4, true],
  ]) {
    const result = await toKafkaRecords(frames.map(batchOfFrame), { fetchOffset: 0, bytesMax }, ports);
    assert.deepEqual([count(result.records), result.isComplete], expected);
  }
});

test('records come back as they were produced, from any offset and with any compression', async () => {
  const batches = fc.array(fc.tuple(records, fc.constantFrom(...Object.keys(compressions))), {
    minLength: 1,
    maxLength: 3,
  });
  await fc.assert(
    fc.property(batches, fc.constantFrom(0, 2 ** 40), fc.nat(), async (produced, start, skip) => {
      const frames = [];
      const expected = [];
      for (const [batch, compression] of produced) {
        frames.push(
          await store(kafkaBatch(batch, { compression: compressions[compression] }), start + expected.length),
        );
        for (const { timestampMs, ...record } of batch) {
          expected.push({
            ...record,
            offset: start + expected.length,
            timestampMs: timestampMs === -1 ? appendTimeMs : timestampMs,
          });
        }
      }
      const [from, nextOffset] = [skip % expected.length, start + expected.length];
      assert.deepEqual(await fetched(frames, start + from, nextOffset), { records: expected.slice(from), nextOffset });

      const native = frames.flatMap((frame) => decodeRecords(openBatch(batchOfFrame(frame), ports)));
      const plain = (value) => (value == null ? null : Buffer.from(value));
      assert.deepEqual(
        native.map(({ key, value, headers, timestampMs }) => [
          plain(key),
          plain(value),
          headers.map((each) => [each.key, plain(each.value)]),
          timestampMs,
        ]),
        expected.map(({ key, value, headers, timestampMs }) => [
          key,
          value,
          headers.map(([name, each]) => [name, each ?? Buffer.of()]),
          timestampMs,
        ]),
      );
    }),
    { numRuns: 300 },
  );
});

test('a batch with changed bytes and a valid checksum is stored as valid or refused', async () => {
  const changes = fc.array(fc.tuple(fc.nat(), fc.constantFrom(0, 1, 2, 0x7e, 0x80, 0xff)), {
    minLength: 1,
    maxLength: 3,
  });
  let refused = 0;
  await fc.assert(
    fc.property(records, fc.constantFrom(...Object.keys(compressions)), changes, async (batch, compression, edits) => {
      const changed = kafkaBatch(batch, { compression: compressions[compression] });
      for (const [position, byte] of edits) changed[21 + (position % Math.min(90, changed.length - 21))] = byte;
      const frame = await store(sealBatch(changed)).catch((error) => {
        assert.ok(error instanceof KafkaError || isDomainError(error), error);
        refused++;
      });
      if (frame) assert.equal((await fetched([frame], 0, batch.length)).records.length, batch.length);
    }),
    { numRuns: 1_000 },
  );
  assert.ok(refused > 300, `${refused} refused`);
});

test('invalid batches are refused with the cause', async () => {
  const one = () => kafkaBatch([{ value: 'v' }]);
  const bomb = (compression) => kafkaBatch([{ value: new Uint8Array(5 * 2 ** 20) }], { compression });
  const cases = [
    [one().fill(1, 16, 17), 'INVALID_RECORD', /message format 1/],
    [one().fill(0, 17, 21), 'CORRUPT_MESSAGE', /checksum/],
    [Buffer.concat([one(), one()]), 'INVALID_RECORD', /exactly one/],
    [sealBatch(one().fill(32, 22, 23)), 'INVALID_RECORD', /control/],
    [sealBatch(one().fill(5, 22, 23)), 'UNSUPPORTED_COMPRESSION_TYPE', /type 5/],
    [sealBatch(one().fill(0x7e, 61, 62)), 'INVALID_RECORD', /longer than its batch/],
    [kafkaBatch([{ value: 'v', timestampMs: 2 ** 50 }]), 'INVALID_TIMESTAMP', /years/],
    ...['gzip', 'snappy', 'xerial', 'lz4', 'zstd'].map((name) => [
      bomb(compressions[name]),
      'RECORD_TOO_LARGE',
      /limit/,
    ]),
  ];
  for (const [batch, code, message] of cases) await assert.rejects(store(batch), { code, message });
  await assert.rejects(store(one(), 0, { requiresKeys: true }), { code: 'INVALID_RECORD', message: /no key/ });
});

test('compacted records keep their offsets, and a consumer gets past offsets without records', async () => {
  const stamp = { leaderEpoch: 1, appendTimeMs };
  const whole = await store(kafkaBatch(['a', 'b', 'c', 'd'].map((value) => ({ value }))));
  const keep = ({ offset }) => offset === 1;
  const thinned = await thinnedFrame(openBatch(batchOfFrame(whole)), readTrailer(whole, whole.length), keep, {
    codec: undefined,
    checksum,
  });
  const far = 2 ** 34;
  const gap = gapFrame({ ...stamp, baseOffset: 4, endOffset: far }, checksum);
  const late = await store(kafkaBatch([{ value: 'e' }]), far);
  const end = markerBatch({ producerId: 1n, producerEpoch: 1, isAborted: false });
  const marker = joinFrame(sealFrame({ ...end, lastOffsetDelta: 0 }, { ...stamp, baseOffset: far + 1 }, checksum));
  const summary = ({ records: all, nextOffset }) => [
    ...all.map(({ offset, value }) => `${offset} ${value}`),
    nextOffset,
  ];

  assert.deepEqual(summary(await fetched([thinned, gap, late, marker], 0, far + 2)), ['1 b', `${far} e`, far + 2]);
  assert.deepEqual(summary(await fetched([thinned, gap], 2, far)), [far]);
  assert.deepEqual(summary(await fetched([thinned, gap, late], 0, far + 1, 1)), ['1 b', 2]);
  assert.deepEqual(summary(await fetched([thinned, gap], 0, undefined)), ['1 b', 2]);
  assert.deepEqual(summary(await fetched([], 7, 7)), [undefined]);
});

test('the records before a corrupt batch are returned, and the next fetch fails', async () => {
  const [good, bad] = [await store(kafkaBatch([{ value: 'good' }])), await store(kafkaBatch([{ value: 'evil' }]), 1)];
  bad[Buffer.from(bad).indexOf('evil')] = 0;
  assert.equal((await fetched([good, bad], 0, 2)).nextOffset, 1);
  await assert.rejects(fetched([bad], 1, 2), { code: 'CORRUPT_BATCH' });
});
