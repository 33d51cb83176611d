/**
 * The queues of one partition of the internal topic, by topic ID. A replay only collects each slot's latest value, and
 * a queue is decoded when it is opened.
 */
import { assert } from '@fleetmq/shared';
import type { Decision } from '../groups/requests.ts';
import { JobTable } from './job-table.ts';
import { snapshotOf } from './snapshot.ts';
import type { PendingRead } from './stored-pages.ts';
import { type ReplayOptions, StoredSlots } from './stored-slots.ts';
import type { QueueRecord } from './values.ts';

export class QueueCoordinator {
  /** The queues that are not open. */
  readonly #stored = new Map<string, StoredSlots>();
  readonly #open = new Map<string, JobTable>();
  readonly #replayedBytesMax: (queueCount: number) => number;
  readonly #options: ReplayOptions;

  /**
   * The pages of a queue that is not open are evicted beyond `replayedBytesMax`, which gets the number of such queues. `apply` then
   * needs each record's offset.
   */
  constructor(
    replayedBytesMax: (queueCount: number) => number = () => Number.POSITIVE_INFINITY,
    options: ReplayOptions = {},
  ) {
    this.#options = options;
    this.#replayedBytesMax = replayedBytesMax;
  }

  apply(record: QueueRecord, logOffset = 0): void {
    const { topicId, slot, value } = record;
    const table = this.#open.get(topicId);
    if (table !== undefined) {
      table.onStored(record, logOffset);
      return;
    }
    const stored = this.#stored.get(topicId) ?? new StoredSlots(this.#options);
    stored.set(slot, value, logOffset);
    this.#stored.set(topicId, stored);
    stored.evictDownTo(this.#replayedBytesMax(this.#stored.size));
    if (stored.logOffsets.size === 0) this.#stored.delete(topicId);
  }

  /** Yields what must be read back before a queue is opened, because `apply` had evicted pages that then changed. */
  *reads(topicId: string): Generator<PendingRead, void> {
    yield* this.#stored.get(topicId)?.reads() ?? [];
  }

  /** Delays need a finer timer than the host's, so each queue is advanced by its own. */
  expire(): Iterable<Decision<unknown, QueueRecord>> {
    return [];
  }

  /** The queues that have any state. */
  topicIds(): string[] {
    return [...this.#stored.keys(), ...this.#open.keys()];
  }

  /** Returns the queue's jobs, which are none for a new queue. Throws INVALID_REQUEST if they cannot be decoded. */
  open(topicId: string): JobTable {
    const table = this.#open.get(topicId) ?? new JobTable(topicId, this.#stored.get(topicId) ?? new StoredSlots());
    this.#stored.delete(topicId);
    this.#open.set(topicId, table);
    return table;
  }

  /** See `snapshotOf`. None of the queue's pages may be evicted. */
  snapshot(topicId: string, endOffsets: readonly number[]): Uint8Array[] {
    const values = this.#open.get(topicId)?.values() ?? new Map<number, Uint8Array>();
    const stored = this.#stored.get(topicId) ?? new StoredSlots();
    for (const slot of stored.logOffsets.keys()) {
      const value = stored.values.get(slot) ?? stored.pages.valueAt(slot);
      assert(value !== undefined, 'a snapshot needs every page');
      values.set(slot, value);
    }
    return snapshotOf(values, endOffsets);
  }

  /** Stores consecutive values of a snapshot. The queue must not have been opened yet. */
  restore(topicId: string, firstSlot: number, values: readonly Uint8Array[]): Decision<undefined, QueueRecord> {
    return { answer: undefined, records: values.map((value, index) => ({ topicId, slot: firstSlot + index, value })) };
  }

  /** Removes the state of a queue whose topic has been deleted. Its table must not be used again. */
  forget(topicId: string): Decision<undefined, QueueRecord> {
    const slots = this.#open.get(topicId)?.slots() ?? [...(this.#stored.get(topicId)?.logOffsets.keys() ?? [])];
    // If the tombstones cannot be appended, the slots must still be known at the next try.
    const left = new StoredSlots();
    for (const slot of slots) left.logOffsets.set(slot, 0);
    if (this.#open.delete(topicId)) this.#stored.set(topicId, left);
    return { answer: undefined, records: slots.map((slot) => ({ topicId, slot, value: undefined })) };
  }
}
