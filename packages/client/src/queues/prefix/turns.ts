/**
 * Decides which queue gets a worker's next free slot: the one that holds the fewest, and among those the one that has waited longest.
 *
 * A plain round robin would share the starts equally, so a queue with slow jobs would soon hold every slot. This rule shares the
 * slots, and still lets a single queue use all of them.
 *
 * Invariant: `assign` never hands out more slots than are free, and leaves none free while a queue wants one.
 */
import { assert, BusyMap } from '@fleetmq/shared';

export class Turns<Queue> {
  #slotCount: number;
  #heldCount = 0;
  readonly #held = new BusyMap<Queue, number>();
  /** How many slots each queue wants. The queue that has waited longest is first. */
  readonly #line = new BusyMap<Queue, number>();

  constructor(slotCount: number) {
    this.#slotCount = slotCount;
  }

  /** It is negative while queues hold slots that no longer exist. */
  get freeCount(): number {
    return this.#slotCount - this.#heldCount;
  }

  setSlotCount(slotCount: number): void {
    this.#slotCount = slotCount;
  }

  /** Sets how many more slots a queue can use. It keeps its place in line unless that is 0. */
  want(queue: Queue, count: number): void {
    assert(count >= 0, 'a queue wants a negative number of slots');
    if (count === 0) this.#line.delete(queue);
    else this.#line.set(queue, count);
  }

  /** Hands out the free slots, and returns how many each queue has received. */
  assign(): Map<Queue, number> {
    const assigned = new Map<Queue, number>();
    while (this.freeCount > 0 && this.#line.size > 0) {
      const queue = this.#next();
      const wanted = this.#line.get(queue) as number;
      this.#line.delete(queue);
      this.want(queue, wanted - 1);
      this.#change(queue, 1);
      assigned.set(queue, (assigned.get(queue) ?? 0) + 1);
    }
    return assigned;
  }

  /** Takes up to `count` free slots out of turn, for jobs that are already leased. Returns how many it has taken. */
  take(queue: Queue, count: number): number {
    const taken = Math.min(count, Math.max(0, this.freeCount));
    this.#change(queue, taken);
    return taken;
  }

  release(queue: Queue, count: number): void {
    this.#change(queue, -count);
  }

  /** The search ends at the first queue without a slot, so it visits at most one more queue than there are slots. */
  #next(): Queue {
    let next: Queue | undefined;
    let fewest = Number.POSITIVE_INFINITY;
    for (const queue of this.#line.keys()) {
      const held = this.#held.get(queue) ?? 0;
      if (held === 0) return queue;
      if (held >= fewest) continue;
      next = queue;
      fewest = held;
    }
    assert(next !== undefined, 'no queue is in line');
    return next;
  }

  #change(queue: Queue, change: number): void {
    const held = (this.#held.get(queue) ?? 0) + change;
    assert(held >= 0, 'a queue has released a slot that it did not hold');
    this.#heldCount += change;
    if (held === 0) this.#held.delete(queue);
    else this.#held.set(queue, held);
  }
}
