/**
 * Collects the latest value of each slot of a queue that has not been opened. Beyond a budget, the oldest values are evicted. A
 * malformed value is kept as it is, so that only opening its own queue fails, and the coordinator's other queues keep working.
 */

import { isDomainError } from '@fleetmq/shared';
import { decodeIdBlock } from '../ids/id-block.ts';
import { ReplayedIds } from '../ids/id-segment.ts';
import { blockOf, evictBlock, type ResultBlock } from '../results/result-block.ts';
import { decodeResults } from '../results/result-codec.ts';
import { partNameOf } from './change-codec.ts';
import { attachmentKind, cursorsSlot, openAttachment, updatedValueHeadBytes } from './record-codec.ts';
import { type PendingRead, StoredPages } from './stored-pages.ts';

export interface ReplayOptions {
  /** Whether the replay evicts blocks of results too. By default they stay in memory. */
  readonly evictsResults?: boolean;
  /**
   * The clock that tells which delayed jobs are due. Without it, all count as delayed, and their pages are loaded again once the
   * queue is open.
   */
  readonly wallMs?: () => number;
}

/**
 * The most that one call evicts beyond what it must. Evicting a page decodes its jobs, so evicting many at once would create a
 * lot of garbage.
 */
const extraBytesMax = 131_072;

export class StoredSlots {
  /** By slot: the record's offset in the state log. */
  readonly logOffsets: Map<number, number> = new Map();
  readonly pages: StoredPages;
  /** The cursors and the attachments, by slot. */
  readonly values: Map<number, Uint8Array> = new Map();
  readonly evictedResults: Map<number, ResultBlock> = new Map();
  readonly ids: ReplayedIds = new ReplayedIds();
  /** The sizes of the values that may yet be evicted, oldest first. */
  readonly #recent = new Map<number, number>();
  #recentBytes = 0;
  readonly #evictsResults: boolean;

  constructor({ evictsResults = false, wallMs = () => 0 }: ReplayOptions = {}) {
    this.#evictsResults = evictsResults;
    this.pages = new StoredPages(wallMs);
  }

  /** Sets a slot's value, or deletes the slot if `value` is undefined. */
  set(slot: number, value: Uint8Array | undefined, logOffset: number): void {
    if (this.logOffsets.delete(slot)) {
      this.#forgetRecent(slot);
      this.pages.delete(slot);
      this.values.delete(slot);
      this.evictedResults.delete(slot);
      this.ids.delete(slot);
    }
    if (value === undefined) return;
    this.logOffsets.set(slot, logOffset);
    const name = slot === cursorsSlot ? undefined : unlessMalformed(() => partNameOf(value));
    if (name === undefined) this.values.set(slot, value);
    else this.pages.add(slot, name, value, logOffset);
    this.#recent.set(slot, value.length);
    this.#recentBytes += value.length;
  }

  evictDownTo(bytesMax: number): void {
    if (this.#recentBytes <= bytesMax) return;
    // Evicting more than necessary means that this loop need not run again for the next record.
    const targetBytes = bytesMax - Math.min(bytesMax / 2, extraBytesMax);
    for (const slot of this.#recent.keys()) {
      if (this.#recentBytes <= targetBytes) return;
      this.#forgetRecent(slot);
      if (slot !== cursorsSlot) unlessMalformed(() => this.#evict(slot));
    }
  }

  /** See `QueueCoordinator.reads`. */
  *reads(): Generator<PendingRead, void> {
    for (const { logOffsets, finish } of this.pages.reads())
      yield { logOffsets, finish: (values) => unlessMalformed(() => finish(values)) };
  }

  #evict(slot: number): void {
    const value = this.values.get(slot);
    if (value === undefined) {
      this.pages.evict(slot);
      return;
    }
    const opened = openAttachment(value);
    if (opened?.kind === attachmentKind.updatedValue) this.values.set(slot, value.slice(0, updatedValueHeadBytes));
    if (opened?.kind === attachmentKind.idBlock) {
      this.ids.add(slot, decodeIdBlock(opened.reader));
      this.values.delete(slot);
    }
    if (opened?.kind !== attachmentKind.results || !this.#evictsResults) return;
    const block = blockOf(slot, decodeResults(opened.reader));
    evictBlock(block);
    this.evictedResults.set(slot, block);
    this.values.delete(slot);
  }

  #forgetRecent(slot: number): void {
    this.#recentBytes -= this.#recent.get(slot) ?? 0;
    this.#recent.delete(slot);
  }
}

/** Whether the value belongs to the spilled IDs or the record of losses. */
export function isSpilled(value: Uint8Array): boolean {
  return (unlessMalformed(() => openAttachment(value))?.kind ?? 0) >= attachmentKind.idBlock;
}

function unlessMalformed<Result>(decode: () => Result): Result | undefined {
  try {
    return decode();
  } catch (error) {
    if (isDomainError(error)) return undefined;
    throw error;
  }
}
