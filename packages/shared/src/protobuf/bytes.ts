/**
 * A minimal protobuf reader and writer for varints and fields in a Uint8Array, without message classes. Brokers and
 * gateways use it to read the few fields that they need, skipping record bytes without decoding them.
 *
 * Wire format: https://protobuf.dev/programming-guides/encoding
 */
import type { Field } from '@fleetmq/gen/fields';
import { DomainError } from '../errors/errors.ts';
import { transientBytes } from '../memory/slabs.ts';

export const wireVarint = 0;
export const wireFixed64 = 1;
export const wireBytes = 2;
export const wireFixed32 = 5;

/** A plain number is accepted too, but not the generated number of a field with another wire type. */
type VarintField = Field<number, 'varint'>;
type BytesField = Field<number, 'bytes'>;

/** The largest tag, which belongs to field 2^29-1. */
const tagMax = 0xffff_ffff;

/** Reads protobuf fields one after the other. Throws INVALID_REQUEST on anything that is not protobuf. */
export class WireReader {
  readonly bytes: Uint8Array;
  position: number;
  readonly end: number;
  /** The wire type of the field that `next` last returned. */
  wireType: number = wireVarint;
  #view: DataView | undefined;

  constructor(bytes: Uint8Array, start = 0, end: number = bytes.length) {
    this.bytes = bytes;
    this.position = start;
    this.end = end;
  }

  get done(): boolean {
    return this.position >= this.end;
  }

  /** Reads the tag of the next field: returns its number, 1 to 2^29-1, and leaves its wire type in `wireType`. */
  next(): number {
    const start = this.position;
    let tag = this.bytes[start] as number;
    if (tag < 0x80 && start < this.end) this.position++;
    else tag = this.varint();
    if (tag < 8 || tag > tagMax) throw malformed(`field number ${Math.floor(tag / 8)}`, start);
    this.wireType = tag & 7;
    return tag >>> 3;
  }

  /** Reads a varint of up to 2^53-1. */
  varint(): number {
    const { bytes, end } = this;
    let at = this.position;
    if (at >= end) throw truncated(at);
    let byte = bytes[at++] as number;
    let value = byte & 0x7f;
    for (let scale = 128; byte >= 0x80; scale *= 128) {
      if (at - this.position === 10) throw malformed('a varint is longer than 10 bytes', at);
      if (at >= end) throw truncated(at);
      byte = bytes[at++] as number;
      value += (byte & 0x7f) * scale;
    }
    if (value > Number.MAX_SAFE_INTEGER) throw malformed('a number is above 2^53-1', at);
    this.position = at;
    return value;
  }

