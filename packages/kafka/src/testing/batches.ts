/** Writes and reads Kafka's record batches in the plainest way, without any of the transcoder's code. */
import { crc32c } from '@node-rs/crc32';

export interface TestRecord {
  readonly key?: Uint8Array | string | null;
  readonly value: Uint8Array | string | null;
  readonly headers?: readonly (readonly [name: string, value: Uint8Array | null])[];
  readonly timestampMs?: number;
  /** Defaults to the record's index. Compaction leaves larger ones. */
  readonly offsetDelta?: number;
}

export interface ReadRecord {
  readonly offset: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: [string, Buffer | null][];
  readonly timestampMs: number;
}

export interface TestBatchOptions {
  readonly baseOffset?: number;
  readonly lastOffsetDelta?: number;
  /** Further attribute bits. */
  readonly attributes?: number;
  readonly producerId?: bigint;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly isTransactional?: boolean;
  readonly compression?: { readonly type: number; readonly compress: (records: Buffer) => Uint8Array };
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, (BigInt(value) << 1n) ^ (BigInt(value) >> 63n));
  for (; rest >= 128n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.from([...bytes, Number(rest)]);
}

function sized(value: Uint8Array | string | null): Buffer {
  if (value === null) return varint(-1);
  const bytes = typeof value === 'string' ? Buffer.from(value) : value;
  return Buffer.concat([varint(bytes.length), bytes]);
}

export function kafkaBatch(records: readonly TestRecord[], options: TestBatchOptions = {}): Buffer {
  const times = records.map(({ timestampMs = -1 }) => timestampMs);
  const [baseTime = -1] = times;
  const plain = Buffer.concat(
    records.map(({ key = null, value, headers = [], offsetDelta }, index) => {
      const deltas = [Buffer.of(0), varint((times[index] as number) - baseTime), varint(offsetDelta ?? index)];
      return sized(
        Buffer.concat([...deltas, sized(key), sized(value), varint(headers.length), ...headers.flat().map(sized)]),
      );
    }),
  );
  const batch = Buffer.concat([Buffer.alloc(61), options.compression?.compress(plain) ?? plain]);
  batch.writeBigInt64BE(BigInt(options.baseOffset ?? 0), 0);
  batch.writeInt32BE(-1, 12);
  batch.writeInt8(2, 16);
  batch.writeInt16BE(
    (options.compression?.type ?? 0) | (options.isTransactional ? 16 : 0) | (options.attributes ?? 0),
    21,
  );
  batch.writeInt32BE(options.lastOffsetDelta ?? records.at(-1)?.offsetDelta ?? records.length - 1, 23);
  batch.writeBigInt64BE(BigInt(baseTime), 27);
  batch.writeBigInt64BE(BigInt(times.reduce((a, b) => Math.max(a, b), -1)), 35);
  batch.writeBigInt64BE(options.producerId ?? -1n, 43);
  batch.writeInt16BE(options.producerEpoch ?? -1, 51);
  batch.writeInt32BE(options.baseSequence ?? -1, 53);
  batch.writeInt32BE(records.length, 57);
  return sealBatch(batch);
}

/** Sets the batch's length and checksum. */
export function sealBatch(batch: Buffer): Buffer {
  batch.writeInt32BE(batch.length - 12, 8);
  batch.writeUInt32BE(crc32c(batch.subarray(21)), 17);
  return batch;
}

/** Reads uncompressed batches as a consumer does. `nextOffset` is undefined if there are none. Throws if one is invalid. */
export function readKafkaRecords(bytes: Uint8Array | null): { records: ReadRecord[]; nextOffset: number | undefined } {
  const buffer = Buffer.from(bytes ?? []);
  const records: ReadRecord[] = [];
  let nextOffset: number | undefined;
  let at = 0;
  const readVarint = (): number => {
    let value = 0n;
    for (let shift = 0n, more = true; more; shift += 7n) {
      const byte = buffer.readUInt8(at++);
      value |= BigInt(byte & 127) << shift;
      more = byte >= 128;
    }
    return Number((value >> 1n) ^ -(value & 1n));
  };
  const readSized = (): Buffer | null => {
    const length = readVarint();
    if (length < 0) return null;
    at += length;
    return buffer.subarray(at - length, at);
  };
  while (at < buffer.length) {
    const batch = buffer.subarray(at, at + 12 + buffer.readInt32BE(at + 8));
    const end = at + batch.length;
    if (batch.readUInt32BE(17) !== crc32c(batch.subarray(21))) throw new Error('wrong checksum');
    const baseOffset = Number(batch.readBigInt64BE(0));
    at += 61;
    for (let left = batch.readInt32BE(57); left > 0; left--) {
      const recordEnd = readVarint() + at++;
      const timestampMs = Number(batch.readBigInt64BE(27)) + readVarint();
      const record = { timestampMs, offset: baseOffset + readVarint(), key: readSized(), value: readSized() };
      const headers = Array.from({ length: readVarint() }, (): [string, Buffer | null] => [
        String(readSized()),
        readSized(),
      ]);
      if (at !== recordEnd) throw new Error('wrong record length');
      if ((batch.readInt16BE(21) & 32) === 0) records.push({ ...record, headers });
    }
    if (at !== end) throw new Error('wrong batch length');
    nextOffset = baseOffset + batch.readInt32BE(23) + 1;
  }
  return { records, nextOffset };
}
