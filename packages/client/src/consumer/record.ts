/**
 * Records and batches as the application sees them. A record's fields are decoded when they are first read, and never
 * before. Keys and values without a codec are views of the batch's memory.
 */

import {
  attribute,
  isErasureMarker,
  type OpenBatch,
  RecordCursor,
  type RecordHeader,
  RecordView,
  readBatchHeader,
  recordBytesField,
  recordField,
} from '@fleetmq/record';
import type { DomainError, Offset } from '@fleetmq/shared';
import { recognizeAcrossCopies, subjectHeader } from '@fleetmq/shared';
import { original } from '../producer/forwarding.ts';
import { decodeField } from '../values/decode-field.ts';
import type { Serde } from '../values/serde.ts';
import { headerText } from '../values/serde.ts';
import type { PartitionProgress } from './progress.ts';

export interface Serdes<Key, Value> {
  readonly key: Serde<Key>;
  readonly value: Serde<Value>;
}

/** What the records of a batch have in common. */
interface Origin<Key, Value> {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly batch: OpenBatch;
  readonly serdes: Serdes<Key, Value>;
}

/** https://nodejs.org/api/util.html#utilinspectcustom */
const inspect = Symbol.for('nodejs.util.inspect.custom');

const orInRun = ', or pass a deadLetterTopic to run()';

/** The fields that were decoded or assigned. Undefined means neither. */
interface Fields<Key, Value> {
  key: Key | null | undefined;
  value: Value | null | undefined;
  headers: readonly RecordHeader[] | undefined;
}

/**
 * A record that a consumer delivered. Its fields are getters that decode on first access, because a fast consumer
 * creates millions of records a second. You can change its key, value and headers, and forward it with
 * `producer.send({ ...record, topic })`. For any other copy, use `toJSON()`. Kafka: `ConsumerRecord`.
 *
 * Reading `key` or `value` throws if the codec does. The error keeps its class, such as `SyntaxError` for invalid JSON,
 * and has the record's `topic`, `partition` and `offset` in its property `fleetmqRecord`. The message of a
 * `SyntaxError`, or of an error of `codec.protobuf`, has them too.
 */
export class ConsumedRecord<Key, Value> {
  /** The only property that spread syntax copies. */
  readonly [original]: ConsumedRecord<Key, Value> = this;
  readonly #origin: Origin<Key, Value>;
  readonly #start: number;
  readonly #end: number;
  readonly #offset: number;
  #fields: Fields<Key, Value> | undefined;

  /**
   * Restores a record to what was received. `run` calls it, so that a retry does not see a failed attempt's changes.
   */
  static discardChanges(record: ConsumedRecord<unknown, unknown>): void {
    record.#fields = undefined;
  }

  constructor(origin: Origin<Key, Value>, { start, end, offset }: RecordCursor) {
    this.#origin = origin;
    this.#start = start;
    this.#end = end;
    this.#offset = offset;
  }

  get topic(): string {
    return this.#origin.topic;
  }

  /** Distinguishes the topic from a later one with the same name. Commits and `seek` accept it. */
  get topicId(): string {
    return this.#origin.topicId;
  }

  get partition(): number {
    return this.#origin.partition;
  }

  get offset(): Offset {
    return this.#offset as Offset;
  }

