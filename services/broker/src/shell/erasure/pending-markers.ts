/**
 * The markers from before a search whose records the log still has, so that the search can tell those records from the ones that
 * remain to be erased. Unlike the readers' markers, they leave out the search's own, so a retried call has the same count. A marker
 * that is missing here only makes the search count and erase its record again.
 */
import { MarkerSet } from '@fleetmq/log';
import type { FrameCursor } from '@fleetmq/record';
import { erasureAt } from '@fleetmq/record';
import type { Timer, Timers } from '@fleetmq/shared';
import type { ErasingLeader } from './erasing-leader.ts';

/** The markers are kept for a search's next call. */
const keptMs = 10_000;

const byLeader = new WeakMap<ErasingLeader['state'], PendingMarkers>();

export class PendingMarkers {
  /** The markers below this offset have been added or applied. */
  readTo = 0;
  readonly erased: MarkerSet = new MarkerSet();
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
  add(cursor: FrameCursor): void {
    this.readTo = Math.max(this.readTo, cursor.trailer.endOffset);
    const erasure = erasureAt(cursor);
    if (erasure !== undefined) this.erased.add(erasure);
  }
}
