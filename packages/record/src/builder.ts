/**
 * Builds batches for producers. Each record is written in its wire form into one growing buffer, and no object is kept
 * per record. Space for the header is reserved before the records, so an uncompressed batch is sent from that same
 * buffer. A builder is reused after each `build`, and holds no memory while it is empty.
 *
 * Invariant: the batch's records are exactly the appended bytes, in order, and `validateProduced` accepts the batch
 * under the same limits.
 */
import { HeaderTag, RecordTag } from '@fleetmq/gen/fields';
import {
  assert,
  type BufferPool,
  type Checksum,
  DomainError,
  type Lease,
  transientBytes,
  varintSize,
  writeVarint,
} from '@fleetmq/shared';
import { type BuildOptions, type BuiltBatch, ClosedRecords, headerRoom } from './closed-records.ts';
import { frameBytesMax, recordTag } from './layout.ts';
import { timestampBytesMax, writeTimestamp } from './timestamp.ts';

export interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array;
}

export interface BatchBuilderOptions {
  /**
   * The maximum size of a batch's records before compression. It must be below 63 MiB. The default is 1 MiB, less 1 KiB
   * for the header.
   */
  readonly recordBytesMax?: number;
  /** The maximum number of records in a batch. Default 100,000. */
  readonly recordsMax?: number;
  /**
   * The minimum initial capacity of a batch's buffer. The initial capacity grows after a large batch and shrinks back
   * after small ones. Default 16 KiB.
   */
  readonly initialBytes?: number;
  /** The pool that provides memory for large batches. By default, each batch allocates its own. */
  readonly buffers?: Pick<BufferPool, 'take'>;
}

const noHeaders: readonly RecordHeader[] = [];
const encoder = new TextEncoder();
/** Consecutive records usually have the same timestamp, even if they go to the builders of different partitions. */
const lastTime = { ms: 0, length: 0, bytes: new Uint8Array(timestampBytesMax) };

export class BatchBuilder {
  readonly recordBytesMax: number;
  readonly recordsMax: number;
  readonly #buffers: Pick<BufferPool, 'take'> | undefined;
  #bytes: Uint8Array | undefined;
  #lease: Lease | undefined;
  readonly #initialBytes: number;
  /** The initial capacity for the next batch's records, in bytes. */
  #capacity: number;
  /** The byte length of the records, which start after `headerRoom`. */
  #length = 0;
  #count = 0;
  #firstTimestampMs = 0;
  #maxTimestampMs = 0;

  constructor(options: BatchBuilderOptions = {}) {
    this.recordBytesMax = options.recordBytesMax ?? 1024 * 1024 - 1024;
    this.recordsMax = options.recordsMax ?? 100_000;
    assert(
      this.recordBytesMax > 0 && this.recordBytesMax < frameBytesMax - 2 ** 20,
      `${this.recordBytesMax} bytes max`,
    );
    this.#buffers = options.buffers;
    this.#initialBytes = Math.min(options.initialBytes ?? 16 * 1024, this.recordBytesMax);
    this.#capacity = this.#initialBytes;
  }

  get recordCount(): number {
    return this.#count;
  }

  /** The size of the records so far, before compression. It excludes the header, which is about 60 bytes. */
  get byteLength(): number {
    return this.#length;
  }

  /** Whether a record with these sizes still fits. The estimate is conservative by a few bytes. */
  hasRoomFor(keyBytes: number, valueBytes: number, headerBytes = 0): boolean {
    const overhead = 40;
    return (
      this.#count < this.recordsMax &&
      this.#length + keyBytes + valueBytes + headerBytes + overhead <= this.recordBytesMax
    );
  }

  /**
   * Appends a record and returns `byteLength`. An undefined value is a tombstone. If the timestamp is omitted, readers
   * see the append time. Throws RECORD_TOO_LARGE, leaving the builder unchanged, if the record does not fit.
   */
  append(
    key: Uint8Array | undefined,
    value: Uint8Array | undefined,
    headers: readonly RecordHeader[] = noHeaders,
    timestampMs?: number,
  ): number {
    const timeBytes = timestampMs === undefined ? 0 : encodeTime(timestampMs);
    let bodyBytes = fieldSize(key) + fieldSize(value) + (timestampMs === undefined ? 0 : 2 + timeBytes);
    for (const header of headers) bodyBytes += nestedSize(headerSize(header));
    const target = this.#reserve(nestedSize(bodyBytes));

    const start = headerRoom + this.#length;
    target[start] = recordTag;
    let at = writeVarint(target, start + 1, bodyBytes);
    if (key !== undefined) at = writeBytesField(target, at, RecordTag.key, key);
    if (value !== undefined) at = writeBytesField(target, at, RecordTag.value, value);
    for (const header of headers) at = writeHeader(target, at, header);
    if (timestampMs !== undefined) at = writeTime(target, at, timestampMs);
    this.#length = at - headerRoom;
    this.#note(timestampMs);
    return this.#length;
  }

  /**
   * Builds a batch from everything appended since the last `build` or `close`, and empties the builder. If the codec
   * throws (UNSUPPORTED_CODEC), the builder keeps the records.
   */
  build(options: BuildOptions, checksum: Checksum): BuiltBatch {
    const built = this.#closed().build(options, checksum);
    this.#forget();
    return built;
  }

  /** Returns everything appended since the last `build` or `close`, to be built later, and empties the builder. */
  close(): ClosedRecords {
    const closed = this.#closed();
    this.#forget();
    return closed;
  }

  /** Discards the appended records. */
  clear(): void {
    this.#lease?.release();
    this.#forget();
  }

