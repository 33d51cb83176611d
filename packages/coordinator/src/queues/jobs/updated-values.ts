/**
 * Keeps the values that handlers have saved with `updateValue`, which replace those in the queue's log. Each value stays on disk,
 * in a slot of its own. Its record has seven varints, in the order of `readHead`, followed by the value's bytes.
 *
 * Invariant: a value is deleted only after its job is stored as finished, so that no failover can run the job with its older
 * value.
 */
import { assert, type WireReader } from '@fleetmq/shared';
import { updatedValueBytes } from '../memory/memory.ts';
import type { JobTable } from '../storage/job-table.ts';
import { attachmentKind, attachmentWriter, openAttachment, updatedValueHeadBytes } from '../storage/record-codec.ts';
import type { Job, JobPosition } from '../values.ts';

export interface UpdatedValue extends JobPosition {
  readonly slot: number;
  readonly addedMs: number;
  /** The attempt and `leaseRequestId` together identify the lease under which the value was saved. */
  readonly attempt: number;
  readonly leaseRequestId: number;
  readonly requestId: number;
  readonly length: number;
}

const sweptMax = 50_000;

export class UpdatedValues {
  readonly #table: JobTable;
  readonly #entries = new Map<string, UpdatedValue>();
  /** The position at which the last sweep stopped. */
  #swept: Iterator<UpdatedValue, undefined> = this.#entries.values();

  constructor(table: JobTable) {
    this.#table = table;
    for (const { slot, reader } of table.take(attachmentKind.updatedValue)) {
      const entry = readHead(slot, reader);
      this.#entries.set(nameOf(entry), entry);
    }
  }

  get bytes(): number {
    return this.#entries.size * updatedValueBytes;
  }

  /** The number of calls of `sweep` that are sure to examine every value, wherever the last call stopped. */
  get sweepsPerRound(): number {
    return this.#entries.size === 0 ? 0 : Math.ceil(this.#entries.size / sweptMax) + 2;
  }

  get(job: Job): UpdatedValue | undefined {
    const entry = this.#entries.size === 0 ? undefined : this.#entries.get(nameOf(job));
    // If the log has lost a job, another job has reused its offset, and must not get its value.
    return entry?.addedMs === job.addedMs ? entry : undefined;
  }

  /** Replaces the value of a running job, unless a later request of its lease has done so. */
  set(job: Job, value: Uint8Array, requestId: number): void {
    assert(job.lease !== undefined, 'only a running job can get a new value');
    const { partition, offset, addedMs, attempt } = job;
    const leaseRequestId = job.lease.requestId;
    const known = this.#entries.get(nameOf(job));
    const isSameLease = known?.attempt === attempt && known.leaseRequestId === leaseRequestId;
    if (isSameLease && known.requestId > requestId) return;
    const slot = known?.slot ?? this.#table.newSlot();
    const { length } = value;
    this.#entries.set(nameOf(job), { slot, partition, offset, addedMs, attempt, leaseRequestId, requestId, length });
    this.#table.attach(slot, () => {
      const writer = attachmentWriter(attachmentKind.updatedValue, updatedValueHeadBytes + length);
      for (const field of [partition, offset, addedMs, attempt, leaseRequestId, requestId, length])
        writer.varint(field);
      return writer.raw(value).finish();
    });
  }

  /** Deletes the values of finished jobs. Each call examines at most `sweptMax` values. */
  sweep(): void {
    for (let count = 0; count < sweptMax; count++) {
      const { value: entry } = this.#swept.next();
      if (entry === undefined) {
        this.#swept = this.#entries.values();
        return;
      }
      if (this.#table.isUnfinished(entry) || this.#table.hasChangeAt(entry)) continue;
      this.#entries.delete(nameOf(entry));
      this.#table.detach(entry.slot);
    }
  }
}

/** Returns the job's value from the record in its slot. */
export function updatedValueOf(stored: Uint8Array): Uint8Array {
  const opened = openAttachment(stored);
  assert(opened?.kind === attachmentKind.updatedValue, "a slot does not hold a job's value");
  return stored.subarray(stored.length - readHead(0, opened.reader).length);
}

function readHead(slot: number, reader: WireReader): UpdatedValue {
  return {
    slot,
    partition: reader.varint(),
    offset: reader.varint(),
    addedMs: reader.varint(),
    attempt: reader.varint(),
    leaseRequestId: reader.varint(),
    requestId: reader.varint(),
    length: reader.varint(),
  };
}

function nameOf({ partition, offset }: JobPosition): string {
  return `${partition}:${offset}`;
}
