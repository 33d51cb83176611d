/** Reads the records of a Kafka batch in place, and writes each in FleetMQ's format. Keys and values are never decoded. */
import { HeaderTag, RecordTag } from '@fleetmq/gen/fields';
import type { DigestBuilder } from '@fleetmq/record';
import { recordTag, timestampBytesMax, writeTimestamp } from '@fleetmq/record';
import { DomainError, varintSize, writeVarint } from '@fleetmq/shared';
import { copyRange } from './batch-layout.ts';
import { KafkaError } from './errors.ts';

const utf8 = new TextDecoder('utf-8', { fatal: true });

/** The `timestamp` field of a record. Consecutive records usually have the same one. */
export class EncodedTime {
  readonly bytes = new Uint8Array(2 + timestampBytesMax);
  length = 0;
  #timestampMs: number | undefined;

  /** Without a timestamp, the field is left out. */
  set(timestampMs: number | undefined): void {
    if (timestampMs === this.#timestampMs) return;
    this.#timestampMs = timestampMs;
    this.length = timestampMs === undefined ? 0 : writeTimestamp(this.bytes, 2, timestampMs);
    this.bytes[0] = RecordTag.timestamp;
    this.bytes[1] = this.length - 2;
  }
}

/** Locates the fields of one record after another. A length of -1 means null. */
export class RecordReader {
  timestampDelta = 0;
  offsetDelta = 0;
  keyStart = 0;
  keyLength = 0;
  valueStart = 0;
  valueLength = 0;
  headerCount = 0;
  /** The size of the headers in FleetMQ's format. */
  convertedHeaderBytes = 0;
  readonly #bytes: Uint8Array;
  #position = 0;
  #headersStart = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isLast(): boolean {
    return this.#position === this.#bytes.length;
  }

  /** The bytes after the current record. */
  get rest(): Uint8Array {
    return this.#bytes.subarray(this.#position);
  }

