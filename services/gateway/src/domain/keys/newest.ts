/**
 * Merges the newest records of several partitions into one page, by the time at which they were stored.
 *
 * Invariant: the page has a partition's newest records without a gap, so one offset per partition says where older ones end.
 */
import { assert } from '@fleetmq/shared';
import type { KeyedRecord } from './block.ts';

export interface PlacedRecord {
  readonly partition: number;
  readonly record: KeyedRecord;
}

interface Candidate extends PlacedRecord {
  /** A new leader's clock may be behind, so this is never later than that of a newer record in the partition. */
  readonly timeMs: number;
}

export class NewestPage {
  readonly #limit: number;
  readonly #bytesMax: number;
  /** Newest first. If a record has been found that does not fit, it is the last. */
  #candidates: Candidate[] = [];
  #fitting = 0;
  readonly #oldest = new Map<number, Candidate>();

  /** The newest record always fits. */
  constructor(limit: number, bytesMax: number) {
    this.#limit = limit;
    this.#bytesMax = bytesMax;
  }

  /** Oldest first. */
  get records(): PlacedRecord[] {
    return this.#candidates.slice(0, this.#fitting).reverse();
  }

  get hasOlder(): boolean {
    return this.#candidates.length > this.#fitting;
  }

  /** Adds a partition's next older records, newest first. */
  add(partition: number, records: readonly KeyedRecord[]): void {
    if (records.length === 0) return;
    for (const record of records) {
      const newer = this.#oldest.get(partition);
      assert(newer === undefined || record.offset < newer.record.offset, 'records must come newest first');
      const candidate = { partition, record, timeMs: Math.min(record.appendTimeMs, newer?.timeMs ?? Infinity) };
      this.#oldest.set(partition, candidate);
      this.#candidates.push(candidate);
    }
    this.#candidates.sort(compareNewestFirst);
    this.#fitting = this.#countFitting();
    this.#candidates = this.#candidates.slice(0, this.#fitting + 1);
  }

  /** Whether a still older record of the partition could change the page. */
  needsMoreOf(partition: number): boolean {
    const oldest = this.#oldest.get(partition);
    const leftOut = this.#candidates[this.#fitting];
    return oldest === undefined || leftOut === undefined || compareNewestFirst(oldest, leftOut) < 0;
  }

  #countFitting(): number {
    let bytes = 0;
    for (const [index, { record }] of this.#candidates.entries()) {
      bytes += record.encoded.length;
      if (index === this.#limit || (index > 0 && bytes > this.#bytesMax)) return index;
    }
    return this.#candidates.length;
  }
}

function compareNewestFirst(a: Candidate, b: Candidate): number {
  return b.timeMs - a.timeMs || a.partition - b.partition || b.record.offset - a.record.offset;
}