  /** Reads a full 64-bit varint. */
  varint64(): bigint {
    const short = this.#shortVarint();
    if (short !== undefined) return BigInt(short);
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.#byte();
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asUintN(64, value);
    }
    throw malformed('a varint is longer than 10 bytes', this.position);
  }

  /** Reads an int32 or int64, rounding it if it is not a safe integer. */
  signedVarint(): number {
    return this.#shortVarint() ?? Number(BigInt.asIntN(64, this.varint64()));
  }

  fixed32(): number {
    const at = this.position;
    this.#advance(4);
    let value = 0;
    for (let i = 3; i >= 0; i--) value = value * 256 + (this.bytes[at + i] as number);
    return value;
  }

  fixed64(): bigint {
    const at = this.position;
    this.#advance(8);
    this.#view ??= viewOf(this.bytes);
    return this.#view.getBigUint64(at, true);
  }

  /** Reads a length-delimited value as a view of the same memory. */
  view(): Uint8Array {
    const length = this.varint();
    const start = this.position;
    this.#advance(length);
    return this.bytes.subarray(start, start + length);
  }

  /** Reads a length-delimited value as a new reader over the same memory. */
  message(): WireReader {
    const length = this.varint();
    const start = this.position;
    this.#advance(length);
    return new WireReader(this.bytes, start, this.position);
  }

  /** Skips a value of this wire type. Groups are rejected. */
  skip(wireType: number): void {
    switch (wireType) {
      case wireVarint:
        for (let i = 0; i < 10; i++) if (this.#byte() < 0x80) return;
        throw malformed('a varint is longer than 10 bytes', this.position);
      case wireFixed64:
        this.#advance(8);
        return;
      case wireBytes:
        this.#advance(this.varint());
        return;
      case wireFixed32:
        this.#advance(4);
        return;
      default:
        throw malformed(`wire type ${wireType} is not supported`, this.position);
    }
  }

  /**
   * Skips consecutive length-delimited fields with this one-byte tag, and returns their number. It is a fast path for
   * messages with 100,000 such fields that the caller does not need.
   */
  skipRun(tag: number): number {
    const { bytes, end } = this;
    let count = 0;
    let at = this.position;
    while (at < end && bytes[at] === tag) {
      const length = bytes[at + 1] as number;
      if (length < 0x80 && at + 2 + length <= end) at += 2 + length;
      else {
        this.position = at + 1;
        this.skip(wireBytes);
        at = this.position;
      }
      count++;
    }
    this.position = at;
    return count;
  }

  /** Reads a varint only if it has at most 7 bytes, and therefore needs no 64-bit arithmetic. */
  #shortVarint(): number | undefined {
    const end = Math.min(this.end, this.position + 7);
    for (let at = this.position, value = 0, scale = 1; at < end; scale *= 128) {
      const byte = this.bytes[at++] as number;
      value += (byte & 0x7f) * scale;
      if (byte >= 0x80) continue;
      this.position = at;
      return value;
    }
    return undefined;
  }

  #byte(): number {
    if (this.position >= this.end) throw truncated(this.position);
    return this.bytes[this.position++] as number;
  }

  #advance(length: number): void {
    if (length > this.end - this.position) throw truncated(this.position);
    this.position += length;
  }
}

function malformed(what: string, position: number): DomainError {
  return new DomainError('INVALID_REQUEST', `malformed protobuf at byte ${position}: ${what}`);
}

function truncated(position: number): DomainError {
  return malformed('the message ends inside a field', position);
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Returns the encoded size of a varint. `value` must be a non-negative safe integer. */
export function varintSize(value: number): number {
  if (value < 128) return 1;
  if (value < 16_384) return 2;
  let size = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) size++;
  return size;
}

/** Writes a varint at `position` and returns the position after it. */
export function writeVarint(target: Uint8Array, position: number, value: number): number {
  let rest = value;
  let at = position;
  // A bitwise operator keeps the low bits of any safe integer, and is much faster than `%` on a double.
  for (; rest > 0x7fff_ffff; rest = Math.floor(rest / 128)) target[at++] = rest | 0x80;
  let small = rest | 0;
  for (; small >= 128; small >>= 7) target[at++] = small | 0x80;
  target[at++] = small;
  return at;
}

/** Writes a varint padded to exactly `width` bytes (legal protobuf), so that it can be overwritten in place. */
export function writePaddedVarint(target: Uint8Array, position: number, value: number, width: number): number {
  let rest = value;
  for (let i = 0; i < width - 1; i++) {
    target[position + i] = rest | 0x80;
    rest = Math.floor(rest / 128);
  }
  if (rest >= 128) throw new RangeError(`${value} does not fit a varint of ${width} bytes`);
  target[position + width - 1] = rest;
  return position + width;
}

/** The tag of a field: its number and its wire type. */
export function fieldTag(number: number, wireType: number): number {
  return number * 8 + wireType;
}

const encoder = new TextEncoder();

/** A protobuf writer that grows as needed. Use it for small messages and headers, not for record bytes. */
export class WireWriter {
  #bytes: Uint8Array;
  #length = 0;

  /** `memory` is the initial capacity, or the bytes to write into. */
  constructor(memory: number | Uint8Array = 256) {
    this.#bytes = typeof memory === 'number' ? new Uint8Array(memory) : memory;
  }

  /** A writer for a message that is sent or copied soon; see `transientBytes`. */
  static transient(capacity: number): WireWriter {
    return new WireWriter(transientBytes(capacity));
  }

  get length(): number {
    return this.#length;
  }

  /** Writes the lowest 8 bits of `value`. */
  byte(value: number): this {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
    return this;
  }

