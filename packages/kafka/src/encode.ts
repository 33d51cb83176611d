/** Encodes Kafka messages by their schemas. Large bytes fields are not copied, but become pieces of their own. */
import { assert, concatBytes, WireWriter } from '@fleetmq/shared';
import { RequestBudget } from './request-budget.ts';
import { defaultOf, type Field, type Init, isInVersion, isNullable, isNullableStruct, type Message } from './schema.ts';

/** Shorter fields cost less to copy than to write separately. */
const pieceBytesMin = 2_048;
const utf8 = new TextEncoder();
const int64 = new DataView(new ArrayBuffer(8));
const int64Bytes = new Uint8Array(int64.buffer);
const shortText = new Uint8Array(3 * 1_024);

/** The result is valid until the next call. Allocating memory for each short string would cost more than encoding it. */
function encodeText(text: string): Uint8Array {
  if (3 * text.length > shortText.length) return utf8.encode(text);
  return shortText.subarray(0, utf8.encodeInto(text, shortText).written);
}

export class Encoder {
  readonly #pieces: Uint8Array[] = [];
  #writer = WireWriter.transient(256);
  #version = 0;
  #isFlexible = false;
  readonly #budget: RequestBudget;

  /** The budget pays for strings, because many entries can share one, and each gets a copy here. */
  constructor(budget: RequestBudget = new RequestBudget()) {
    this.#budget = budget;
  }

  message<Value>({ fields, flexibleSince }: Message<Value>, version: number, value: Init<Value>): this {
    this.#version = version;
    this.#isFlexible = version >= flexibleSince;
    this.#struct(fields, value);
    return this;
  }

  /** Writes the empty list of tagged fields that ends a header. */
  noTags(): this {
    this.#writer.varint(0);
    return this;
  }

  finish(): Uint8Array[] {
    return [...this.#pieces, this.#writer.finish()];
  }

  #struct(fields: readonly Field[], struct: unknown): void {
    let tagged: [Field, unknown][] | undefined;
    for (const field of fields) {
      if (!isInVersion(field, this.#version)) continue;
      const value = (struct as Record<string, unknown>)[field.name];
      if (field.tag === undefined) this.#field(field, value === undefined ? defaultOf(field) : value);
      else if (value !== undefined) tagged = [...(tagged ?? []), [field, value]];
    }
    if (!this.#isFlexible) return;
    this.#writer.varint(tagged?.length ?? 0);
    for (const [field, value] of tagged ?? []) {
      const inner = new Encoder(this.#budget);
      inner.#version = this.#version;
      inner.#isFlexible = true;
      inner.#field(field, value);
      const bytes = concatBytes(inner.finish());
      this.#writer
        .varint(field.tag as number)
        .varint(bytes.length)
        .raw(bytes);
    }
  }

  /** In a version that does not allow null, it becomes an empty value. */
  #field(field: Field, value: unknown): void {
    if (isNullableStruct(field, this.#version)) {
      this.#integer(value === null ? -1 : 1, 1);
      if (value !== null) this.#value(field, value);
    } else if (value === null) {
      this.#length(isNullable(field, this.#version) ? -1 : 0, field.type === 'string' && !field.isArray ? 2 : 4);
    } else if (field.isArray) {
      const items = value as readonly unknown[];
      this.#length(items.length, 4);
      for (const item of items) this.#value(field, item);
    } else this.#value(field, value);
  }

  #value({ type, name }: Field, value: unknown): void {
    switch (type) {
      case 'bool':
      case 'int8':
        this.#integer(Number(value), 1);
        break;
      case 'int16':
        this.#integer(value as number, 2);
        break;
      case 'int32':
        this.#integer(value as number, 4);
        break;
      case 'int64':
        int64.setBigInt64(0, value as bigint);
        this.#writer.raw(int64Bytes);
        break;
      case 'uuid':
        for (let at = 0; at < 32; at += 8) this.#integer(Number.parseInt((value as string).slice(at, at + 8), 16), 4);
        break;
      case 'string': {
        const bytes = encodeText(value as string);
        assert(this.#isFlexible || bytes.length < 2 ** 15, `${name} is too long for a Kafka string`);
        this.#budget.spend(bytes.length);
        this.#length(bytes.length, 2);
        this.#writer.raw(bytes);
        break;
      }
      case 'bytes':
        this.#bytes(value as Uint8Array);
        break;
      default:
        this.#struct(type, value);
    }
  }

  #bytes(bytes: Uint8Array): void {
    this.#length(bytes.length, 4);
    if (bytes.length < pieceBytesMin) {
      this.#writer.raw(bytes);
      return;
    }
    this.#pieces.push(this.#writer.finish(), bytes);
    this.#writer = WireWriter.transient(128);
  }

  #length(length: number, width: 2 | 4): void {
    if (this.#isFlexible) this.#writer.varint(length + 1);
    else this.#integer(length, width);
  }

  #integer(value: number, width: 1 | 2 | 4): void {
    for (let shift = 8 * (width - 1); shift >= 0; shift -= 8) this.#writer.byte(value >> shift);
  }
}
