/** Copies a queue's stored state for a restore. It decodes one page at a time, because all of them need not fit in memory. */
import { cursorsSlot, decodeCursors, decodePage, encodeCursors, encodePage, openAttachment } from './record-codec.ts';
import { isTombstone, type Job } from './values.ts';

/** A copy whose partitions end at given offsets. Running jobs are available again there, since their workers belong to the original. */
export class QueueCopy {
  readonly #cursors: readonly number[];
  readonly #endOffsets: readonly number[];

  /** `cursors` is the original's first slot, which may be empty. */
  constructor(cursors: Uint8Array, endOffsets: readonly number[]) {
    this.#cursors = decodeCursors(cursors);
    this.#endOffsets = endOffsets;
  }

  /** The copy's first slot. */
  get cursors(): Uint8Array {
    return encodeCursors(this.#endOffsets.map((end, partition) => Math.min(this.#cursors[partition] ?? 0, end)));
  }

  /** Returns the copy of any other slot, or undefined if nothing of it remains. */
  of(value: Uint8Array): Uint8Array | undefined {
    if (openAttachment(value) !== undefined) return value;
    const page = decodePage(value);
    if (page.jobs.every((job) => this.#keeps(job) && job.lease === undefined)) return value;
    const jobs = page.jobs.filter((job) => this.#keeps(job)).map(withoutLease);
    return jobs.length === 0 ? undefined : encodePage({ ...page, jobs });
  }

  #keeps(job: Job): boolean {
    const isRead = job.offset < (this.#cursors[job.partition] ?? 0);
    const isStopping = job.isCancelled === true && job.state === 'acquired';
    return job.offset < (this.#endOffsets[job.partition] ?? 0) && (isRead || isTombstone(job)) && !isStopping;
  }
}

/** Returns all values of a `QueueCopy`, by slot. */
export function snapshotOf(stored: ReadonlyMap<number, Uint8Array>, endOffsets: readonly number[]): Uint8Array[] {
  const copy = new QueueCopy(stored.get(cursorsSlot) ?? new Uint8Array(0), endOffsets);
  const others = [...stored].flatMap(([slot, value]) => (slot === cursorsSlot ? [] : (copy.of(value) ?? [])));
  return [copy.cursors, ...others];
}

function withoutLease(job: Job): Job {
  return job.lease === undefined ? job : { ...job, state: 'available', lease: undefined };
}
