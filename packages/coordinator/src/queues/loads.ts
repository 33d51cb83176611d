/** Says how to load a slot of the state log, and what the queue's own work is waiting for. Steps say that in operations.ts. */
import type { Countdowns } from './countdowns.ts';
import { logOffsetsOf } from './paging.ts';
import type { QueueState } from './queue-memory.ts';
import type { PendingRead } from './stored-pages.ts';
import { slotsToLoad } from './table-page.ts';
import type { QueueMoment, StandIn } from './values.ts';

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

  /** Returns the slots for the work that `Queue.advance` and eviction have had to leave. Each call names only the next ones. */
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

  /** Returns how to load a slot, unless it is in memory. Finishing does nothing if what is evicted has changed meanwhile. */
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
