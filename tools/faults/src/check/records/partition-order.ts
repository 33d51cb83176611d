/**
 * The known offsets of one log, in order: those that were polled or have a binding acknowledgment. Transaction markers
 * and compaction leave gaps, so the checks use ranks. An offset's rank is the number of smaller known offsets.
 *
 * A record is required if no reader may skip it. That excludes records before the log start, records superseded by key
 * in a compacted topic, and records that may have been aborted.
 */
import { none } from './columns.ts';
import { collectOffsets, type KnownOffsets } from './known-offsets.ts';
import type { Ledger, Partition } from './ledger.ts';
import type { Rules } from './rules.ts';

export class PartitionOrder {
  /** The values at each offset that holds more than one. */
  readonly conflicts: ReadonlyMap<number, ReadonlySet<number>>;
  /** The highest polled offset, or -1 if nothing was polled, and the operation that polled it. */
  readonly highestRead: { readonly offset: number; readonly reader: number };
  readonly #offsets: Float64Array;
  /** The value at each rank. */
  readonly #values: Uint32Array;
  /** For each rank, the number of required records below it. */
  readonly #required: Uint32Array;
  /** For each rank, the earliest time at which a required record was known at or above it. */
  readonly #newerSinceMs: Float64Array;

  constructor(ledger: Ledger, rules: Rules, partition: Partition) {
    const places = collectOffsets(ledger, rules, partition);
    this.#offsets = distinctOffsets(places);
    this.highestRead = highestReadOf(places);
    const { values, knownMs, conflicts } = this.#settle(places);
    this.#values = values;
    this.conflicts = conflicts;
    const superseded = rules.isCompacted(partition) ? supersededOf(ledger, rules, partition, values) : undefined;
    const start = rules.logStart(partition);
    const isRequired = (rank: number): boolean => {
      const isThere = (this.#offsets[rank] as number) >= start && superseded?.has(rank) !== true;
      return isThere && rules.isCommitted(values[rank] as number);
    };
    this.#required = new Uint32Array(values.length + 1);
    this.#newerSinceMs = new Float64Array(values.length + 1).fill(Number.POSITIVE_INFINITY);
    for (let rank = 0; rank < values.length; rank++) {
      this.#required[rank + 1] = (this.#required[rank] as number) + (isRequired(rank) ? 1 : 0);
    }
    for (let rank = values.length - 1; rank >= 0; rank--) {
      const newerMs = this.#newerSinceMs[rank + 1] as number;
      this.#newerSinceMs[rank] = isRequired(rank) ? Math.min(newerMs, knownMs[rank] as number) : newerMs;
    }
  }

  /** Counts the required records strictly between two offsets. */
  requiredBetween(after: number, before: number): number {
    const passed =
      (this.#required[this.#rankOf(before)] as number) - (this.#required[this.#rankOf(after + 1)] as number);
    return Math.max(0, passed);
  }

  isRequired(offset: number): boolean {
    return this.requiredBetween(offset - 1, offset + 1) > 0;
  }

  /** Returns the first `countMax` required values strictly between two offsets, in order. */
  valuesBetween(after: number, before: number, countMax: number): readonly number[] {
    const found: number[] = [];
    for (let rank = this.#rankOf(after + 1); rank < this.#rankOf(before) && found.length < countMax; rank++) {
      if (this.isRequired(this.#offsets[rank] as number)) found.push(this.#values[rank] as number);
    }
    return found;
  }

  /** Returns when a required record past `offset` first became known, or Infinity if there is none. */
  newerSinceMs(offset: number): number {
    return this.#newerSinceMs[this.#rankOf(offset + 1)] as number;
  }

  #rankOf(offset: number): number {
    const offsets = this.#offsets;
    // Most logs have no gaps.
    const guess = offset - (offsets[0] ?? 0);
    if (guess >= 0 && offsets[guess] === offset) return guess;
    let low = 0;
    let high = offsets.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((offsets[middle] as number) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #settle({ value, offset, knownMs }: KnownOffsets) {
    const ranks = this.#offsets.length;
    const values = new Uint32Array(ranks).fill(none);
    const since = new Float64Array(ranks).fill(Number.POSITIVE_INFINITY);
    const conflicts = new Map<number, Set<number>>();
    for (let row = 0; row < value.length; row++) {
      const rank = this.#rankOf(offset.at(row));
      since[rank] = Math.min(since[rank] as number, knownMs.at(row));
      const other = values[rank] as number;
      if (other === none) values[rank] = value.at(row);
      else if (other !== value.at(row)) {
        conflicts.getOrInsertComputed(offset.at(row), () => new Set([other])).add(value.at(row));
      }
    }
    return { values, knownMs: since, conflicts };
  }
}

function distinctOffsets({ offset }: KnownOffsets): Float64Array {
  const sorted = new Float64Array(offset.length);
  for (let row = 0; row < offset.length; row++) sorted[row] = offset.at(row);
  sorted.sort();
  return sorted.filter((each, position) => position === 0 || each !== sorted[position - 1]);
}

function highestReadOf({ offset, reader }: KnownOffsets): PartitionOrder['highestRead'] {
  let highest = { offset: -1, reader: none };
  for (let row = 0; row < offset.length; row++) {
    const isRead = reader.at(row) !== none;
    if (isRead && offset.at(row) > highest.offset) highest = { offset: offset.at(row), reader: reader.at(row) };
  }
  return highest;
}

/**
 * Returns the ranks of records that have a later record with the same key, or are tombstones that may have expired. A
 * record that may have been aborted supersedes nothing, unless it is such a tombstone, because then a READ_COMMITTED
 * reader can no longer tell whether it was committed.
 */
function supersededOf(ledger: Ledger, rules: Rules, partition: Partition, values: Uint32Array): ReadonlySet<number> {
  const later = hiddenTombstones(ledger, rules, partition, values);
  const superseded = new Set<number>();
  for (let rank = values.length - 1; rank >= 0; rank--) {
    const value = values[rank] as number;
    const key = ledger.values.key.at(value);
    const isExpired = rules.isExpired(value);
    const counts = rules.isCommitted(value) || (isExpired && mayBeCommitted(ledger, value));
    if (key === none || !counts) continue;
    if (later.has(key) || isExpired) superseded.add(rank);
    later.add(key);
  }
  return superseded;
}

/** Returns the keys that may have been deleted by a tombstone that expired unread, so that its offset is unknown. */
function hiddenTombstones(ledger: Ledger, rules: Rules, partition: Partition, seen: Uint32Array): Set<number> {
  const placed = new Set(seen);
  const keys = new Set<number>();
  const { key } = ledger.values;
  for (let value = 0; value < key.length; value++) {
    const isHere = rules.isExpired(value) && ledger.partitionOf(value) === partition && !placed.has(value);
    if (isHere && mayBeCommitted(ledger, value)) keys.add(key.at(value));
  }
  return keys;
}

function mayBeCommitted(ledger: Ledger, value: number): boolean {
  return ledger.certaintyOf(ledger.values.sender.at(value)) !== 'fail';
}
