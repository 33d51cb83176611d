/**
 * Decides which records of a job's stream its reader gets. Each run has its own key, so the runs can arrive in any order, and a
 * worker that has lost its lease can still be writing. The chunks of one run can arrive out of order too, if added partitions have moved
 * its key.
 *
 * Invariant: since its last reset, the reader has the chunks of one run, in order and without a gap, and that run is the latest seen.
 */
import type { ChunkCursor } from './feeds.ts';

export interface StreamRecord {
  readonly run: number;
  /** False for the marker with which a run starts. */
  readonly isChunk: boolean;
  /** The chunk's number in its run, from 1, if its writer has given one. */
  readonly index: number | undefined;
}

export interface Delivery<Item> {
  /** The reader must first discard the chunks that it has. */
  readonly isReset: boolean;
  readonly chunks: Item[];
}

export class ChunkOrder {
  run: number;
  count: number;
  /** Whether a chunk of this run was passed over, because an earlier one was missing. A rerun may still replace them all. */
  hasGap: boolean;
  #highestIndex = 0;

  constructor(from?: Pick<ChunkCursor, 'run' | 'count' | 'hasGap'>) {
    this.run = from?.run ?? 0;
    this.count = from?.count ?? 0;
    this.hasGap = from?.hasGap ?? false;
  }

  take<Item extends StreamRecord>(records: readonly Item[]): Delivery<Item> {
    const latestRun = records.reduce((latest, { run }) => Math.max(latest, run), this.run);
    const isReset = latestRun > this.run && this.count > 0;
    if (latestRun > this.run) {
      this.run = latestRun;
      this.count = 0;
      this.hasGap = false;
      this.#highestIndex = 0;
    }
    const chunks: Item[] = [];
    for (const record of records.filter(({ run, isChunk }) => run === latestRun && isChunk)) {
      const index = indexOf(record);
      this.#highestIndex = Math.max(this.#highestIndex, index ?? 0);
      this.hasGap ||= index !== undefined && index > this.count + 1;
      const isNext = index === undefined ? !this.hasGap : index === this.count + 1;
      if (!isNext) continue;
      chunks.push(record);
      this.count++;
    }
    return { isReset, chunks };
  }

  /** Call this when all of the job's records have been taken again from the start, which may have closed the gap. */
  endRereading(): void {
    this.hasGap = this.#highestIndex !== this.count;
  }
}

/** An invalid number becomes a gap that never closes, so that its chunk is not dropped as a duplicate. */
function indexOf({ index }: StreamRecord): number | undefined {
  const isValid = index === undefined || (Number.isInteger(index) && index > 0);
  return isValid ? index : Number.POSITIVE_INFINITY;
}
