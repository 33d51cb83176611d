/**
 * The contents of a table: the newest value of each key. Pure. It never keeps a view of a fetched batch, and never skips a
 * record without reporting it.
 *
 * Records of different partitions have no order, so a key that appears in two partitions has no newest value.
 */
import { DomainError } from '@fleetmq/shared';
import type { ConsumedRecord } from '../consumer/record.ts';
import { codec, type Serde } from '../serde.ts';
import { describeThrown } from '../thrown.ts';
import { InvalidRecordError, type TableSettings } from './options.ts';

/** A change of one key. */
export interface TableChange<Key, Value> {
  readonly key: Key;
  /** Undefined if the key was deleted. */
  readonly value: Value | undefined;
  /** Undefined if the key is new. */
  readonly previous: Value | undefined;
}

export interface Entry<Key, Value> {
  readonly key: Key;
  readonly value: Value;
  readonly partition: number;
  readonly offset: number;
  /** What it counts toward `maxBytes`. */
  readonly size: number;
}

type RawRecord = Pick<ConsumedRecord<unknown, unknown>, 'topic' | 'partition' | 'offset' | 'keyBytes' | 'valueBytes'>;
type Settings<Key, Value> = Pick<TableSettings<Key, Value>, 'topic' | 'key' | 'value' | 'maxBytes' | 'onInvalid'>;

const entryOverhead = 128;
const nonAscii = /[\u0080-\uffff]/;
/** Stays well below the number of arguments that a call can take. */
const chunkBytes = 8192;

export const partitionerAdvice =
  'if partitions were added, give all writers a partitioner that uses the old count, or copy the data to a new topic';

/** Returns a string with one character per byte, because a Map compares byte arrays by identity. */
export function idOf(bytes: Uint8Array): string {
  if (bytes.length <= chunkBytes) return Reflect.apply(String.fromCharCode, undefined, bytes);
  let id = '';
  for (let start = 0; start < bytes.length; start += chunkBytes) id += idOf(bytes.subarray(start, start + chunkBytes));
  return id;
}

/** Returns a decoder whose result shares no memory with its input. Protobuf's `bytes` fields, for one, would. */
export function copyingDecoder<Value>(serde: Serde<Value>): (bytes: Uint8Array) => Value {
  const isText = serde.decode === codec.string.decode || serde.decode === codec.json().decode;
  return isText ? serde.decode : (bytes) => serde.decode(new Uint8Array(bytes));
}

export class Entries<Key, Value> {
  /** By the `idOf` of the encoded key. */
  readonly byId: Map<string, Entry<Key, Value>> = new Map();
  readonly #settings: Settings<Key, Value>;
  readonly #decodeKey: (bytes: Uint8Array) => Key;
  readonly #decodeValue: (bytes: Uint8Array) => Value;
  /** An ASCII string is then its own ID. */
  readonly #hasStringKeys: boolean;
  #bytes = 0;

  constructor(settings: Settings<Key, Value>) {
    this.#settings = settings;
    this.#decodeKey = copyingDecoder(settings.key);
    this.#decodeValue = copyingDecoder(settings.value);
    this.#hasStringKeys = settings.key === (codec.string as Serde<unknown>);
  }

  find(key: Key): Entry<Key, Value> | undefined {
    const isOwnId = this.#hasStringKeys && typeof key === 'string' && !nonAscii.test(key);
    return this.byId.get(isOwnId ? key : idOf(this.#settings.key.encode(key)));
  }

  /** Applies a record, and adds its effect to `changes`. Throws LIMIT_EXCEEDED, or what `onInvalid` throws. */
  apply(record: RawRecord, changes: TableChange<Key, Value>[] | undefined): void {
    const { keyBytes } = record;
    if (keyBytes === undefined) {
      this.#report(record, 'has no key');
      return;
    }
    const id = idOf(keyBytes);
    const old = this.byId.get(id);
    if (old !== undefined && old.partition !== record.partition) {
      this.#report(record, `has a key that is also in partition ${old.partition} (${partitionerAdvice})`);
      return;
    }
    const entry = this.#decode(record, id, keyBytes);
    if (entry === undefined) {
      this.#remove(id, old, changes);
      return;
    }
    this.#bytes += entry.size - (old?.size ?? 0);
    if (this.#bytes > this.#settings.maxBytes) throw this.#tooLarge();
    this.byId.set(id, entry);
    changes?.push({ key: entry.key, value: entry.value, previous: old?.value });
  }

  /** Removes the keys whose newest record is before the start of its partition's log. */
  dropBefore(startOffsets: readonly number[], changes: TableChange<Key, Value>[] | undefined): void {
    for (const [id, entry] of this.byId) {
      if (entry.offset < (startOffsets[entry.partition] as number)) this.#remove(id, entry, changes);
    }
  }

  /** Returns the changes that turn `old` into these entries. Offsets identify records only within one topic. */
  changesSince(old: Entries<Key, Value>, isSameTopic: boolean): TableChange<Key, Value>[] {
    const changes: TableChange<Key, Value>[] = [];
    for (const [id, { key, value }] of old.byId) {
      if (!this.byId.has(id)) changes.push({ key, value: undefined, previous: value });
    }
    for (const [id, { key, value, partition, offset }] of this.byId) {
      const before = old.byId.get(id);
      const isSame = isSameTopic && before?.partition === partition && before.offset === offset;
      if (!isSame) changes.push({ key, value, previous: before?.value });
    }
    return changes;
  }

  /**
   * Returns undefined for a tombstone, and for a skipped record too: compaction removes the value before it, so a table that
   * is opened later would not have that value either.
   */
  #decode(record: RawRecord, id: string, keyBytes: Uint8Array): Entry<Key, Value> | undefined {
    const { valueBytes, partition, offset } = record;
    if (valueBytes === undefined) return undefined;
    try {
      const key = this.#hasStringKeys && !nonAscii.test(id) ? (id as Key) : this.#decodeKey(keyBytes);
      const size = keyBytes.length + valueBytes.length + entryOverhead;
      return { key, value: this.#decodeValue(valueBytes), partition, offset, size };
    } catch (cause) {
      this.#report(record, `cannot be decoded (${describeThrown(cause)})`, cause);
      return undefined;
    }
  }

  #remove(id: string, old: Entry<Key, Value> | undefined, changes: TableChange<Key, Value>[] | undefined): void {
    if (old === undefined) return;
    this.byId.delete(id);
    this.#bytes -= old.size;
    changes?.push({ key: old.key, value: undefined, previous: old.value });
  }

  #report(record: RawRecord, reason: string, cause?: unknown): void {
    const { onInvalid } = this.#settings;
    if (onInvalid === undefined) throw new InvalidRecordError(record, `${reason}; to skip it, set onInvalid`, cause);
    onInvalid(new InvalidRecordError(record, reason, cause));
  }

  #tooLarge(): DomainError {
    const { topic, maxBytes } = this.#settings;
    const text = `the table of ${topic} exceeds maxBytes (${maxBytes}) at ${this.byId.size} keys: raise maxBytes, or read the topic with a consumer`;
    return new DomainError('LIMIT_EXCEEDED', text, { retriable: false });
  }
}
