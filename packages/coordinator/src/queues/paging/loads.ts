/**
 * Tells the broker how to load an evicted page or block from the state log, and which ones the queue's background work is waiting
 * for. What a caller's request needs is declared in operations.ts.
 */

import type { QueueState } from '../memory/queue-memory.ts';
import type { Countdowns } from '../scheduling/countdowns.ts';
import type { PendingRead } from '../storage/stored-pages.ts';
import { slotsToLoad } from '../storage/table-page.ts';
import type { QueueMoment, StandIn } from '../values.ts';
import { logOffsetsOf } from './paging.ts';

interface QueueParts extends QueueState {
  readonly countdowns: Countdowns;
  dueStandIns(): StandIn[];
}

export class Loads {
  readonly #queue: QueueParts;
  readonly #moment: () => QueueMoment;

  constructor(queue: QueueParts, moment: () => QueueMoment) {
    this.#queue = queue;
    this.#moment = moment;
  }

  /**
   * Returns the slots that must be loaded before `Queue.advance` and eviction can continue. It returns only the next few, so call
   * it again after loading them.
   */
  maintenance(overdueMax = 1): number[] {
    const { table, index, results, countdowns } = this.#queue;
    const [unfolded] = table.unfolded;
    const [block] = results.awaited;
    const { overdue } = index.schedule;
    const standIns = this.#queue
      .dueStandIns()
      .flatMap((each) => (each.heap === overdue ? overdue.firsts(overdueMax) : each));
    const due = standIns.map((standIn) => table.pageAt(standIn));
    return [...due, countdowns.awaitedPage(this.#moment().nowMs), unfolded, block].flatMap(slotsToLoad);
  }

  /**
   * Returns the read that loads a slot, or undefined if it is in memory. If the slot has been loaded or evicted again by the time
   * the read finishes, its result is ignored.
   */
  read(slot: number): PendingRead | undefined {
    const { table, paging, results, spilledIds } = this.#queue;
    const page = table.evictedAt(slot);
    const block = results.index.evicted.get(slot);
    const summary = (page ?? block)?.summary;
    if (summary === undefined) return spilledIds.read(slot);
    return {
      logOffsets: page === undefined ? [table.logOffsetOf(slot)] : logOffsetsOf(table, page),
      finish: ([value, ...changes]) => {
        if (page?.summary === summary) paging.load(slot, value as Uint8Array, changes);
        if (block?.summary === summary) results.load(block, value as Uint8Array);
      },
    };
  }
}
