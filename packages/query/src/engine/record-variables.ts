/** The variables of one record at a time. Each is decoded only if an expression reads it. */
import { type OpenBatch, RecordView, recordBytesField, recordField } from '@fleetmq/record';
import { avroHint, prefixedJson } from '@fleetmq/schema';
import type { Chunk } from '../jobs.ts';
import { parseJson } from './json.ts';
import { type TypedValues, typedValuesOf } from './typed-values.ts';

/** Where a Record message is within its batch. */
export interface RecordPosition {
  readonly start: number;
  readonly end: number;
  readonly offset: number;
}

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
const unparsed = Symbol('unparsed');

export class RecordVariables {
  readonly topic: string;
  readonly partition: bigint;
  readonly #batch: OpenBatch;
  readonly #typed: TypedValues | undefined;
  #position: RecordPosition = { start: 0, end: 0, offset: 0 };
  #text: string | null | undefined;
  /** Undefined if the value is not JSON. */
  #value: unknown = unparsed;
  #isUndecodable = false;

  constructor({ topic, partition, schema }: Chunk, batch: OpenBatch) {
    this.topic = topic;
    this.partition = BigInt(partition);
    this.#batch = batch;
    this.#typed = schema && typedValuesOf(schema);
  }

  moveTo(position: RecordPosition): void {
    this.#position = position;
    this.#text = undefined;
    this.#value = unparsed;
    this.#isUndecodable = false;
  }

  get view(): RecordView {
    return new RecordView(this.#batch, this.#position);
  }

  /** Whether an expression has read `value`, and got null because there is no JSON. */
  get lacksJson(): boolean {
    return this.#value === undefined;
  }

  /** What the value may be, if an expression has read it and it did not decode. */
  get formatHint(): string | undefined {
    const bytes = this.field(recordField.value);
    return this.#isUndecodable && bytes !== undefined ? avroHint(bytes) : undefined;
  }

  /** Throws if the topic has a schema and the value does not decode. */
  get value(): unknown {
    if (this.#value === unparsed) {
      // This stays set if decoding throws.
      this.#isUndecodable = true;
      this.#value = this.#decode();
      this.#isUndecodable = this.lacksJson;
    }
    return this.#value ?? null;
  }

  #decode(): unknown {
    if (this.#typed === undefined) return this.text === null ? undefined : parseJson(this.text);
    const bytes = this.field(recordField.value);
    return bytes === undefined ? null : this.#typed.decode(bytes);
  }

  get text(): string | null {
    if (this.#text !== undefined) return this.#text;
    const bytes = this.field(recordField.value);
    this.#text = (bytes && prefixedJson(bytes)) ?? textOf(bytes);
    return this.#text;
  }

  /** The internal name of `bytes`. */
  get bytes__(): Uint8Array | null {
    return this.field(recordField.value) ?? null;
  }

  get key(): string | null {
    return textOf(this.field(recordField.key));
  }

  /** If a name occurs more than once, its last value wins. */
  get headers(): Map<string, string> {
    return new Map(this.view.headers.map(({ key, value }) => [key, utf8.decode(value)]));
  }

  get timestamp(): Date {
    return new Date(this.view.timestampMs);
  }

  get offset(): bigint {
    return BigInt(this.#position.offset);
  }

  field(number: number): Uint8Array | undefined {
    return recordBytesField(this.#batch, this.#position.start, this.#position.end, number);
  }
}

function textOf(bytes: Uint8Array | undefined): string | null {
  return bytes === undefined ? null : utf8.decode(bytes);
}
