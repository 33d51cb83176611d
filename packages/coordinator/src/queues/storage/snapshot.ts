/** Copies a queue's stored state for a restore. It decodes one record at a time, because all of them need not fit in memory. */

import { isTombstone, type Job, jobState } from '../values.ts';
import { decodeChange, encodeChange, partNameOf } from './change-codec.ts';
import { cursorsSlot, decodeCursors, decodePage, encodeCursors, encodePage } from './record-codec.ts';

/**
 * Copies a queue whose partitions end at the given offsets in the restore. Its running jobs become pending again, because their
 * workers belong to the original queue.
 */
export class QueueCopy {
  readonly #cursors: readonly number[];
  readonly #endOffsets: readonly number[];

  /** `cursors` is the value of the original queue's first slot, which may be empty. */
  constructor(cursors: Uint8Array, endOffsets: readonly number[]) {
    this.#cursors = decodeCursors(cursors);
    this.#endOffsets = endOffsets;
  }

  /** The value of the copy's first slot. */
  get cursors(): Uint8Array {
    return encodeCursors(this.#endOffsets.map((end, partition) => Math.min(this.#cursors[partition] ?? 0, end)));
  }

  /**
   * Returns the copy of any other slot's value. A page is kept even if it loses all its jobs, because its change records may add
   * others.
   */
  of(value: Uint8Array): Uint8Array {
    const name = partNameOf(value);
    if (name === undefined) return value;
    if (name.isChange) return this.#copyChange(value);
    const page = decodePage(value);
    if (page.jobs.every((job) => this.#keeps(job) && job.lease === undefined)) return value;
    return encodePage({ ...page, jobs: this.#copyJobs(page.jobs) });
  }

  #copyChange(value: Uint8Array): Uint8Array {
    const { page, deletedOffsets, sameErrorOffsets } = decodeChange(value);
    const leftOut = page.jobs.filter((job) => !this.#keeps(job)).map(({ offset }) => offset);
    return encodeChange({
      page: { ...page, jobs: this.#copyJobs(page.jobs) },
      deletedOffsets: [...deletedOffsets, ...leftOut],
      sameErrorOffsets,
    });
  }

  #copyJobs(jobs: readonly Job[]): Job[] {
    return jobs.filter((job) => this.#keeps(job)).map(withoutLease);
  }

  #keeps(job: Job): boolean {
    const isRead = job.offset < (this.#cursors[job.partition] ?? 0);
    const isStopping = job.isCancelled === true && job.state === jobState.running;
    return job.offset < (this.#endOffsets[job.partition] ?? 0) && (isRead || isTombstone(job)) && !isStopping;
  }
}

/** Returns all values of a `QueueCopy`, by slot. */
export function snapshotOf(stored: ReadonlyMap<number, Uint8Array>, endOffsets: readonly number[]): Uint8Array[] {
  const copy = new QueueCopy(stored.get(cursorsSlot) ?? new Uint8Array(0), endOffsets);
  const others = [...stored].flatMap(([slot, value]) => (slot === cursorsSlot ? [] : [copy.of(value)]));
  return [copy.cursors, ...others];
}

/** Makes a running job pending. The interrupted attempt counts as an expired lease, and not as a failure. */
function withoutLease(job: Job): Job {
  if (job.lease === undefined) return job;
  return { ...job, state: jobState.pending, lease: undefined, expirations: job.expirations + 1 };
}
