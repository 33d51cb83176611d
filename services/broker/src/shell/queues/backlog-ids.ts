/**
 * Indexes the IDs of a queue's unread jobs. Each record is read once, when the first lookup needs it, and only while a caller
 * waits. The positions are hints, because IDs can share a hash and a transaction may abort.
 */

import type { JobPosition, MemoryPool, NewJob, PoolMember, QueueLimits, SafeQueue } from '@fleetmq/coordinator';
import { isDomainError, LimitExceeded, type Logger, Semaphore } from '@fleetmq/shared';
import { IdOffsets, idEntryBytes } from '../../domain/id-offsets.ts';
import type { JobReader } from './job-reader.ts';

interface PartitionIds {
  readonly offsets: IdOffsets;
  nextOffset: number;
}

export interface IdSearch {
  readonly signal: AbortSignal;
  /** Whether the jobs that do not fit in the index are searched too. End users are too many for that. */
  readonly scans: boolean;
}

interface BacklogIdsOptions {
  readonly limits: QueueLimits;
  readonly pool: MemoryPool;
  readonly logger: Logger;
}

const memoryShare = 1 / 8;
const scanBytesMax = 256 * 1_048_576;

export class BacklogIds implements PoolMember, Disposable {
  readonly cachedBytes = 0;
  readonly #pool: MemoryPool;
  readonly #queue: SafeQueue;
  readonly #readers: readonly JobReader[];
  readonly #bytesMax: number;
  readonly #logger: Logger;
  readonly #turns = new Semaphore(1);
  readonly #partitions = new Map<number, PartitionIds>();
  #grantedBytes = Number.POSITIVE_INFINITY;
  #hasWarned = false;
  #isDisposed = false;

  constructor(queue: SafeQueue, readers: readonly JobReader[], { limits, pool, logger }: BacklogIdsOptions) {
    this.#queue = queue;
    this.#readers = readers;
    this.#pool = pool;
    this.#bytesMax = memoryShare * (limits.memoryBytes ?? Number.POSITIVE_INFINITY);
    this.#logger = logger;
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#account();
  }

  get neededBytes(): number {
    return this.#size * idEntryBytes;
  }

  get #entriesMax(): number {
    return Math.min(this.#bytesMax, this.#grantedBytes) / idEntryBytes;
  }

  #account(): void {
    if (this.#isDisposed || this.#size === 0) this.#pool.leave(this);
    else this.#grantedBytes = this.#pool.update(this).backlogBytes;
  }

  get #size(): number {
    return [...this.#partitions.values()].reduce((sum, { offsets }) => sum + offsets.size, 0);
  }

  /**
   * Returns the positions of the unread jobs that may have this ID, by partition and offset. Throws LIMIT_EXCEEDED, NOT_AVAILABLE
   * or the signal's reason.
   */
  async positionsOf(id: string, search: IdSearch): Promise<JobPosition[]> {
    // A partition that cannot be read must not look empty.
    await Promise.all(this.#readers.map((reader) => reader.findEnd()));
    const find = async (): Promise<JobPosition[]> => {
      this.sweep();
      const found: JobPosition[][] = [];
      const budget = { bytes: search.scans ? scanBytesMax : 0 };
      for (const partition of this.#readers.keys()) {
        const offsets = await this.#offsetsOf(id, partition, budget, search.signal);
        const cursor = this.#queue.table.cursor(partition);
        found.push(offsets.flatMap((offset) => (offset < cursor ? [] : { partition, offset })));
      }
      return found.flat();
    };
    return await this.#turns.run(find, undefined, search.signal);
  }

  /** Whether another unread job may have this one's ID. It returns false if the backlog has too many IDs to tell. */
  async isRepeated({ id, partition, offset }: NewJob, signal: AbortSignal): Promise<boolean> {
    if (offset >= (this.#partitions.get(partition)?.nextOffset ?? 0)) {
      if (this.#size >= this.#entriesMax) return false;
      try {
        await this.positionsOf(id, { signal, scans: false });
      } catch (error) {
        if (!isDomainError(error) || error.code !== 'LIMIT_EXCEEDED') throw error;
      }
    }
    if (this.#size >= this.#entriesMax) return false;
    return [...this.#partitions.values()].flatMap(({ offsets }) => offsets.offsetsOf(id)).length > 1;
  }

  /** Forgets the jobs that the queue has read, and all of a log that has been shortened. */
  sweep(): void {
    for (const [partition, ids] of this.#partitions) {
      if ((this.#readers[partition] as JobReader).highWatermark < ids.nextOffset) this.#partitions.delete(partition);
      else ids.offsets.dropBefore(this.#queue.table.cursor(partition));
    }
    this.#hasWarned &&= this.#size > 0;
    this.#account();
  }

  async #offsetsOf(id: string, partition: number, budget: { bytes: number }, signal: AbortSignal): Promise<number[]> {
    const reader = this.#readers[partition] as JobReader;
    const ids = this.#partitions.get(partition) ?? { offsets: new IdOffsets(), nextOffset: 0 };
    this.#partitions.set(partition, ids);
    ids.nextOffset = Math.max(ids.nextOffset, this.#queue.table.cursor(partition));
    const scanned: number[] = [];
    for (let [from, end] = [ids.nextOffset, reader.highWatermark]; from < end;) {
      signal.throwIfAborted();
      const fits = from === ids.nextOffset && this.#size < this.#entriesMax;
      if (!fits) this.#assertMayScan(budget.bytes);
      const { jobs, bytes, nextOffset } = await reader.peek(from);
      for (const { fields } of jobs) {
        if (fields.id === '' || fields.offset >= end) continue;
        if (fits) ids.offsets.add(fields.id, fields.offset);
        else if (fields.id === id) scanned.push(fields.offset);
      }
      from = Math.min(nextOffset, end);
      if (fits) ids.nextOffset = from;
      else budget.bytes -= bytes;
      this.#account();
    }
    return ids.offsets.offsetsOf(id).concat(scanned);
  }

  #assertMayScan(bytesLeft: number): void {
    const setting = 'queues.memory-bytes';
    if (!this.#hasWarned) this.#logger.warn({ ids: this.#size, setting }, "the index of the backlog's job IDs is full");
    this.#hasWarned = true;
    if (bytesLeft > 0) return;
    const text = `the backlog has too many IDs to search (see ${setting}): use the job's partition and offset`;
    throw new LimitExceeded(text, { retriable: false });
  }
}
