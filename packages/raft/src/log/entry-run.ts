/** Consecutive entries in memory, which follow a given index. Each operation costs only as much as the entries that it touches. */
import { assert, type LogIndex } from '@fleetmq/shared';
import { type Entry, entriesSize, entrySize } from '../values/entry.ts';
import { shift } from '../values/ids.ts';

export class EntryRun {
  /** Dropped entries leave empty slots at the start, until those are half of all. */
  #slots: (Entry | undefined)[] = [];
  #emptySlots = 0;
  #after: LogIndex;

  constructor(after: LogIndex) {
    this.#after = after;
  }

  /** The index before the first entry. */
  get after(): LogIndex {
    return this.#after;
  }

  /** The index of the last entry, or `after` if there is none. */
  get last(): LogIndex {
    return shift(this.#after, this.#slots.length - this.#emptySlots);
  }

  at(index: number): Entry | undefined {
    return this.#slots[this.#slotOf(index)];
  }

  /**
   * Continues `start` with the entries from `first` to `last`, while this run has them and the total fits into `maxBytes`. One entry
   * always fits.
   */
  collect(first: number, last: number, maxBytes: number, start: readonly Entry[] = []): Entry[] {
    const entries = [...start];
    let bytes = entriesSize(start);
    for (let index = first; index <= last; index++) {
      const entry = this.at(index);
      if (entry === undefined) break;
      bytes += entrySize(entry);
      if (bytes > maxBytes && entries.length > 0) break;
      entries.push(entry);
    }
    return entries;
  }

  /** Replaces everything from the first of these entries onward. If that is before this run, the run then starts with it. */
  overwrite(entries: readonly Entry[]): void {
    const [first] = entries;
    if (first === undefined) return;
    assert(
      first.index <= this.last + 1,
      () => `index ${first.index} does not continue a log that ends at ${this.last}`,
    );
    if (first.index <= this.#after) this.#after = shift(first.index, -1);
    this.#slots.length = this.#slotOf(first.index);
    for (const entry of entries) this.#slots.push(entry);
  }

  /** Drops the entries up to and including `index`, which must be one of them. */
  dropThrough(index: LogIndex): void {
    assert(this.at(index) !== undefined, () => `a log that ends at index ${this.last} cannot drop ${index}`);
    const end = this.#slotOf(index) + 1;
    this.#slots.fill(undefined, this.#emptySlots, end);
    this.#emptySlots = end;
    this.#after = index;
    if (2 * end < this.#slots.length) return;
    this.#slots = this.#slots.slice(end);
    this.#emptySlots = 0;
  }

  #slotOf(index: number): number {
    return this.#emptySlots + index - this.#after - 1;
  }
}