  varint(value: number): this {
    if (this.#length + 10 > this.#bytes.length) this.#reserve(varintSize(value));
    this.#length = writeVarint(this.#bytes, this.#length, value);
    return this;
  }

  varint64(value: bigint): this {
    const number = Number(value);
    if (number >= 0 && number <= Number.MAX_SAFE_INTEGER) return this.varint(number);
    this.#reserve(10);
    let rest = BigInt.asUintN(64, value);
    while (rest >= 128n) {
      this.#bytes[this.#length++] = Number(rest & 0x7fn) | 0x80;
      rest >>= 7n;
    }
    this.#bytes[this.#length++] = Number(rest);
    return this;
  }

  fixed32(value: number): this {
    this.#reserve(4);
    for (let shift = 0; shift < 32; shift += 8) this.#bytes[this.#length++] = value >>> shift;
    return this;
  }

  fixed64(value: bigint): this {
    this.#reserve(8);
    viewOf(this.#bytes).setBigUint64(this.#length, value, true);
    this.#length += 8;
    return this;
  }

  raw(bytes: Uint8Array): this {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
    return this;
  }

  /** Writes a varint field, omitting a zero as proto3 does. */
  varintField(number: VarintField, value: number): this {
    return value === 0 ? this : this.#tagged(number * 8 + wireVarint, value);
  }

  /** Writes an `optional` varint field, whose zero differs from its absence. */
  presentVarintField(number: VarintField, value: number): this {
    return this.#tagged(number * 8 + wireVarint, value);
  }

  varint64Field(number: VarintField, value: bigint): this {
    return value === 0n ? this : this.varint(fieldTag(number, wireVarint)).varint64(value);
  }

  /** Writes a bytes, string or message field, even if it is empty. */
  bytesField(number: BytesField, value: Uint8Array): this {
    return this.bytesHeader(number, value.length).raw(value);
  }

  /** Writes a string field in UTF-8, even if it is empty. */
  textField(number: BytesField, value: string): this {
    // Names and IDs are ASCII, so skip TextEncoder, which costs more than the rest of a small message.
    const start = this.#length;
    this.bytesHeader(number, value.length).#reserve(value.length);
    for (let i = 0; i < value.length; i++) {
      const unit = value.charCodeAt(i);
      if (unit >= 0x80) {
        this.#length = start;
        return this.bytesField(number, encoder.encode(value));
      }
      this.#bytes[this.#length++] = unit;
    }
    return this;
  }

  /** Writes the tag and length of a bytes field whose content follows separately. */
  bytesHeader(number: BytesField, length: number): this {
    return this.#tagged(number * 8 + wireBytes, length);
  }

  /** Starts a message field whose content is written in place. Pass the result to `endMessage` afterwards. */
  beginMessage(number: BytesField): number {
    return this.bytesHeader(number, 0).#length;
  }

  endMessage(start: number): this {
    const length = this.#length - start;
    const extra = varintSize(length) - 1;
    if (extra > 0) {
      this.#reserve(extra);
      this.#bytes.copyWithin(start + extra, start, this.#length);
      this.#length += extra;
    }
    writeVarint(this.#bytes, start - 1, length);
    return this;
  }

  /** A view of what was written; valid until the next write. */
  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Writes a tag and a varint. Near the end of the memory it measures them, because growing costs far more than that. */
  #tagged(tag: number, value: number): this {
    if (this.#length + 15 > this.#bytes.length) this.#reserve(varintSize(tag) + varintSize(value));
    if (tag < 0x80) this.#bytes[this.#length++] = tag;
    else this.#length = writeVarint(this.#bytes, this.#length, tag);
    this.#length = writeVarint(this.#bytes, this.#length, value);
    return this;
  }

  #reserve(more: number): void {
    if (this.#length + more <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(this.#bytes.length * 2, this.#length + more));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }
}

/** Copies the pieces into one new array. */
export function concatBytes(pieces: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const piece of pieces) length += piece.length;
  const bytes = new Uint8Array(length);
  let at = 0;
  for (const piece of pieces) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes;
}
