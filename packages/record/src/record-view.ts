/**
 * Iterates over the records of an open batch. A RecordView holds the position of its record and decodes a field on
 * access. Keys and values are views of the batch's memory, or of the decompressed memory, so copy any that must outlive
 * it.
 *
 * Invariant: offsets increase from `base_offset` to `base_offset + last_offset_delta`. Anything else is CORRUPT_BATCH.
 */
import { HeaderTag } from '@fleetmq/gen/fields';
import { type Offset, WireReader, WireWriter, wireBytes, wireVarint } from '@fleetmq/shared';
import type { RecordHeader } from './builder.ts';
import type { OpenBatch } from './decode.ts';
import { asCorruptBatch, decodeText } from './header.ts';
import { recordField, recordTag } from './layout.ts';
import { corruptBatch } from './limits.ts';
import { readTimestampMs, timestampBytesMax, writeTimestamp } from './timestamp.ts';

/** A record with all its fields decoded. The fields may share memory with the batch. */
export interface DecodedRecord {
  readonly offset: Offset;
  readonly key: Uint8Array | undefined;
  /** Undefined for a tombstone. */
  readonly value: Uint8Array | undefined;
  readonly headers: readonly RecordHeader[];
  readonly timestampMs: number;
}

/**
 * Iterates over records without allocating an object for each. Its fields are valid from a call to `next` that returns
 * true until the following call.
 */
export class RecordCursor {
  readonly #batch: OpenBatch;
  readonly #hasGaps: boolean;
  readonly #reader: WireReader;
  /** The Record message is in the batch's `bytes[start, end)`. */
  start = 0;
  end: number;
  offset: number;

  constructor(batch: OpenBatch) {
    this.#batch = batch;
    this.#hasGaps = batch.endOffset - batch.baseOffset !== batch.recordCount;
    this.#reader = new WireReader(batch.bytes, batch.start, batch.end);
    this.end = batch.start;
    this.offset = batch.baseOffset - 1;
  }

  /** Returns false at the end. Throws CORRUPT_BATCH if a record is malformed or its offset is out of range. */
  next(): boolean {
    const reader = this.#reader;
    const batch = this.#batch;
    reader.position = this.end;
    try {
      while (reader.position < batch.end) {
        const tag = reader.varint();
        if (tag !== recordTag) {
          reader.skip(tag & 7);
          continue;
        }
        const length = reader.varint();
        this.start = reader.position;
        this.end = this.start + length;
        if (this.end > batch.end) throw corruptBatch('the last record is longer than the batch');
        this.offset = this.#hasGaps ? offsetByDelta(batch, this) : this.offset + 1;
        return true;
      }
    } catch (error) {
      throw asCorruptBatch(error);
    }
    return false;
  }
}

/**
 * In a batch with gaps, a record may carry its own offset, which must be after the previous one and within the batch's
 * range.
 */
function offsetByDelta(batch: OpenBatch, { start, end, offset: previous }: RecordCursor): number {
  let offset = previous + 1;
  eachField(batch.bytes, start, end, (field, reader, wireType) => {
    if (field !== recordField.offsetDelta || wireType !== wireVarint) return false;
    offset = batch.baseOffset + reader.varint();
    return true;
  });
  if (offset <= previous || offset >= batch.endOffset) {
    throw corruptBatch(`record offset ${offset} must be above ${previous} and below ${batch.endOffset}`);
  }
  return offset;
}

/** Iterates over the records in order. Each view stays valid for as long as the batch's memory does. */
export function* viewRecords(batch: OpenBatch): Generator<RecordView, void, undefined> {
  const cursor = new RecordCursor(batch);
  while (cursor.next()) yield new RecordView(batch, cursor);
}

export function decodeRecords(batch: OpenBatch): DecodedRecord[] {
  const records: DecodedRecord[] = [];
  for (const { offset, key, value, headers, timestampMs } of viewRecords(batch)) {
    records.push({ offset, key, value, headers, timestampMs });
  }
  return records;
}

export class RecordView {
  readonly #batch: OpenBatch;
  readonly #start: number;
  readonly #end: number;
  readonly #offset: number;

  /** Creates a view of the current record of a cursor over the same batch. */
  constructor(
    batch: OpenBatch,
    { start, end, offset }: { readonly start: number; readonly end: number; readonly offset: number },
  ) {
    this.#batch = batch;
    this.#start = start;
    this.#end = end;
    this.#offset = offset;
  }

  /** The Record message, without tag and length. */
  get bytes(): Uint8Array {
    return this.#batch.bytes.subarray(this.#start, this.#end);
  }

