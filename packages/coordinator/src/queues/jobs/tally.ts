/**
 * Counts a queue's completed jobs, and measures its recent rates. The count is stored as one varint, and only by `sample`, so
 * that completing a job needs no additional record.
 */
import type { JobTable } from '../storage/job-table.ts';
import { attachmentKind, attachmentWriter } from '../storage/record-codec.ts';
import type { QueueMoment } from '../values.ts';

export interface Throughput {
  readonly completedCount: number;
  readonly completedPerSecond: number;
  readonly failedPerSecond: number;
}

interface Sample {
  readonly nowMs: number;
  readonly completed: number;
  readonly failed: number;
}

const [sampleMs, windowMs] = [5_000, 60_000];

export class Tally {
  completed = 0;
  failed = 0;
  readonly #table: JobTable;
  /** Oldest first, and never empty. */
  readonly #samples: Sample[];
  #stored: number;
  #slot: number | undefined;

  constructor(table: JobTable, nowMs: number) {
    this.#table = table;
    for (const { slot, reader } of table.take(attachmentKind.tally))
      [this.#slot, this.completed] = [slot, reader.varint()];
    this.#stored = this.completed;
    this.#samples = [{ nowMs, completed: this.completed, failed: 0 }];
  }

  /** Call this about once a second. */
  sample({ nowMs }: QueueMoment): void {
    const { completed, failed } = this;
    const samples = this.#samples;
    if (nowMs >= (samples.at(-1) as Sample).nowMs + sampleMs) samples.push({ nowMs, completed, failed });
    while ((samples[1]?.nowMs ?? nowMs) <= nowMs - windowMs) samples.shift();
    if (completed === this.#stored) return;
    this.#stored = completed;
    this.#slot ??= this.#table.newSlot();
    this.#table.attach(this.#slot, () => attachmentWriter(attachmentKind.tally, 16).varint(completed).finish());
  }

  throughput(nowMs: number): Throughput {
    const oldest = this.#samples[0] as Sample;
    const seconds = Math.max(1, (nowMs - oldest.nowMs) / 1_000);
    return {
      completedCount: this.completed,
      completedPerSecond: (this.completed - oldest.completed) / seconds,
      failedPerSecond: (this.failed - oldest.failed) / seconds,
    };
  }
}
