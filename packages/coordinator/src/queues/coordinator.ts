/**
 * Holds the state of all queues in one partition of the state log, by topic ID. While a broker replays that log, this only
 * collects the latest value of each slot. A queue's values are decoded when the queue is opened.
 */
import { assert } from '@fleetmq/shared';
import type { Decision } from '../groups/requests.ts';
import { JobTable } from './storage/job-table.ts';
import { snapshotOf } from './storage/snapshot.ts';
import type { PendingRead } from './storage/stored-pages.ts';
import { type ReplayOptions, StoredSlots } from './storage/stored-slots.ts';
import type { QueueRecord } from './values.ts';

export class QueueCoordinator {
  /** The stored values of the queues that have not been opened. */
  readonly #stored = new Map<string, StoredSlots>();
  readonly #open = new Map<string, JobTable>();
  readonly #replayedBytesMax: (queueCount: number) => number;
  readonly #options: ReplayOptions;

  /**
   * `replayedBytesMax` gets the number of unopened queues, and returns how many bytes each may keep during the replay. Pages
   * beyond that are evicted, so `apply` must then get each record's offset.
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
    const stored = this.#stored.getOrInsertComputed(topicId, () => new StoredSlots(this.#options));
    stored.set(slot, value, logOffset);
    stored.evictDownTo(this.#replayedBytesMax(this.#stored.size));
    if (stored.logOffsets.size === 0) this.#stored.delete(topicId);
  }

  /**
   * Yields the reads of the state log that must finish before the queue is opened. They are for the pages that changed again
   * after the replay had evicted them.
   */
  *reads(topicId: string): Generator<PendingRead, void> {
    yield* this.#stored.get(topicId)?.reads() ?? [];
  }

  /** Does nothing. Delays need a finer timer than the one that calls this, so the broker advances each queue with its own. */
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

  /** Returns a copy of the queue's state for a restore (see `snapshotOf`). None of the queue's pages may be evicted. */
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

  /**
   * Returns the records that store a snapshot's values, in consecutive slots from `firstSlot` on. The queue must not be open yet.
   */
  restore(topicId: string, firstSlot: number, values: readonly Uint8Array[]): Decision<undefined, QueueRecord> {
    return { answer: undefined, records: values.map((value, index) => ({ topicId, slot: firstSlot + index, value })) };
  }

  /** Removes the state of a queue whose topic has been deleted. Its table must not be used again. */
  forget(topicId: string): Decision<undefined, QueueRecord> {
    const slots = this.#open.get(topicId)?.slots() ?? [...(this.#stored.get(topicId)?.logOffsets.keys() ?? [])];
    // The slots stay known until their deletions are stored, so that a failed append can be retried.
    const left = new StoredSlots();
    for (const slot of slots) left.logOffsets.set(slot, 0);
    if (this.#open.delete(topicId)) this.#stored.set(topicId, left);
    return { answer: undefined, records: slots.map((slot) => ({ topicId, slot, value: undefined })) };
  }
}
