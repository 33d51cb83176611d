/**
 * The committed markers whose records a leader's log still has, so that a search can tell those records from the ones that remain
 * to be erased. A marker that is missing here only makes the search count and erase its record again.
 */
import { type FrameCursor, readBatchHeader } from '@fleetmq/record';
import { erasureOf } from '@fleetmq/record/internal';
import type { Timer, Timers } from '@fleetmq/shared';
import { toLatin1 } from '@fleetmq/shared/internal';
import type { ErasingLeader } from './erasing-leader.ts';

/** The memory for one partition's markers, and what each takes besides its key. */
const bytesMax = 8 * 1024 * 1024;
const markerBytes = 32;
/** The markers are kept for a search's next call. */
const keptMs = 10_000;

const byLeader = new WeakMap<ErasingLeader['state'], PendingMarkers>();

export class PendingMarkers {
  /** The markers below this offset have been added or applied. */
  readTo = 0;
  /** The offsets of the records that have a marker of their own. */
  readonly #singles = new Set<number>();
  /** For each key, the offset below which all its records are erased. */
  readonly #erasedTo = new Map<string, number>();
  #bytes = 0;
  #expiry: Timer | undefined;

  static of({ state }: ErasingLeader): PendingMarkers {
    return byLeader.get(state) ?? new PendingMarkers();
  }

  /** Keeps the markers for a while if the search has more calls to make, and otherwise frees them. */
  release({ state }: ErasingLeader, timers: Timers, isNeededAgain: boolean): void {
    this.#expiry?.cancel();
    byLeader.delete(state);
    if (!isNeededAgain) return;
    byLeader.set(state, this);
    this.#expiry = timers.after(keptMs, () => byLeader.delete(state));
  }

  /** Adds the next frame's marker, if it is one. */
  add({ bytes, batchStart, end, trailer }: FrameCursor): void {
    this.readTo = Math.max(this.readTo, trailer.endOffset);
    if (trailer.recordCount > 0 || this.#bytes >= bytesMax) return;
    const erasure = erasureOf(readBatchHeader(bytes, batchStart, end));
    if (erasure === undefined) return;
    this.#bytes += markerBytes;
    if (erasure.fromOffset > 0) {
      this.#singles.add(erasure.fromOffset);
      return;
    }
    const key = toLatin1(erasure.key);
    this.#erasedTo.set(key, Math.max(erasure.toOffset, this.#erasedTo.get(key) ?? 0));
    this.#bytes += markerBytes + key.length;
  }

  /** The key is in the form of `toLatin1`. */
  covers(key: string, offset: number): boolean {
    return this.#singles.has(offset) || offset < (this.#erasedTo.get(key) ?? 0);
  }
}
