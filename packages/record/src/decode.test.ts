import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary, toBinary } from '@bufbuild/protobuf';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import { BufferPool, type Lease, tableChecksum, WireWriter } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { nodeCodecs } from './codecs/node.ts';
import {
  BatchBuilder,
  batchOfFrame,
  type Codec,
  type Codecs,
  codecsOf,
  decodeRecords,
  defaultBatchLimits,
  inflateFrame,
  inflateFrames,
  joinFrame,
  type OpenBatch,
  openBatch,
  openBatchInBackground,
  sealFrame,
  splitFrames,
  validateProduced,
  viewRecords,
} from './index.ts';

const bytesOrNone = fc.option(fc.uint8Array({ maxLength: 200 }), { nil: undefined });
const recordInput = fc.record({
  key: bytesOrNone,
  value: bytesOrNone,
  headers: fc.array(
    fc.record({
      key: fc.oneof(fc.string({ unit: 'grapheme', maxLength: 8 }), fc.constant('\ufeffkey')),
      value: fc.uint8Array({ maxLength: 9 }),
    }),
    {
      maxLength: 3,
    },
  ),
  timestampMs: fc.option(fc.integer({ min: -62_135_596_800_000, max: 253_402_300_799_000 }), { nil: undefined }),
});
const codecChoice = fc.constantFrom(0, 1, 2, 3);
/** The Node codecs, set to use another thread for input of any size. */
const backgroundCodecs = codecsOf(...[...nodeCodecs.values()].map((codec) => withBackgroundFrom(codec, 0)));

function withBackgroundFrom(codec: Codec, from: number): Codec {
  const background = { ...codec.background!, compressFrom: from, decompressFrom: from };
  return { ...codec, background };
}

function stored(batch: Uint8Array, baseOffset: number, appendTimeMs = 99): Uint8Array {
  const validated = validateProduced(batch, defaultBatchLimits, tableChecksum);
  return joinFrame(sealFrame(validated, { baseOffset, leaderEpoch: 1, appendTimeMs }, tableChecksum));
}

/** Returns the batch without the fields that depend on its location in memory. */
function contentOf({ buffer: _, byteOffset: __, ...content }: OpenBatch): Omit<OpenBatch, 'buffer' | 'byteOffset'> {
  return content;
}

test('records round-trip through a builder and a stored batch with every codec, and a builder is reusable', async () => {
  const builder = new BatchBuilder({ initialBytes: 16 });
  await fc.assert(
    fc.property(
      fc.array(recordInput, { minLength: 1, maxLength: 20 }),
      codecChoice,
      fc.constantFrom(nodeCodecs, backgroundCodecs),
      fc.nat(1e9),
      async (inputs, id, codecs: Codecs, base) => {
        const codec = codecs.get(id);
        for (const input of inputs) {
          const before = builder.byteLength;
          const after = builder.append(input.key, input.value, input.headers, input.timestampMs);
          assert.ok(after > before && after === builder.byteLength);
        }
        const options = codec === undefined ? {} : { codec };
        const closed = builder.close();
        const plainBytes = closed.byteLength;
        assert.equal(builder.recordCount, 0);
        const { bytes: batch } = closed.isWorthBackground(options)
          ? await closed.buildInBackground(options, tableChecksum)
          : closed.build(options, tableChecksum);
        const frame = stored(batch, base);
        const reading = { codecs, checksum: tableChecksum };
        const { compressionType, compressedRecords } = fromBinary(RecordBatchSchema, batch);
        assert.ok(compressionType === 0 || compressedRecords.length < plainBytes, 'compressed where that is shorter');
        const anew = toBinary(RecordBatchSchema, fromBinary(RecordBatchSchema, batch));
        assert.equal(openBatch(anew, reading).recordCount, inputs.length, 'encoded by others it is the same');
        const there = openBatchInBackground(batchOfFrame(frame, tableChecksum), reading);
        assert.equal(there instanceof Promise, compressionType !== 0 && codecs === backgroundCodecs);
        const opened = await there;
        assert.deepEqual(contentOf(opened), contentOf(openBatch(batchOfFrame(frame, tableChecksum), reading)));
        const expected = inputs.map((input, i) => ({
          ...input,
          offset: base + i,
          timestampMs: input.timestampMs ?? 99,
        }));
        assert.deepEqual(plain(decodeRecords(opened)), plain(expected));
        assert.equal(opened.endOffset, base + inputs.length);

        const inflated = inflateFrame(frame, reading);
        const twin = openBatch(batchOfFrame(inflated, tableChecksum), { checksum: tableChecksum });
        assert.deepEqual(plain(decodeRecords(twin)), plain(expected));
        assert.equal(twin.header.compressionType, 0);
        const message = fromBinary(RecordBatchSchema, Uint8Array.from(batchOfFrame(inflated, tableChecksum)));
        assert.equal(message.records.length, inputs.length);
      },
    ),
    { numRuns: 150 },
  );
});