  /** The Record message for a reader that does not get the batch, with the timestamp that applies. */
  get standaloneBytes(): Uint8Array {
    if (this.hasTimestamp) return this.bytes;
    const { bytes } = this;
    const writer = new WireWriter(bytes.length + 2 + timestampBytesMax);
    // Protobuf would merge an overridden timestamp with the new one.
    for (const reader = new WireReader(bytes); !reader.done;) {
      const start = reader.position;
      const field = reader.next();
      reader.skip(reader.wireType);
      if (field !== recordField.timestamp) writer.raw(bytes.subarray(start, reader.position));
    }
    const time = new Uint8Array(timestampBytesMax);
    writer.bytesField(recordField.timestamp, time.subarray(0, writeTimestamp(time, 0, this.timestampMs)));
    return writer.finish();
  }

  get offset(): Offset {
    return this.#offset as Offset;
  }

  get key(): Uint8Array | undefined {
    return recordBytesField(this.#batch, this.#start, this.#end, recordField.key);
  }

  /** Undefined for a tombstone. */
  get value(): Uint8Array | undefined {
    return recordBytesField(this.#batch, this.#start, this.#end, recordField.value);
  }

  get headers(): readonly RecordHeader[] {
    const headers: RecordHeader[] = [];
    eachField(this.#batch.bytes, this.#start, this.#end, (field, reader) => {
      if (field !== recordField.headers) return false;
      headers.push(readHeader(reader.view()));
      return true;
    });
    return headers;
  }

  /** Whether the record has a timestamp of its own that its batch does not override. */
  get hasTimestamp(): boolean {
    if (this.#batch.header.usesAppendTime) return false;
    return recordBytesField(this.#batch, this.#start, this.#end, recordField.timestamp) !== undefined;
  }

  /** The record's own timestamp if `hasTimestamp`, or else the batch's append time. It is 0 if both are missing. */
  get timestampMs(): number {
    if (this.#batch.header.usesAppendTime) return this.#batch.header.appendTimeMs;
    let timestampMs: number | undefined;
    eachField(this.#batch.bytes, this.#start, this.#end, (field, reader) => {
      if (field !== recordField.timestamp) return false;
      const length = reader.varint();
      timestampMs = readTimestampMs(reader, reader.position + length);
      return true;
    });
    return timestampMs ?? this.#batch.header.appendTimeMs;
  }
}

/**
 * Returns a view of the last value of a length-delimited field (`recordField`) in the Record message at the batch's
 * `bytes[start, end)`, or undefined if the field is absent. Throws CORRUPT_BATCH.
 *
 * This runs for the key and value of every record, so it allocates only the view, and calls the constructor directly.
 * `subarray` takes 1.5 times as long, or 3 times as long on a Node Buffer.
 */
export function recordBytesField(batch: OpenBatch, start: number, end: number, field: number): Uint8Array | undefined {
  const { bytes } = batch;
  const wanted = field * 8 + wireBytes;
  let from = -1;
  let to = -1;
  let at = start;
  while (at < end) {
    const tag = bytes[at] as number;
    if ((tag & 0x87) !== wireBytes) {
      at = behindField(bytes, at, end);
      continue;
    }
    let byte = bytes[at + 1] as number;
    let length = byte & 0x7f;
    at += 2;
    for (let shift = 7; byte >= 0x80; shift += 7) {
      if (shift > 21) throw corruptBatch(`a field of a record is longer than its batch`);
      byte = bytes[at++] as number;
      length |= (byte & 0x7f) << shift;
    }
    if (tag === wanted) from = at;
    at += length;
    if (tag === wanted) to = at;
  }
  if (at > end) throw corruptBatch('a record ends inside a field');
  return from < 0 ? undefined : new Uint8Array(batch.buffer, batch.byteOffset + from, to - from);
}

function behindField(bytes: Uint8Array, position: number, end: number): number {
  const reader = new WireReader(bytes, position, end);
  try {
    reader.skip(reader.varint() & 7);
  } catch (error) {
    throw asCorruptBatch(error);
  }
  return reader.position;
}

/** Calls `visit` for each field. If `visit` returns false, it has not consumed the field, which is then skipped. */
function eachField(
  bytes: Uint8Array,
  start: number,
  end: number,
  visit: (field: number, reader: WireReader, wireType: number) => boolean,
): void {
  const reader = new WireReader(bytes, start, end);
  try {
    while (!reader.done) {
      const tag = reader.varint();
      const wireType = tag & 7;
      if (!visit(Math.floor(tag / 8), reader, wireType)) reader.skip(wireType);
    }
  } catch (error) {
    throw asCorruptBatch(error);
  }
}

function readHeader(bytes: Uint8Array): RecordHeader {
  const reader = new WireReader(bytes);
  let key = '';
  let value: Uint8Array = new Uint8Array(0);
  while (!reader.done) {
    const tag = reader.varint();
    if (tag === HeaderTag.key) key = decodeText(reader.view());
    else if (tag === HeaderTag.value) value = reader.view();
    else reader.skip(tag & 7);
  }
  return { key, value };
}