  /** How many bytes the next record lacks, if the input is only a part of its batch. */
  get missingBytes(): number {
    const start = this.#position;
    const left = this.#bytes.length - start;
    // No record is shorter than the longest varint of its length.
    if (left < 5) return 5 - left;
    const end = this.#varint() + this.#position;
    this.#position = start;
    return Math.max(0, end - this.#bytes.length);
  }

  /** The length of the current record's key, value and headers in FleetMQ's format. */
  get convertedBytes(): number {
    return fieldSize(this.keyLength) + fieldSize(this.valueLength) + this.convertedHeaderBytes;
  }

  next(index: number): void {
    const end = this.#varint() + this.#position;
    if (end > this.#bytes.length) throw invalid(`record ${index} is longer than its batch`);
    this.#position++;
    this.timestampDelta = this.#varint();
    this.offsetDelta = this.#varint();
    this.keyLength = this.#length();
    this.keyStart = this.#skip(this.keyLength);
    this.valueLength = this.#length();
    this.valueStart = this.#skip(this.valueLength);
    this.headerCount = this.#varint();
    if (this.headerCount < 0) throw invalid(`record ${index} has ${this.headerCount} headers`);
    this.#headersStart = this.#position;
    this.convertedHeaderBytes = 0;
    for (let left = this.headerCount; left > 0; left--) {
      const nameLength = this.#length();
      if (nameLength < 0) throw invalid(`record ${index} has a header without a name`);
      this.#skip(nameLength);
      const valueLength = this.#length();
      this.#skip(valueLength);
      this.convertedHeaderBytes += fieldSize(headerSize(nameLength, valueLength));
    }
    if (this.#position !== end) throw invalid(`record ${index} does not have its declared length`);
  }

  /**
   * Writes the current record as an entry of `records`, and returns the position after it. The caller must append
   * `extraBytes` of further fields.
   */
  convert(target: Uint8Array, position: number, time: EncodedTime, extraBytes = 0): number {
    target[position] = recordTag;
    let at = writeVarint(target, position + 1, this.convertedBytes + time.length + extraBytes);
    at = writeField(target, at, RecordTag.key, this.#bytes, this.keyStart, this.keyLength);
    at = writeField(target, at, RecordTag.value, this.#bytes, this.valueStart, this.valueLength);
    if (this.headerCount > 0) at = this.#convertHeaders(target, at);
    return copyRange(time.bytes, 0, time.length, target, at);
  }

  addTo(digest: DigestBuilder, offset: number, timestampMs: number): void {
    digest.beginRecord(offset, timestampMs);
    digest.addField(this.#bytes, this.keyStart, this.keyLength);
    digest.addField(this.#bytes, this.valueStart, this.valueLength);
    this.#position = this.#headersStart;
    for (let left = 2 * this.headerCount; left > 0; left--) {
      const length = this.#length();
      digest.addField(this.#bytes, this.#skip(length), length);
    }
    digest.endRecord();
  }

  hasUtf8HeaderNames(): boolean {
    let isValid = true;
    this.#position = this.#headersStart;
    for (let left = this.headerCount; left > 0; left--) {
      const nameStart = this.#skip(this.#length());
      isValid &&= isUtf8(this.#bytes, nameStart, this.#position);
      this.#skip(this.#length());
    }
    return isValid;
  }

  #convertHeaders(target: Uint8Array, position: number): number {
    let at = position;
    this.#position = this.#headersStart;
    for (let left = this.headerCount; left > 0; left--) {
      const nameLength = this.#length();
      const nameStart = this.#skip(nameLength);
      const valueLength = this.#length();
      const valueStart = this.#skip(valueLength);
      target[at] = RecordTag.headers;
      at = writeVarint(target, at + 1, headerSize(nameLength, valueLength));
      if (nameLength > 0) at = writeField(target, at, HeaderTag.key, this.#bytes, nameStart, nameLength);
      if (valueLength > 0) at = writeField(target, at, HeaderTag.value, this.#bytes, valueStart, valueLength);
      if (valueLength < 0) at = copyRange(nullValueField, 0, nullValueField.length, target, at);
    }
    return at;
  }

  #length(): number {
    return Math.max(-1, this.#varint());
  }

  /** Returns the start of the skipped bytes. */
  #skip(length: number): number {
    const start = this.#position;
    if (length > 0) this.#position += length;
    return start;
  }

  /** A value beyond 2^53 is rounded, and then fails the range check of its field. */
  #varint(): number {
    const bytes = this.#bytes;
    let value = 0;
    for (let scale = 1; scale < 2 ** 70 && this.#position < bytes.length; scale *= 128) {
      const byte = bytes[this.#position++] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return (value & 1) === 0 ? value / 2 : -(value + 1) / 2;
    }
    throw new DomainError('CORRUPT_BATCH', 'the batch ends inside a record');
  }
}

/** `Header.null_value = true`. */
const nullValueField = Uint8Array.of(HeaderTag.nullValue, 1);

/** As protobuf requires, an empty name or value is left out. */
function headerSize(nameLength: number, valueLength: number): number {
  const valueSize = valueLength < 0 ? nullValueField.length : valueLength && fieldSize(valueLength);
  return (nameLength && fieldSize(nameLength)) + valueSize;
}

function fieldSize(length: number): number {
  return length < 0 ? 0 : 1 + varintSize(length) + length;
}

function writeField(
  target: Uint8Array,
  at: number,
  tag: number,
  source: Uint8Array,
  start: number,
  length: number,
): number {
  if (length < 0) return at;
  target[at] = tag;
  return copyRange(source, start, start + length, target, writeVarint(target, at + 1, length));
}

function isUtf8(bytes: Uint8Array, start: number, end: number): boolean {
  let at = start;
  while (at < end && (bytes[at] as number) < 0x80) at++;
  if (at === end) return true;
  try {
    utf8.decode(bytes.subarray(start, end));
    return true;
  } catch {
    return false;
  }
}

function invalid(message: string): KafkaError {
  return new KafkaError('INVALID_RECORD', message);
}
