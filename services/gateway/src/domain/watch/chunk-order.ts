/**
 * Decides which records of a job's stream its reader gets. Each run has its own key, so the runs can arrive in any order, and a
 * worker that has lost its lease can still be writing.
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
  /** Whether a chunk of this run is missing. The later ones are held back, and a rerun may still replace them all. */
  hasGap: boolean;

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
    }
    const chunks: Item[] = [];
    for (const record of records.filter(({ run, isChunk }) => run === latestRun && isChunk)) {
      this.hasGap ||= record.index !== undefined && record.index !== this.count + 1;
      if (this.hasGap) break;
      chunks.push(record);
      this.count++;
    }
    return { isReset, chunks };
  }
}
