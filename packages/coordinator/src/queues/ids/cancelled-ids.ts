/**
 * Keeps the duplicates of a cancelled job from running. Cancelling a job frees its ID, but a job with that ID that is already in
 * the backlog must not run in its place. Each entry therefore has the partitions' end offsets at the time of the cancellation,
 * and applies only to jobs below them. Comparing times instead could drop a job that was added just after the cancellation.
 *
 * An entry is stored as a `fleetmq.storage.v1.CancelledJobId`.
 */
import { CancelledJobIdField } from '@fleetmq/gen/fields';
import { jobIdBytesMax, readBytes, readText, visitFields } from '@fleetmq/shared';
import type { JobTable } from '../storage/job-table.ts';
import { attachmentKind, attachmentWriter, decodeCursors, encodeCursors } from '../storage/record-codec.ts';
import type { NewJob } from '../values.ts';

export class CancelledIds {
  readonly #table: JobTable;
  readonly #entries = new Map<string, { readonly slot: number; readonly ends: readonly number[] }>();

  constructor(table: JobTable) {
    this.#table = table;
    for (const { slot, reader } of table.take(attachmentKind.cancelledId)) {
      let id = '';
      visitFields(reader, (field) => {
        if (field === CancelledJobIdField.id) id = readText(reader, 'id', jobIdBytesMax);
        else if (field === CancelledJobIdField.ends)
          this.#entries.set(id, { slot, ends: decodeCursors(readBytes(reader, 'ends')) });
      });
    }
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Whether this job was already in the backlog when another job with its ID was cancelled. */
  covers({ id, partition, offset }: Pick<NewJob, 'id' | 'partition' | 'offset'>): boolean {
    return id !== '' && offset < (this.#entries.get(id)?.ends[partition] ?? 0);
  }

  /** Returns the highest end offset that any entry has for the partition. */
  endOf(partition: number): number {
    return [...this.#entries.values()].reduce((most, { ends }) => Math.max(most, ends[partition] ?? 0), 0);
  }

  add(id: string, endOffsets: readonly number[]): void {
    const known = this.#entries.get(id);
    const ends = endOffsets.map((end, partition) => Math.max(end, known?.ends[partition] ?? 0));
    if (id !== '' && ends.some((end, partition) => end > this.#table.cursor(partition)))
      this.#store(id, known?.slot ?? this.#table.newSlot(), ends);
  }

  /** Call this when a partition's log has been truncated, because new jobs will reuse the offsets from `endOffset` on. */
  truncate(partition: number, endOffset: number): void {
    for (const [id, { slot, ends }] of this.#entries)
      if ((ends[partition] ?? 0) > endOffset) this.#store(id, slot, ends.with(partition, endOffset));
  }

  /** Deletes the entries whose backlogs have been read, and will not be read again after a failover. */
  sweep(): void {
    for (const [id, { slot, ends }] of this.#entries) {
      if (ends.some((end, partition) => this.#table.mayBeRead({ partition, offset: end - 1 }))) continue;
      this.#entries.delete(id);
      this.#table.detach(slot);
    }
  }

  #store(id: string, slot: number, ends: readonly number[]): void {
    this.#entries.set(id, { slot, ends });
    this.#table.attach(slot, () =>
      attachmentWriter(attachmentKind.cancelledId)
        .textField(CancelledJobIdField.id, id)
        .bytesField(CancelledJobIdField.ends, encodeCursors(ends))
        .finish(),
    );
  }
}
