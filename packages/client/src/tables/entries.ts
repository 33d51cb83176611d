/**
 * The contents of a table: the newest value of each key. Pure. It never keeps a view of a fetched batch, and never
 * skips a current record without reporting it. The contents depend neither on the order in which partitions are read
 * nor on whether they have been compacted, so all tables of a topic agree.
 *
 * Records of different partitions have no order, so a key that has values in two partitions has no newest one. It
 * counts as absent until all but one are deleted.
 */

import { erases } from '@fleetmq/record';
import { DomainError, isDomainError, toLatin1 } from '@fleetmq/shared';
import type { ConsumedErasure } from '../consumer/erasure.ts';
import type { ConsumedRecord } from '../consumer/record.ts';
import { escapeText } from '../values/escape.ts';
import { codec, type Serde } from '../values/serde.ts';
import { describeThrown } from '../values/thrown.ts';
import { InvalidRecordError } from './invalid-record.ts';
import type { TableSettings } from './options.ts';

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

type Position = Pick<InvalidRecordError, 'partition' | 'offset' | 'keyBytes'>;
type RawRecord = Position & Pick<ConsumedRecord<unknown, unknown>, 'valueBytes'>;
type Settings<Key, Value> = Pick<TableSettings<Key, Value>, 'topic' | 'key' | 'value' | 'maxBytes' | 'onInvalid'>;
type Changes<Key, Value> = TableChange<Key, Value>[] | undefined;

const entryOverhead = 128;
const nonAscii = /[\u0080-\uffff]/;
/** A load that finds more is probably using the wrong codec, and reports them without reading on. */
const deferredFaultsMax = 1_000;

export const partitionerAdvice =
  'either partitions were added or writers use different partitioners (librdkafka and kcat need partitioner=murmur2_random)';

/** What a record counts toward `maxBytes`. */
export function sizeOf(key: Uint8Array, value: Uint8Array | undefined): number {
  return value === undefined ? 0 : key.length + value.length + entryOverhead;
}

/** Returns a decoder whose result shares no memory with its input. Protobuf's `bytes` fields, for one, would. */
export function copyingDecoder<Value>(serde: Serde<Value>): (bytes: Uint8Array) => Value {
  const isText = serde.decode === codec.string.decode || serde.decode === codec.json().decode;
  return isText ? serde.decode : (bytes) => serde.decode(new Uint8Array(bytes));
}

export class Entries<Key, Value> {
  /** A key's ID is its bytes as Latin-1, because a Map compares byte arrays by identity. */
  readonly byId: Map<string, Entry<Key, Value>> = new Map();
  /** The keys that have values in several partitions, which are not in `byId`. */
  readonly #split = new Map<string, readonly Entry<Key, Value>[]>();
  /** During the load, by partition and ID: the undecodable records that no later record has replaced yet. */
  #deferred: Map<string, InvalidRecordError> | undefined = new Map();
  /** Without `onInvalid`, by partition and ID: the keys whose current value was skipped, which no update may replace. */
  readonly #undecodable = new Map<string, Omit<Entry<Key, Value>, 'key' | 'value'>>();
  readonly #settings: Settings<Key, Value>;
  readonly #decodeKey: (bytes: Uint8Array) => Key;
  readonly #decodeValue: (bytes: Uint8Array) => Value;
  /** An ASCII string is then its own ID. */
  readonly #hasStringKeys: boolean;
  readonly #isShared: boolean;
  #bytes = 0;
  #hasDecoded = false;
  #skipped = 0;

  /** `isShared` means that end users may write the values, so that even a table of only invalid ones has to open. */
  constructor(settings: Settings<Key, Value>, isShared = false) {
    this.#isShared = isShared;
    this.#settings = settings;
    this.#decodeKey = copyingDecoder(settings.key);
    this.#decodeValue = copyingDecoder(settings.value);
    this.#hasStringKeys = settings.key === (codec.string as Serde<unknown>);
  }

  /** How much the entries may still grow. */
  get spareBytes(): number {
    return this.#settings.maxBytes - this.#bytes;
  }

