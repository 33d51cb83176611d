/**
 * Maps job IDs to the offsets of one partition, in 8 bytes each. Only a hash of each ID is kept, so an offset may belong to another.
 * Entries are sorted in runs of consecutive offsets, which makes adding cheap and lets the oldest be dropped as a whole.
 */
import { hashOfId } from '@fleetmq/shared';

interface Run {
  readonly baseOffset: number;
  readonly lastOffset: number;
  /** Each is `hash * runOffsets + offset - baseOffset`, which fits in a double. */
  readonly entries: Float64Array;
}

export const idEntryBytes = 8;
const runEntries = 8_192;
const runOffsets = 2 ** 20;

export class IdOffsets {
  size = 0;
  readonly #runs: Run[] = [];
  /** The newest run, which is not sorted yet. */
  #open: number[] = [];
  #baseOffset = 0;
  #lastOffset = 0;

  /** Offsets must increase from call to call. */
  add(id: string, offset: number): void {
    if (this.#open.length > 0 && (this.#open.length >= runEntries || offset - this.#baseOffset >= runOffsets)) {
      const entries = Float64Array.from(this.#open).sort();
      this.#runs.push({ baseOffset: this.#baseOffset, lastOffset: this.#lastOffset, entries });
      this.#open = [];
    }
    if (this.#open.length === 0) this.#baseOffset = offset;
    this.#lastOffset = offset;
    this.#open.push(hashOfId(id) * runOffsets + (offset - this.#baseOffset));
    this.size++;
  }

  /** Returns the offsets in ascending order. */
  offsetsOf(id: string): number[] {
    const first = hashOfId(id) * runOffsets;
    const offsets: number[] = [];
    for (const { baseOffset, entries } of this.#runs) {
      for (let at = lowerBound(entries, first); (entries[at] ?? Number.NaN) < first + runOffsets; at++)
        offsets.push(baseOffset + ((entries[at] as number) - first));
    }
    for (const entry of this.#open)
      if (entry >= first && entry < first + runOffsets) offsets.push(this.#baseOffset + (entry - first));
    return offsets;
  }

  /** Drops the runs that end before this offset. */
  dropBefore(offset: number): void {
    while ((this.#runs[0]?.lastOffset ?? offset) < offset) this.size -= (this.#runs.shift() as Run).entries.length;
    if (this.#lastOffset < offset) [this.#open, this.size] = [[], 0];
  }
}

function lowerBound(entries: Float64Array, value: number): number {
  let [low, high] = [0, entries.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((entries[middle] as number) < value) low = middle + 1;
    else high = middle;
  }
  return low;
}