test('after a large batch, a builder allocates large buffers for only a few more batches', () => {
  const builder = new BatchBuilder();
  const memoryOf = (bytes: number): number => {
    builder.append(undefined, new Uint8Array(bytes));
    return builder.build({}, tableChecksum).bytes.buffer.byteLength;
  };
  const first = memoryOf(1);
  assert.ok(memoryOf(700_000) > 700_000);
  assert.ok(memoryOf(1) > 300_000, 'the next one may be long, too');
  for (let i = 0; i < 5; i++) memoryOf(1);
  assert.equal(memoryOf(1), first);
});

function plain(records: readonly object[]): unknown {
  return JSON.parse(
    JSON.stringify(records, (_, value) =>
      value instanceof Uint8Array ? { hex: Buffer.from(value).toString('hex') } : value,
    ),
    (_, value) => value,
  );
}

test('a reader gets batches as stored if it supports their codec, and decompressed otherwise', () => {
  const builder = new BatchBuilder();
  const build = (id: number, value: string): Uint8Array => {
    builder.append(undefined, new TextEncoder().encode(value));
    const codec = nodeCodecs.get(id);
    return builder.build(codec === undefined ? {} : { codec }, tableChecksum).bytes;
  };
  const frames = [stored(build(0, 'none'), 0), stored(build(1, 'lz4'), 1), stored(build(2, 'zstd'), 2)];
  const stretch = Uint8Array.from(frames.flatMap((frame) => [...frame]));
  const options = { codecs: nodeCodecs, checksum: tableChecksum };
  assert.equal(inflateFrames(stretch, { ...options, accepted: new Set([1, 2]) }).bytes, stretch);
  const answer = inflateFrames(stretch, { ...options, accepted: new Set([1]) });
  const parts = splitFrames(answer.bytes, tableChecksum);
  assert.equal(answer.frames, 3);
  assert.deepEqual(parts.slice(0, 2), frames.slice(0, 2));
  assert.equal(openBatch(batchOfFrame(parts[2]!, tableChecksum)).header.compressionType, 0);
  const first = inflateFrames(stretch, { ...options, accepted: new Set(), answerBytesMax: 1 });
  assert.equal(first.frames, 1);
  assert.deepEqual(first.bytes, frames[0]);
});