  find(key: Key): Entry<Key, Value> | undefined {
    const isOwnId = this.#hasStringKeys && typeof key === 'string' && !nonAscii.test(key);
    return this.byId.get(isOwnId ? key : toLatin1(this.#settings.key.encode(key)));
  }

  /** Returns the key's entry in each partition that has one. */
  copiesOf(id: string): readonly Entry<Key, Value>[] {
    const entry = this.byId.get(id);
    return entry === undefined ? (this.#split.get(id) ?? []) : [entry];
  }

  /** Throws an InvalidRecordError if the key only seems absent, because its value was skipped without `onInvalid`. */
  assertDecodable(partition: number, id: string, keyBytes: Uint8Array): void {
    const skipped = this.#undecodable.get(`${partition} ${id}`);
    if (skipped === undefined) return;
    throw this.#faultOf(
      { ...skipped, keyBytes },
      'cannot be decoded, so it cannot be updated: set() or delete() the key',
    );
  }

  /** Applies a record, and adds its effect to `changes`. Throws LIMIT_EXCEEDED, or what reporting a record throws. */
  apply(record: RawRecord, changes: Changes<Key, Value>): void {
    const { keyBytes, partition } = record;
    if (keyBytes === undefined) {
      this.#report(this.#faultOf(record, 'has no key'));
      return;
    }
    const id = toLatin1(keyBytes);
    if (this.#deferred?.size) this.#deferred.delete(`${partition} ${id}`);
    if (this.#undecodable.size > 0) this.#forgetUndecodable(`${partition} ${id}`);
    const entry = this.#decode(record, id, keyBytes);
    const before = this.copiesOf(id);
    const copies = before.filter((copy) => copy.partition !== partition);
    const [elsewhere] = copies;
    const isRepair = entry === undefined && copies.length < before.length;
    if (elsewhere !== undefined && !isRepair && this.#deferred === undefined) this.#reportSplit(record, elsewhere);
    if (entry !== undefined) copies.push(entry);
    this.#replace(id, before, copies, changes);
  }

  /** Removes the key if its current record is among the erased ones. */
  erase(erasure: ConsumedErasure<unknown>, changes: Changes<Key, Value>): void {
    const { keyBytes, partition, offset } = erasure;
    const id = toLatin1(keyBytes);
    const slot = `${partition} ${id}`;
    const copy = this.copiesOf(id).find((each) => each.partition === partition);
    const current = copy ?? this.#undecodable.get(slot) ?? this.#deferred?.get(slot);
    if (current !== undefined && erases(erasure, current.offset))
      this.apply({ partition, offset, keyBytes, valueBytes: undefined }, changes);
  }

  /** Reports the invalid records that are still current. From now on, they are reported as they arrive. */
  finishLoad(): void {
    this.#reportDeferred();
    this.#deferred = undefined;
    for (const [id, [first, ...others]] of this.#split) {
      const keyBytes = Uint8Array.from(id, (character) => character.charCodeAt(0));
      for (const other of others) this.#reportSplit({ ...other, keyBytes }, first as Entry<Key, Value>);
    }
  }

  /** Removes the entries whose record is before the start of its partition's log. */
  dropBefore(startOffsets: readonly number[], changes: Changes<Key, Value>): void {
    const isKept = ({ partition, offset }: Omit<Position, 'keyBytes'>): boolean =>
      offset >= (startOffsets[partition] as number);
    for (const [id, entry] of this.byId) if (!isKept(entry)) this.#replace(id, [entry], [], changes);
    for (const [id, copies] of this.#split) this.#replace(id, copies, copies.filter(isKept), changes);
    for (const [slot, skipped] of this.#undecodable) if (!isKept(skipped)) this.#forgetUndecodable(slot);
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
   * Returns undefined for a tombstone, and for a skipped record too: compaction removes the value before it, so a table
   * that is opened later would not have that value either.
   */
  #decode(record: RawRecord, id: string, keyBytes: Uint8Array): Entry<Key, Value> | undefined {
    const { valueBytes, partition, offset } = record;
    if (valueBytes === undefined) return undefined;
    try {
      const key = this.#hasStringKeys && !nonAscii.test(id) ? (id as Key) : this.#decodeKey(keyBytes);
      const value = this.#decodeValue(valueBytes);
      this.#hasDecoded = true;
      return { key, value, partition, offset, size: sizeOf(keyBytes, valueBytes) };
    } catch (cause) {
      if (this.#settings.onInvalid === undefined) {
        const size = keyBytes.length + entryOverhead;
        this.#undecodable.set(`${partition} ${id}`, { partition, offset, size });
        this.#bytes += size;
      }
      const fault = this.#faultOf(record, `cannot be decoded (${describeThrown(cause)})`, cause);
      if (this.#deferred === undefined) this.#report(fault);
      else if (this.#deferred.set(`${partition} ${id}`, fault).size > deferredFaultsMax) this.#reportDeferred();
      return undefined;
    }
  }

  #replace(
    id: string,
    before: readonly Entry<Key, Value>[],
    after: readonly Entry<Key, Value>[],
    changes: Changes<Key, Value>,
  ): void {
    for (const { size } of before) this.#bytes -= size;
    for (const { size } of after) this.#bytes += size;
    if (this.spareBytes < 0) throw this.#tooLarge();
    const old = before.length === 1 ? before[0] : undefined;
    const entry = after.length === 1 ? after[0] : undefined;
    if (entry === undefined) this.byId.delete(id);
    else this.byId.set(id, entry);
    if (after.length > 1) this.#split.set(id, after);
    else if (before.length > 1) this.#split.delete(id);
    const changed = entry ?? old;
    if (changed !== undefined && entry !== old) {
      changes?.push({ key: changed.key, value: entry?.value, previous: old?.value });
    }
  }

  #forgetUndecodable(slot: string): void {
    this.#bytes -= this.#undecodable.get(slot)?.size ?? 0;
    this.#undecodable.delete(slot);
  }

  #reportDeferred(): void {
    const [first] = this.#deferred?.values() ?? [];
    // A wrong codec must not look like an empty table.
    if (first !== undefined && !this.#isShared && !this.#hasDecoded && this.#undecodable.size > 1) {
      const reason = `cannot be decoded (${describeThrown(first.cause)}), and neither can any other: check the codecs, or set onInvalid to open the table regardless`;
      throw this.#faultOf(first, reason, first.cause);
    }
    for (const fault of this.#deferred?.values() ?? []) this.#report(fault);
    this.#deferred?.clear();
  }

  #reportSplit(record: Position, { partition }: Entry<Key, Value>): void {
    const reason = `belongs to a key that is also in partition ${partition}: ${partitionerAdvice}; a table's delete() removes the key from all partitions`;
    this.#report(this.#faultOf(record, reason));
  }

  #faultOf({ partition, offset, keyBytes }: Position, reason: string, cause?: unknown): InvalidRecordError {
    return new InvalidRecordError({ topic: this.#settings.topic, partition, offset, keyBytes }, reason, cause);
  }

  /** Warns of the first record, the tenth, the hundredth and so on, and in a shared table of all up to the tenth. */
  #warn({ message }: InvalidRecordError): void {
    this.#skipped++;
    const isDue = Number.isInteger(Math.log10(this.#skipped)) || (this.#isShared && this.#skipped < 10);
    if (!isDue) return;
    console.warn(
      `fleetmq: a table skipped a record (${this.#skipped} so far; onInvalid receives each): ${escapeText(message)}`,
    );
  }

  #report(fault: InvalidRecordError): void {
    const { onInvalid = () => this.#warn(fault) } = this.#settings;
    try {
      onInvalid(fault);
    } catch (cause) {
      if (isDomainError(cause)) throw cause;
      throw new DomainError('UNKNOWN_ERROR', `onInvalid failed: ${describeThrown(cause)}`, { cause });
    }
  }

  #tooLarge(): DomainError {
    const { topic, maxBytes } = this.#settings;
    const text = `the table of ${topic} reached ${this.#bytes} bytes, which exceeds maxBytes (${maxBytes}): raise maxBytes, or read the topic with a consumer`;
    return new DomainError('LIMIT_EXCEEDED', text, { retriable: false });
  }
}
