/**
 * Finds the unread jobs with an ID for end users, who are too many to search the backlog one by one. Each record is read once,
 * when the first lookup needs it. The positions are only hints, because a transaction may abort.
 */

import type { JobPosition, Queue } from '@fleetmq/coordinator';
import { DomainError, type Logger, Semaphore } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared/internal';
import type { JobReader } from './job-reader.ts';

interface PartitionIds {
  /** In the order of each ID's last offset. */
  readonly offsets: Map<string, number[]>;
  nextOffset: number;
}

const entriesMax = 100_000;
/** The next lookup continues where one has stopped. */
const bytesPerLookupMax = 32 * 1_048_576;

export class BacklogIds {
  readonly #queue: Queue;
  readonly #readers: readonly JobReader[];
  readonly #logger: Logger;
  readonly #turns = new Semaphore(1);
  readonly #partitions = new Map<number, PartitionIds>();
  #entries = 0;
  #hasWarned = false;

  constructor(queue: Queue, readers: readonly JobReader[], logger: Logger) {
    this.#queue = queue;
    this.#readers = readers;
    this.#logger = logger;
  }

  /** Reads up to the ends that the readers know. Throws LIMIT_EXCEEDED or NOT_AVAILABLE. */
  update(): Promise<void> {
    return this.#turns.run(async () => {
      let bytes = 0;
      this.sweep();
      for (const [partition, reader] of this.#readers.entries()) {
        // A partition that cannot be read must not look empty.
        if (reader.problem !== undefined) throw new DomainError('NOT_AVAILABLE', reader.problem, { retryAfterMs: 250 });
        const ids = this.#partitions.get(partition) ?? { offsets: new Map(), nextOffset: 0 };
        this.#partitions.set(partition, ids);
        ids.nextOffset = Math.max(ids.nextOffset, this.#queue.table.cursor(partition));
        for (const end = reader.highWatermark; ids.nextOffset < end; bytes += await this.#read(reader, ids, end))
          this.#assertRoom(bytes);
      }
    });
  }

  positionsOf(id: string): JobPosition[] {
    return [...this.#partitions].flatMap(([partition, { offsets }]) =>
      (offsets.get(id) ?? []).map((offset) => ({ partition, offset })),
    );
  }

  /** Forgets the jobs that the queue has read, and all of a log that has been shortened. */
  sweep(): void {
    for (const [partition, ids] of this.#partitions) {
      const isShortened = (this.#readers[partition] as JobReader).highWatermark < ids.nextOffset;
      if (isShortened) ids.nextOffset = 0;
      for (const [id, offsets] of ids.offsets) {
        if (!isShortened && (offsets.at(-1) as number) >= this.#queue.table.cursor(partition)) break;
        ids.offsets.delete(id);
        this.#entries -= offsets.length;
      }
    }
    this.#hasWarned &&= this.#entries > 0;
  }

  async #read(reader: JobReader, ids: PartitionIds, end: number): Promise<number> {
    const { jobs, bytes, nextOffset } = await reader.peek(ids.nextOffset);
    for (const { fields } of jobs) {
      if (fields.id === '' || fields.offset >= end) continue;
      const offsets = ids.offsets.get(fields.id) ?? [];
      offsets.push(fields.offset);
      ids.offsets.delete(fields.id);
      ids.offsets.set(fields.id, offsets);
      this.#entries++;
    }
    ids.nextOffset = Math.min(nextOffset, end);
    return bytes;
  }

  #assertRoom(bytes: number): void {
    const hasRoom = this.#entries < entriesMax;
    if (hasRoom && bytes < bytesPerLookupMax) return;
    if (!this.#hasWarned)
      this.#logger.warn({ ids: this.#entries, bytes }, "the backlog is too long for end users' lookups by ID");
    this.#hasWarned = true;
    const text = "the backlog is too long to search for an ID: use the job's partition and offset";
    throw new LimitExceeded(text, { retriable: hasRoom });
  }
}
