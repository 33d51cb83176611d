/**
 * A record that a query or event feed returned. It has the fields of a consumer's record, and decodes them just as
 * lazily.
 */
import type { RecordEvent } from '@fleetmq/gen/streaming/stream';
import type { RecordHeader } from '@fleetmq/record';
import { type Offset, toOffset } from '@fleetmq/shared';
import { original } from '../producer/forwarding.ts';
import { durationMs } from '../rpc/errors.ts';
import { decodeField } from '../values/decode-field.ts';
import { codec, type Serde } from '../values/serde.ts';
import type { RecordSelection } from './options.ts';

/**
 * A record that matched a filter. `key` and `value` are getters that decode on first access, so use `toJSON()` to copy
 * it. Only a producer can read them from `{ ...record }`. Reading either one throws if its codec does, as in a
 * `ConsumedRecord`.
 */
export class QueryRecord<Key = Uint8Array, Value = Uint8Array> {
  readonly [original]: QueryRecord<Key, Value> = this;
  readonly topic: string;
  readonly partition: number;
  readonly offset: Offset;
  /** The producer's timestamp, or the broker's append time if there is none, in milliseconds since the Unix epoch. */
  readonly timestampMs: number;
  /** The undecoded key, if there is one. */
  readonly keyBytes: Uint8Array | undefined;
  /** The undecoded value, if there is one. */
  readonly valueBytes: Uint8Array | undefined;
  /** The headers in the order in which they were sent, including repeated keys. `headerText` reads one by name. */
  readonly headers: readonly RecordHeader[];
  readonly #serdes: Pick<RecordSelection<Key, Value>, 'key' | 'value'>;
  #key: Key | null | undefined;
  #value: Value | null | undefined;

  constructor({ topicPartition, offset, record }: RecordEvent, serdes: RecordSelection<Key, Value>) {
    this.topic = topicPartition?.topic ?? '';
    this.partition = topicPartition?.partition ?? 0;
    this.offset = toOffset(offset);
    this.timestampMs = record?.timestamp === undefined ? 0 : Math.floor(durationMs(record.timestamp));
    this.keyBytes = record?.key;
    this.valueBytes = record?.value;
    this.headers = record?.headers.map(({ key, value }) => ({ key, value })) ?? [];
    this.#serdes = serdes;
  }

  /** The decoded key, or null if the record has none. Throws the `key` codec's error, with the record's position. */
  get key(): Key | null {
    if (this.#key === undefined) this.#key = decode(this, 'key', this.keyBytes, this.#serdes.key);
    return this.#key;
  }

  set key(key: Key | null) {
    this.#key = key;
  }

  /** The decoded value, or null for a tombstone. Throws the `value` codec's error, with the record's position. */
  get value(): Value | null {
    if (this.#value === undefined) this.#value = decode(this, 'value', this.valueBytes, this.#serdes.value);
    return this.#value;
  }

  set value(value: Value | null) {
    this.#value = value;
  }

  /** The record as a plain object. `JSON.stringify` calls this. Throws whatever the codecs throw. */
  toJSON(): object {
    const { topic, partition, offset, timestampMs, key, value, headers } = this;
    return { topic, partition, offset, timestampMs, key, value, headers };
  }
}

function decode<Field>(
  record: QueryRecord<unknown, unknown>,
  field: 'key' | 'value',
  bytes: Uint8Array | undefined,
  serde = codec.bytes as Serde<Field>,
): Field | null {
  return bytes === undefined ? null : decodeField(record, field, serde, bytes);
}