  /** The decoded key, or null if the record has none. Throws the `key` codec's error, with the record's position. */
  get key(): Key | null {
    const known = this.#fields?.key;
    if (known !== undefined) return known;
    const bytes = this.keyBytes;
    const key = bytes === undefined ? null : decodeField(this, 'key', this.#origin.serdes.key, bytes, orInRun);
    if (isWorthKeeping(key, bytes)) this.key = key;
    return key;
  }

  set key(key: Key | null) {
    this.#changeable().key = key ?? null;
  }

  /** The decoded value, or null for a tombstone. Throws the `value` codec's error, with the record's position. */
  get value(): Value | null {
    const known = this.#fields?.value;
    if (known !== undefined) return known;
    const bytes = this.valueBytes;
    const value = bytes === undefined ? null : decodeField(this, 'value', this.#origin.serdes.value, bytes, orInRun);
    if (isWorthKeeping(value, bytes)) this.value = value;
    return value;
  }

  set value(value: Value | null) {
    this.#changeable().value = value;
  }

  /** The undecoded key, if there is one. It is a view of the response: copy it with `slice()` to keep it. */
  get keyBytes(): Uint8Array | undefined {
    return recordBytesField(this.#origin.batch, this.#start, this.#end, recordField.key);
  }

  /** The undecoded value, if there is one. It is a view of the response: copy it with `slice()` to keep it. */
  get valueBytes(): Uint8Array | undefined {
    return recordBytesField(this.#origin.batch, this.#start, this.#end, recordField.value);
  }

  /** The headers in the order in which they were sent, including repeated keys. `headerText` reads one by name. */
  get headers(): readonly RecordHeader[] {
    const known = this.#fields?.headers;
    if (known !== undefined) return known;
    const hasHeaders = recordBytesField(this.#origin.batch, this.#start, this.#end, recordField.headers) !== undefined;
    const headers = hasHeaders ? this.#view().headers : [];
    this.headers = headers;
    return headers;
  }

  set headers(headers: readonly RecordHeader[]) {
    this.#changeable().headers = headers;
  }

  /** The end user that wrote the record, from the header `fleetmq-subject`, which no end user can forge. */
  get subject(): string | undefined {
    return headerText(this, subjectHeader);
  }

  /** The producer's timestamp, or the broker's append time if there is none, in milliseconds since the Unix epoch. */
  get timestampMs(): number {
    return this.#view().timestampMs;
  }

  /** The record as a plain object. `JSON.stringify` calls this. Throws whatever the codecs throw. */
  toJSON(): object {
    const { topic, partition, offset, timestampMs, key, value, headers } = this;
    return { topic, partition, offset, timestampMs, key, value, headers };
  }

  /** Lets Node's `console.log` show the fields. It shows bytes if a codec cannot decode the key or value. */
  [inspect](): object {
    try {
      return this.toJSON();
    } catch {
      const { topic, partition, offset, timestampMs, keyBytes, valueBytes } = this;
      return { topic, partition, offset, timestampMs, keyBytes, valueBytes };
    }
  }

  #changeable(): Fields<Key, Value> {
    this.#fields ??= { key: undefined, value: undefined, headers: undefined };
    return this.#fields;
  }

  #view(): RecordView {
    return new RecordView(this.#origin.batch, { start: this.#start, end: this.#end, offset: this.#offset });
  }
}
recognizeAcrossCopies(ConsumedRecord, 'ConsumedRecord');

/**
 * Only a decoded object has to be kept for a change to last: a string cannot change, and bytes are a view of the batch.
 */
function isWorthKeeping(decoded: unknown, bytes: Uint8Array | undefined): boolean {
  return decoded !== bytes && typeof decoded === 'object' && decoded !== null;
}

/** A buffered batch, still in its wire format. */
export interface BufferedBatch {
  readonly progress: PartitionProgress;
  readonly generation: number;
  /** Undefined for an entry that only advances the position. */
  readonly bytes: Uint8Array | undefined;
  readonly size: number;
  /** The offset after the batch. */
  readonly endOffset: number;
  /** Present instead of `bytes` if the broker could not decompress the batch. */
  readonly error?: DomainError;
  /** Present if the batch was decoded before a pause. */
  readonly records?: readonly ConsumedRecord<unknown, unknown>[];
}

/** Consecutive records of one partition, in offset order. */
export interface ConsumedBatch<Key, Value> {
  readonly topic: string;
  readonly partition: number;
  /** The offset after this batch. Commit it to mark the batch as processed. */
  readonly nextOffset: Offset;
  /** The partition's high watermark, as last reported by its leader. The lag is `highWatermark - nextOffset`. */
  readonly highWatermark: number;
  readonly records: readonly ConsumedRecord<Key, Value>[];
}

/** Returns a batch's records in [from, end). Control batches (markers) have none. Throws CORRUPT_BATCH. */
export function recordsOf<Key, Value>(
  progress: PartitionProgress,
  batch: OpenBatch,
  range: { readonly from: number; readonly end: number; readonly countMax: number },
  serdes: Serdes<Key, Value>,
): ConsumedRecord<Key, Value>[] {
  const records: ConsumedRecord<Key, Value>[] = [];
  if ((batch.header.attributes & attribute.control) !== 0) return records;
  const { topic, topicId, partition } = progress;
  const origin = { topic, topicId, partition, batch, serdes };
  const cursor = new RecordCursor(batch);
  while (cursor.next()) {
    if (cursor.offset < range.from) continue;
    if (cursor.offset >= range.end || records.length >= range.countMax) break;
    records.push(new ConsumedRecord(origin, cursor));
  }
  return records;
}

/** Whether a batch continues from `position` and holds no records, as with a transaction marker. */
export function isVoidAt(position: number, bytes: Uint8Array): boolean {
  try {
    const { baseOffset, attributes, recordEntries, compressedEntries } = readBatchHeader(bytes);
    const isEmpty = (attributes & attribute.control) !== 0 || recordEntries + compressedEntries === 0;
    return isEmpty && baseOffset <= position;
  } catch {
    return false; // The error is reported when the batch is read.
  }
}

export function isErasure({ bytes }: BufferedBatch): boolean {
  try {
    return bytes !== undefined && isErasureMarker(readBatchHeader(bytes));
  } catch {
    return false; // The error is reported when the batch is read.
  }
}
