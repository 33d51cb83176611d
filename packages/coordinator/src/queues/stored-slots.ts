/**
 * Collects the latest value of each slot of a queue that is not open. Most values are overwritten during a replay, so only
 * those that exceed a budget are decoded, oldest first, in order to evict them.
 */

import { isDomainError } from '@fleetmq/shared';
import { EvictedIds } from './evicted-ids.ts';
import { evictedPageOf, type PageSummary } from './evicted-page.ts';
import {
  attachmentKind,
  cursorsSlot,
  decodePage,
  openAttachment,
  type Page,
  updatedValueHeadBytes,
} from './record-codec.ts';

interface StoredSlot {
  /** The record's offset in the state log. */
  readonly logOffset: number;
  readonly value: Uint8Array | (Page & { readonly summary: PageSummary });
}

export class StoredSlots {
  readonly slots: Map<number, StoredSlot> = new Map();
  /** It is filled during the replay, because doing so at once would block the event loop for a second per million IDs. */
  readonly evictedIds: EvictedIds = new EvictedIds();
  /** The values that may yet be evicted, oldest first. */
  readonly #recent = new Map<number, Uint8Array>();
  #recentBytes = 0;

  /** An absent value deletes the slot. */
  set(slot: number, value: Uint8Array | undefined, logOffset: number): void {
    this.#forgetRecent(slot);
    this.evictedIds.delete(slot, idHashesOf(this.slots.get(slot)?.value));
    if (value === undefined) {
      this.slots.delete(slot);
      return;
    }
    this.slots.set(slot, { logOffset, value });
    this.#recent.set(slot, value);
    this.#recentBytes += value.length;
  }

  evictDownTo(bytesMax: number): void {
    if (this.#recentBytes <= bytesMax) return;
    for (const [slot, value] of this.#recent) {
      // Evicting more than necessary saves starting an iteration for every record.
      if (this.#recentBytes <= bytesMax / 2) return;
      this.#forgetRecent(slot);
      const { logOffset } = this.slots.get(slot) as StoredSlot;
      const kept = slot === cursorsSlot ? value : evicted(value);
      this.slots.set(slot, { logOffset, value: kept });
      this.evictedIds.add(slot, idHashesOf(kept));
    }
  }

  #forgetRecent(slot: number): void {
    this.#recentBytes -= this.#recent.get(slot)?.length ?? 0;
    this.#recent.delete(slot);
  }
}

function idHashesOf(value: StoredSlot['value'] | undefined): Uint32Array | undefined {
  return value instanceof Uint8Array ? undefined : value?.summary.idHashes;
}

function evicted(value: Uint8Array): StoredSlot['value'] {
  try {
    const kind = openAttachment(value)?.kind;
    if (kind === attachmentKind.updatedValue) return value.slice(0, updatedValueHeadBytes);
    if (kind !== undefined) return value;
    const { partition, number, jobs } = decodePage(value);
    // A replay has no clock, so the pages of overdue jobs are loaded once the queue is open.
    const page = evictedPageOf(jobs, 0);
    return page === undefined ? value : { partition, number, jobs: page.standIns, summary: page.summary };
  } catch (error) {
    // Opening the queue reports a malformed value, without failing the coordinator's other queues.
    if (isDomainError(error)) return value;
    throw error;
  }
}
