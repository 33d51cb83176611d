/**
 * Completes the produce requests that wait for acknowledgments on one replica, and chooses the error when these do not
 * arrive. After an append, no error says that nothing was written unless that is certain (P5).
 */
import { assert, DomainError, shortageOf } from '@fleetmq/shared';
import type { AckRule } from '../../domain/custom-acks.ts';
import type { PartitionState } from '../../domain/partition.ts';
import { AckQueue, type AckWaiter } from './ack-queue.ts';

export interface AcknowledgmentsOptions {
  readonly state: PartitionState;
  /** The maximum number of waiting requests per ack rule. */
  readonly waitersMax: number;
  /** Called when a request starts waiting. `expire` must run at this monotonic time. */
  readonly onWaiting: (deadlineMs: number) => void;
}

export class Acknowledgments {
  readonly #options: AcknowledgmentsOptions;
  readonly #queue: AckQueue;

  constructor(options: AcknowledgmentsOptions) {
    this.#options = options;
    this.#queue = new AckQueue(options.waitersMax);
  }

  /** The number of waiting requests. */
  get size(): number {
    return this.#queue.size;
  }

  /** Whether another request may wait. Check this before the append. */
  hasRoom(rule: AckRule): boolean {
    return this.#queue.hasRoom(rule);
  }

  /** Waits for the acknowledgment of a completed append. `done` may be called before this returns. */
  wait(rule: AckRule, waiter: AckWaiter): void {
    const { leader } = this.#options.state;
    assert(leader !== undefined, 'a replica that is not the leader accepted an append');
    if (leader.ackPoint(rule) >= waiter.endOffset) waiter.done(undefined);
    else if (this.#queue.add(rule, waiter)) this.#options.onWaiting(waiter.deadlineMs);
    else waiter.done(outcomeUnknown('too many requests are waiting for acknowledgments on this partition'));
  }

  /** Call this when followers, the disk or the controllers have confirmed something. */
  advance(): void {
    const { leader } = this.#options.state;
    if (leader !== undefined) this.#queue.advance((rule) => leader.ackPoint(rule));
  }

  /** Times out overdue requests. Returns the earliest remaining deadline, or infinity if nothing is waiting. */
  expire(nowMs: number): number {
    return this.#queue.expire(nowMs, () => outcomeUnknown('timed out waiting for acknowledgments'));
  }

  /** Call this when a new leader epoch begins. */
  onEpoch(): void {
    // Create the error only if a request is waiting. Thousands of partitions may change leader at once, and creating an
    // error costs more than everything else.
    if (this.size > 0) this.#queue.fail(outcomeUnknown("the partition's leader changed"));
  }

  /**
   * Fails the requests past `durableEnd`, which were rolled back because of `error`. Followers may still have the
   * records up to `exposedEnd`, so the outcome of those is unknown.
   */
  onRolledBack(durableEnd: number, exposedEnd: number, error: DomainError): void {
    const state = shortageOf(error)?.state ?? 'ran out of disk space';
    const unknown = outcomeUnknown(`the leader ${state}, but followers may have the records`);
    this.#queue.fail(unknown, (_, { endOffset }) => endOffset > durableEnd && endOffset <= exposedEnd);
    this.#queue.fail(error, (_, { endOffset }) => endOffset > durableEnd);
  }

  /** Immediately fails the requests that wait for the high watermark if the ISR is too small for it to advance (P4). */
  checkInsync(): void {
    const { leader } = this.#options.state;
    if (leader === undefined || !leader.isBelowMinInsync || this.size === 0) return;
    this.#queue.fail(leader.notEnoughReplicasAfterAppend(), (rule) => rule.kind === 'committed');
  }
}

function outcomeUnknown(why: string): DomainError {
  return new DomainError('TIMEOUT', `${why}; the outcome of the write is unknown`, { outcomeUnknown: true });
}
