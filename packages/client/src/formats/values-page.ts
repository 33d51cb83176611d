/**
 * Collects the newest value of each key within a memory limit. Pure. When the values outgrow the limit, the page gives
 * up its highest keys, so it is always exact for the range of keys that it still covers.
 */

import { erases } from '@fleetmq/record';
import { toLatin1 } from '@fleetmq/shared';
import type { ConsumedErasure } from '../consumer/erasure.ts';
import type { ConsumedRecord } from '../consumer/record.ts';

export type RawRecord = Pick<
  ConsumedRecord<unknown, unknown>,
  'partition' | 'offset' | 'timestampMs' | 'keyBytes' | 'valueBytes' | 'headers'
>;

export interface PageOptions {
  /** Only the keys that start with this text. */
  readonly prefix?: string | undefined;
  /** The `next` of the previous page. */
  readonly from?: string | undefined;
  /** Roughly the memory that the page may take. It always has room for one value. */
  readonly bytesMax: number;
}

/** Roughly the memory of the objects that hold a record, or one of its headers. */
const overhead = 1000;
/** The share of the limit that remains in use after a page has shrunk, so that it is not sorted for every record. */
const keptShare = 0.8;

export class ValuesPage {
  /** Where the next page starts. Undefined if this one covers all remaining keys. */
  next: string | undefined;
  keylessRecords = 0;
  /** By the key's bytes as Latin-1: its value in each partition, because partitions have no common order. */
  readonly #byKey = new Map<string, readonly RawRecord[]>();
  readonly #prefix: string;
  readonly #from: string;
  readonly #bytesMax: number;
  #bytes = 0;

  constructor({ prefix = '', from = '', bytesMax }: PageOptions) {
    this.#prefix = toLatin1(new TextEncoder().encode(prefix));
    this.#from = from;
    this.#bytesMax = bytesMax;
  }

  /** The number of keys that have values in several partitions. */
  get splitKeys(): number {
    return [...this.#byKey.values()].filter(({ length }) => length > 1).length;
  }

  apply(record: RawRecord): void {
    const { keyBytes } = record;
    if (keyBytes === undefined) {
      this.keylessRecords++;
      return;
    }
    const key = toLatin1(keyBytes);
    if (key < this.#from || (this.next !== undefined && key >= this.next) || !key.startsWith(this.#prefix)) return;
    const others = this.#byKey.get(key)?.filter(({ partition }) => partition !== record.partition) ?? [];
    this.#set(key, record.valueBytes === undefined ? others : others.concat(copyOf(record)));
    if (this.#bytes > this.#bytesMax) this.#shrink();
  }

  erase(erasure: ConsumedErasure<unknown>): void {
    const key = toLatin1(erasure.keyBytes);
    const isKept = ({ partition, offset }: RawRecord): boolean =>
      partition !== erasure.partition || !erases(erasure, offset);
    this.#set(key, this.#byKey.get(key)?.filter(isKept) ?? []);
  }

  /** Sorted by the bytes of their keys, and then by partition. */
  records(): RawRecord[] {
    const keys = [...this.#byKey.keys()].sort();
    return keys.flatMap((key) => [...(this.#byKey.get(key) ?? [])].sort((a, b) => a.partition - b.partition));
  }

  #set(key: string, records: readonly RawRecord[]): void {
    for (const record of this.#byKey.get(key) ?? []) this.#bytes -= sizeOf(record);
    for (const record of records) this.#bytes += sizeOf(record);
    if (records.length === 0) this.#byKey.delete(key);
    else this.#byKey.set(key, records);
  }

  #shrink(): void {
    const keys = [...this.#byKey.keys()].sort();
    while (keys.length > 1 && this.#bytes > this.#bytesMax * keptShare) {
      this.next = keys.pop() as string;
      this.#set(this.next, []);
    }
  }
}

/** A consumed record would keep its whole response in memory. */
function copyOf({ partition, offset, timestampMs, keyBytes, valueBytes, headers }: RawRecord): RawRecord {
  return {
    partition,
    offset,
    timestampMs,
    keyBytes: keyBytes && new Uint8Array(keyBytes),
    valueBytes: valueBytes && new Uint8Array(valueBytes),
    headers: headers.map(({ key, value }) => ({ key, value: new Uint8Array(value) })),
  };
}

function sizeOf({ keyBytes, valueBytes, headers }: RawRecord): number {
  const size = overhead + 2 * (keyBytes?.length ?? 0) + (valueBytes?.length ?? 0);
  return headers.reduce((total, { key, value }) => total + overhead + key.length + value.length, size);
}
