/**
 * The records in a range of a partition's offsets, searchable by key. A block is open while records are added, and is then
 * sealed into a few flat arrays, which cost the garbage collector nothing per record. Keys are in the form of `toLatin1`.
 */
import { assert, concatBytes, type KeySelection, selectsKey } from '@fleetmq/shared';

export interface Match {
  readonly offset: number;
  readonly appendTimeMs: number;
  /** The record as subscribers get it. Undefined if its block has dropped its values. */
  readonly encoded: Uint8Array | undefined;
}

export interface KeyedRecord extends Match {
  /** Empty if the record has none. */
  readonly key: string;
  readonly encoded: Uint8Array;
  /** The offsets whose records of this key are erased, if this is an erasure marker that a fetch has returned. */
  readonly erased?: { readonly fromOffset: number; readonly toOffset: number } | undefined;
}

export interface Block {
  readonly from: number;
  /** Exclusive. */
  readonly to: number;
  /** A monotonic time before which none of its records was read. */
  readonly readAtMs: number;
  /** Returns the selected records from this offset on, in order. */
  select(selection: KeySelection, offset: number): Match[];
}

export const blockBytesMax = 1024 * 1024;

/** The memory of a record's objects in an open block, of its entries in a sealed one, and of a sealed block's objects. */
const overhead = { open: 200, sealed: 28, block: 1_500 };

export class OpenBlock implements Block {
  readonly from: number;
  readonly readAtMs: number;
  readonly records: KeyedRecord[] = [];
  to: number;
  bytes = 0;

  constructor(from: number, readAtMs: number) {
    this.from = from;
    this.to = from;
    this.readAtMs = readAtMs;
  }

  add(record: KeyedRecord): void {
    assert(record.offset >= this.to, 'the offsets of a block must increase');
    this.records.push(record);
    this.to = record.offset + 1;
    this.bytes += overhead.open + record.key.length + record.encoded.length;
  }

  select(selection: KeySelection, offset: number): Match[] {
    const { records } = this;
    const first = countWhile(records.length, (index) => (records[index] as KeyedRecord).offset < offset);
    return records.slice(first).filter(({ key }) => selectsKey(selection, key));
  }

  /** Returns the records at these offsets, which it must have. Unlike `select`, that takes no time for those of other keys. */
  pick(offsets: readonly number[]): Match[] {
    const { records } = this;
    return offsets.map((offset) => {
      const record = records[countWhile(records.length, (index) => (records[index] as KeyedRecord).offset < offset)];
      assert(record?.offset === offset, 'a feed reports only records that are in its block');
      return record;
    });
  }
}

export class SealedBlock implements Block {
  readonly from: number;
  readonly to: number;
  readonly readAtMs: number;
  readonly #offsets: Float64Array;
  readonly #appendTimes: Float64Array;
  readonly #keys: string;
  readonly #keyStarts: Uint32Array;
  /** The records' indexes, in the order of their keys. */
  readonly #byKey: Uint32Array;
  readonly #valueStarts: Uint32Array;
  #values: Uint8Array | undefined;

  constructor({ from, to, readAtMs, records }: OpenBlock) {
    this.from = from;
    this.to = to;
    this.readAtMs = readAtMs;
    const keys = records.map(({ key }) => key);
    const values = records.map(({ encoded }) => encoded);
    this.#offsets = new Float64Array(records.map(({ offset }) => offset));
    this.#appendTimes = new Float64Array(records.map(({ appendTimeMs }) => appendTimeMs));
    this.#keys = keys.join('');
    this.#keyStarts = startsOf(keys);
    this.#byKey = new Uint32Array(
      [...keys.keys()].sort((a, b) => ((keys[a] as string) < (keys[b] as string) ? -1 : 1)),
    );
    this.#values = concatBytes(values);
    this.#valueStarts = startsOf(values);
  }

  get bytes(): number {
    return overhead.block + overhead.sealed * this.#offsets.length + this.#keys.length + (this.#values?.length ?? 0);
  }

  dropValues(): void {
    this.#values = undefined;
  }

  select({ keys, prefixes }: KeySelection, offset: number): Match[] {
    const found = new Set<number>();
    const { length } = this.#byKey;
    const collect = (lowest: string, matches: (key: string) => boolean): void => {
      let rank = countWhile(length, (each) => this.#keyAt(each) < lowest);
      for (; rank < length && matches(this.#keyAt(rank)); rank++) found.add(this.#byKey[rank] as number);
    };
    for (const wanted of keys) collect(wanted, (key) => key === wanted);
    for (const prefix of prefixes) collect(prefix, (key) => key.startsWith(prefix));
    return [...found]
      .filter((index) => (this.#offsets[index] as number) >= offset)
      .sort((a, b) => a - b)
      .map((index) => ({
        offset: this.#offsets[index] as number,
        appendTimeMs: this.#appendTimes[index] as number,
        encoded: this.#values?.subarray(this.#valueStarts[index], this.#valueStarts[index + 1]),
      }));
  }

  #keyAt(rank: number): string {
    const index = this.#byKey[rank] as number;
    return this.#keys.slice(this.#keyStarts[index], this.#keyStarts[index + 1]);
  }
}

/** Returns where each item starts once they are joined, and then their total length. */
function startsOf(items: readonly { readonly length: number }[]): Uint32Array {
  const starts = new Uint32Array(items.length + 1);
  for (const [index, { length }] of items.entries()) starts[index + 1] = (starts[index] as number) + length;
  return starts;
}

/** A binary search for the number of leading indexes for which `holds` is true. */
export function countWhile(length: number, holds: (index: number) => boolean): number {
  let [low, high] = [0, length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