  #closed(): ClosedRecords {
    assert(this.#bytes !== undefined && this.#count > 0, 'an empty batch cannot be built');
    return new ClosedRecords(this.#bytes, this.#lease, {
      byteLength: this.#length,
      recordCount: this.#count,
      firstTimestampMs: this.#firstTimestampMs,
      maxTimestampMs: this.#maxTimestampMs,
    });
  }

  #forget(): void {
    // The capacity decays because a producer has one builder per partition. If each kept the capacity of its largest
    // batch, a few records could occupy hundreds of MiB.
    this.#capacity = Math.max(this.#length, this.#capacity >> 1, this.#initialBytes);
    this.#lease = undefined;
    this.#bytes = undefined;
    this.#length = 0;
    this.#count = 0;
    this.#firstTimestampMs = 0;
    this.#maxTimestampMs = 0;
  }

  #note(timestampMs: number | undefined): void {
    if (timestampMs !== undefined) {
      if (this.#firstTimestampMs === 0) this.#firstTimestampMs = timestampMs;
      if (timestampMs > this.#maxTimestampMs) this.#maxTimestampMs = timestampMs;
    }
    this.#count++;
  }

  /** Returns the buffer, after making sure that it has capacity for `more` additional bytes. */
  #reserve(more: number): Uint8Array {
    const needed = this.#length + more;
    if (this.#count === this.recordsMax || needed > this.recordBytesMax) {
      throw new DomainError(
        'RECORD_TOO_LARGE',
        `a record of ${more} bytes does not fit the batch, which holds ${this.#length} of ${this.recordBytesMax} bytes and ${this.#count} of ${this.recordsMax} records`,
      );
    }
    const bytes = this.#bytes;
    if (bytes !== undefined && headerRoom + needed <= bytes.length) return bytes;
    const wanted =
      bytes === undefined ? this.#capacity : Math.min((bytes.length - headerRoom) * 2, this.recordBytesMax);
    return this.#grow(headerRoom + Math.max(needed, wanted));
  }

  #grow(length: number): Uint8Array {
    const lease = this.#buffers?.take(length);
    const grown = lease?.bytes ?? transientBytes(length);
    if (this.#length > 0) grown.set((this.#bytes as Uint8Array).subarray(0, headerRoom + this.#length));
    this.#lease?.release();
    this.#lease = lease;
    this.#bytes = grown;
    return grown;
  }
}

/** Encodes the timestamp into `lastTime`, and returns its length. */
function encodeTime(timestampMs: number): number {
  if (timestampMs === lastTime.ms) return lastTime.length;
  // An invalid timestamp may throw after it has overwritten some bytes.
  lastTime.ms = Number.NaN;
  lastTime.length = writeTimestamp(lastTime.bytes, 0, timestampMs);
  lastTime.ms = timestampMs;
  return lastTime.length;
}

/** A timestamp is so short that copying it in a loop is faster than `set`. */
function writeTime(target: Uint8Array, position: number, timestampMs: number): number {
  const length = encodeTime(timestampMs);
  let at = position;
  target[at++] = RecordTag.timestamp;
  target[at++] = length;
  for (let i = 0; i < length; i++) target[at++] = lastTime.bytes[i] as number;
  return at;
}

/** Returns the encoded size of a length-delimited field with a one-byte tag. */
function nestedSize(length: number): number {
  return 1 + varintSize(length) + length;
}

function fieldSize(bytes: Uint8Array | undefined): number {
  return bytes === undefined ? 0 : nestedSize(bytes.length);
}

function headerSize(header: RecordHeader): number {
  return sizeUnlessEmpty(utf8Length(header.key)) + sizeUnlessEmpty(header.value.length);
}

/**
 * A header's name and value are not `optional`, so protobuf omits them when they are empty, and so must this builder. A
 * server that decodes and re-encodes a batch, as it does for browsers, must get identical bytes, or the checksum would
 * no longer match.
 */
function sizeUnlessEmpty(length: number): number {
  return length === 0 ? 0 : nestedSize(length);
}

/** Returns the UTF-8 length of `text`. As in TextEncoder, a lone surrogate becomes U+FFFD, which takes 3 bytes. */
function utf8Length(text: string): number {
  let bytes = text.length;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) continue;
    if (unit < 0x800) bytes += 1;
    else if (unit >= 0xd800 && unit < 0xdc00 && (text.charCodeAt(i + 1) & 0xfc00) === 0xdc00) {
      bytes += 2;
      i++;
    } else bytes += 2;
  }
  return bytes;
}

function writeBytesField(target: Uint8Array, position: number, tag: number, bytes: Uint8Array): number {
  target[position] = tag;
  const at = writeVarint(target, position + 1, bytes.length);
  target.set(bytes, at);
  return at + bytes.length;
}

/** Copies ASCII names directly. Nearly all are ASCII, and the encoder would cost more than the rest of the record. */
function writeHeaderKey(target: Uint8Array, position: number, key: string): number {
  if (utf8Length(key) !== key.length) return writeBytesField(target, position, HeaderTag.key, encoder.encode(key));
  target[position] = HeaderTag.key;
  let at = writeVarint(target, position + 1, key.length);
  for (let i = 0; i < key.length; i++) target[at++] = key.charCodeAt(i);
  return at;
}

function writeHeader(target: Uint8Array, position: number, header: RecordHeader): number {
  target[position] = RecordTag.headers;
  let at = writeVarint(target, position + 1, headerSize(header));
  if (header.key !== '') at = writeHeaderKey(target, at, header.key);
  return header.value.length === 0 ? at : writeBytesField(target, at, HeaderTag.value, header.value);
}
