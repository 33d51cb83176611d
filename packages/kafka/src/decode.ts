/**
 * Decodes Kafka messages by their schemas. Bytes fields are views of the input.
 *
 * Invariant: no declared length or count is trusted. Each is checked against the remaining bytes before it is used, and
 * the number of array elements in a message is limited, because an element takes more memory decoded than encoded.
 */
import { DomainError, viewOf } from '@fleetmq/shared';
import { entryBytes, RequestBudget } from './request-budget.ts';
import { defaultOf, type Field, isInVersion, isNullable, isNullableStruct, type Message } from './schema.ts';

const elementsMax = 200_000;
const stringBytesMax = 32_767;
/** As in Kafka, invalid UTF-8 becomes U+FFFD. */
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
const hexDigits = '0123456789abcdef';
const uuidText = new Uint8Array(32);

/** Reads values in order. Its methods throw INVALID_REQUEST for malformed input, or BudgetExceeded. */
export class Decoder {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #budget: RequestBudget;
  #position = 0;
  #elementsLeft = elementsMax;
  #version = 0;
  #isFlexible = false;

  constructor(bytes: Uint8Array, budget: RequestBudget = new RequestBudget()) {
    this.#budget = budget;
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
  }

  /** As in Kafka, bytes after the message are ignored. */
  message<Value>({ fields, flexibleSince }: Message<Value>, version: number): Value {
    this.#version = version;
    this.#isFlexible = version >= flexibleSince;
    return this.#struct(fields) as Value;
  }

  /** Skips the tagged fields of a header. */
  skipTags(): void {
    this.#tags([], {});
  }

  #struct(fields: readonly Field[]): Record<string, unknown> {
    const struct: Record<string, unknown> = {};
    for (const field of fields) {
      if (field.tag !== undefined) continue;
      struct[field.name] = isInVersion(field, this.#version) ? this.#field(field) : defaultOf(field);
    }
    if (this.#isFlexible) this.#tags(fields, struct);
    return struct;
  }

  #tags(fields: readonly Field[], struct: Record<string, unknown>): void {
    for (let left = this.#counted(this.#varint()); left > 0; left--) {
      const tag = this.#varint();
      const start = this.#take(this.#varint());
      const end = this.#position;
      const field = fields.find((each) => each.tag === tag && isInVersion(each, this.#version));
      if (field === undefined) continue;
      this.#position = start;
      struct[field.name] = this.#field(field);
      if (this.#position !== end) throw this.#malformed(`${field.name} does not have its declared length`);
    }
  }

  #field(field: Field): unknown {
    if (!field.isArray) return this.#value(field);
    const count = this.#length(field, 4);
    if (count === null) return null;
    const items: unknown[] = [];
    for (let left = this.#counted(count); left > 0; left--) {
      this.#budget.spend(entryBytes);
      const item = this.#value(field);
      if (item === null) throw this.#malformed(`${field.name} contains null`);
      items.push(item);
    }
    return items;
  }

  #value(field: Field): unknown {
    const view = this.#view;
    switch (field.type) {
      case 'bool':
        return view.getInt8(this.#take(1)) !== 0;
      case 'int8':
        return view.getInt8(this.#take(1));
      case 'int16':
        return view.getInt16(this.#take(2));
      case 'int32':
        return view.getInt32(this.#take(4));
      case 'int64':
        return view.getBigInt64(this.#take(8));
      case 'uuid':
        return this.#uuid();
      case 'string': {
        const length = this.#length(field, 2);
        if (length !== null && length > stringBytesMax) throw this.#malformed(`${field.name} has ${length} bytes`);
        this.#budget.spend(length ?? 0);
        return length === null ? null : utf8.decode(this.#slice(length));
      }
      case 'bytes': {
        const length = this.#length(field, 4);
        return length === null ? null : this.#slice(length);
      }
      default:
        if (isNullableStruct(field, this.#version) && view.getInt8(this.#take(1)) < 0) return null;
        return this.#struct(field.type);
    }
  }

  #uuid(): string {
    const start = this.#take(16);
    for (let digit = 0; digit < 32; digit++) {
      const byte = this.#bytes[start + (digit >> 1)] as number;
      uuidText[digit] = hexDigits.charCodeAt(digit % 2 === 0 ? byte >> 4 : byte & 15);
    }
    return utf8.decode(uuidText);
  }

  /** `width` is the size of the length in versions that are not flexible. */
  #length(field: Field, width: 2 | 4): number | null {
    let length: number;
    if (this.#isFlexible) length = this.#varint() - 1;
    else length = width === 2 ? this.#view.getInt16(this.#take(2)) : this.#view.getInt32(this.#take(4));
    if (length >= 0) return length;
    if (isNullable(field, this.#version)) return null;
    throw this.#malformed(`${field.name} is null`);
  }

  #counted(count: number): number {
    this.#elementsLeft -= count;
    if (this.#elementsLeft >= 0) return count;
    throw this.#malformed(`it has more than ${elementsMax} array elements`);
  }

  #varint(): number {
    let value = 0;
    for (let scale = 1; scale < 2 ** 35; scale *= 128) {
      const byte = this.#bytes[this.#take(1)] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw this.#malformed('a varint is longer than 5 bytes');
  }

  #slice(length: number): Uint8Array {
    const start = this.#take(length);
    return this.#bytes.subarray(start, start + length);
  }

  /** Advances by `length` bytes and returns their start. */
  #take(length: number): number {
    const start = this.#position;
    if (length > this.#bytes.length - start) throw this.#malformed('it ends inside a field');
    this.#position += length;
    return start;
  }

  #malformed(reason: string): DomainError {
    return new DomainError('INVALID_REQUEST', `malformed Kafka message at byte ${this.#position}: ${reason}`);
  }
}