test('a wrong record count is refused before any record is returned', () => {
  const codec = nodeCodecs.get(1)!;
  const entries = new WireWriter().bytesField(7, new Uint8Array(0)).bytesField(7, new Uint8Array(0)).finish();
  const carried = (content: Uint8Array, count: number): Uint8Array =>
    new WireWriter().varintField(2, 1).varintField(10, count).bytesField(9, codec.compress(content)).finish().slice();
  const options = { codecs: nodeCodecs };
  assert.equal(openBatch(carried(entries, 2), options).recordCount, 2);
  assert.throws(() => openBatch(carried(entries, 3), options), { code: 'CORRUPT_BATCH' });
  const lying = stored(carried(entries, 3), 0);
  assert.throws(() => inflateFrame(lying, { codecs: nodeCodecs, checksum: tableChecksum }), { code: 'CORRUPT_BATCH' });
  // A batch field, in this case the control bit, cannot be smuggled in among the records.
  const smuggled = new WireWriter().raw(entries).varintField(14, 2).finish();
  assert.throws(() => openBatch(carried(smuggled, 2), options), {
    code: 'CORRUPT_BATCH',
    message: /may hold only records/,
  });
  assert.throws(() => openBatch(carried(entries, 2)), { code: 'UNSUPPORTED_CODEC' });
  const plainLie = new WireWriter().raw(entries).varintField(10, 1).finish().slice();
  assert.throws(() => openBatch(plainLie), { code: 'CORRUPT_BATCH' });
});

test('in a compacted batch, offsets come from the deltas, which must increase and stay within the batch', () => {
  const entry = (delta: number): Uint8Array => new WireWriter().varint(56).varint(delta).finish().slice();
  const batch = (deltas: readonly number[]): Uint8Array => {
    const writer = new WireWriter();
    for (const delta of deltas) writer.bytesField(7, entry(delta));
    const sealed = sealFrame(
      { bytes: writer.finish().slice(), recordCount: deltas.length, lastOffsetDelta: 9 },
      { baseOffset: 100, leaderEpoch: 1, appendTimeMs: 1 },
      tableChecksum,
    );
    return batchOfFrame(joinFrame(sealed), tableChecksum);
  };
  const offsets = [...viewRecords(openBatch(batch([0, 4, 9])))].map((view) => view.offset);
  assert.deepEqual(offsets, [100, 104, 109]);
  for (const deltas of [
    [3, 3],
    [5, 2],
    [1, 10],
  ]) {
    assert.throws(() => decodeRecords(openBatch(batch(deltas))), { code: 'CORRUPT_BATCH' }, `${deltas}`);
  }
});

test('a builder is bounded, and a refused record changes nothing', () => {
  const builder = new BatchBuilder({ recordBytesMax: 100, recordsMax: 3 });
  builder.append(undefined, new Uint8Array(40));
  const before = builder.byteLength;
  assert.throws(() => builder.append(undefined, new Uint8Array(60)), { code: 'RECORD_TOO_LARGE' });
  assert.equal(builder.byteLength, before);
  assert.equal(builder.hasRoomFor(0, 60), false);
  builder.append(undefined, undefined);
  builder.append(undefined, undefined);
  assert.throws(() => builder.append(undefined, undefined), { code: 'RECORD_TOO_LARGE' });
  assert.equal(openBatch(builder.build({}, tableChecksum).bytes).recordCount, 3);
});

test('batches use pooled buffers, stay intact until they are released, and can have a header of any size', () => {
  const buffers = new BufferPool();
  const builder = new BatchBuilder({ buffers, initialBytes: 16 });
  const kept: { readonly batch: Uint8Array; readonly value: Uint8Array; readonly lease: Lease | undefined }[] = [];
  for (let round = 0; round < 6; round++) {
    const value = new Uint8Array(20_000).fill(round);
    for (let i = 0; i < 5; i++) builder.append(undefined, value);
    const idempotencyKey = round % 2 === 0 ? '' : 'k'.repeat(200);
    const { bytes, lease } = builder.build({ idempotencyKey }, tableChecksum);
    assert.equal(lease === undefined, idempotencyKey !== '', 'a long header costs a copy into memory of its own');
    kept.push({ batch: bytes, value, lease });
  }
  for (const { batch, value } of kept) {
    const records = decodeRecords(openBatch(batch, { checksum: tableChecksum }));
    assert.deepEqual(
      [...records].map((record) => record.value),
      Array(5).fill(value),
    );
  }
  const idleBytes = buffers.idleBytes;
  for (const { lease } of kept) lease?.release();
  assert.ok(buffers.idleBytes > idleBytes);
});
