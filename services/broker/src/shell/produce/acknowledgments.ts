/**
 * Completes the produce requests that wait for acknowledgments on one replica, and chooses the error when these do not
 * arrive. After an append, no error says that nothing was written unless that is certain (P5).
 */
import { assert, DomainError } from '@fleetmq/shared';
import type { AckRule } from '../../domain/custom-acks.ts';
import type { PartitionState } from '../../domain/partition.ts';
import { AckQueue, type AckWaiter } from './ack-queue.ts';

export interface AcknowledgmentsOptions {
  readonly state: PartitionState;
  /** Requests that may wait under one rule. */
  readonly waitersMax: number;
  /** Somebody waits, until then by the monotonic clock: `expire` has to be called. */
  readonly onWaiting: (deadlineMs: number) => void;
}

export class Acknowledgments {
  readonly #options: AcknowledgmentsOptions;
  readonly #queue: AckQueue;

  constructor(options: AcknowledgmentsOptions) {
    this.#options = options;
    this.#queue = new AckQueue(options.waitersMax);
  }

  /** Requests that wait. */
  get size(): number {
    return this.#queue.size;
  }

  /** Whether one more may wait. To be asked before the append. */
  hasRoom(rule: AckRule): boolean {
    return this.#queue.hasRoom(rule);
  }

  /** Waits for the ack of an append that has been made. `done` may be called before this returns. */
  wait(rule: AckRule, waiter: AckWaiter): void {
    const { leader } = this.#options.state;
    assert(leader !== undefined, 'a replica that is not the leader accepted an append');
    if (leader.ackPoint(rule) >= waiter.endOffset) waiter.done(undefined);
    else if (this.#queue.add(rule, waiter)) this.#options.onWaiting(waiter.deadlineMs);
    else waiter.done(outcomeUnknown('too many requests are waiting for acknowledgments on this partition'));
  }

  /** Followers, the disk or the controllers have confirmed something. */
  advance(): void {
    const { leader } = this.#options.state;
    if (leader !== undefined) this.#queue.advance((rule) => leader.ackPoint(rule));
  }

  /** The earliest deadline that is left; infinity: nobody waits. */
  expire(nowMs: number): number {
    return this.#queue.expire(nowMs, () => outcomeUnknown('timed out waiting for acknowledgments'));
  }

  /** Another leader epoch has begun. */
  onEpoch(): void {
    // Thousands may change their leaders at once, and to make an error takes longer than all the rest: only for who waits.
    if (this.size > 0) this.#queue.fail(outcomeUnknown("the partition's leader changed"));
  }

  /** What lies behind `durableEnd` is gone from the log, for the reason given; others may have it up to `exposedEnd`. */
  onRolledBack(durableEnd: number, exposedEnd: number, error: DomainError): void {
    const unknown = outcomeUnknown('the leader ran out of disk space, but followers may have the records');
    this.#queue.fail(unknown, (_, { endOffset }) => endOffset > durableEnd && endOffset <= exposedEnd);
    this.#queue.fail(error, (_, { endOffset }) => endOffset > durableEnd);
  }

  /** Those who wait for the watermark are told at once when it has to stand still (P4). */
  checkInsync(): void {
    const { leader } = this.#options.state;
    if (leader === undefined || !leader.isBelowMinInsync || this.size === 0) return;
    this.#queue.fail(leader.notEnoughReplicasAfterAppend(), (rule) => rule.kind === 'committed');
  }
}

function outcomeUnknown(why: string): DomainError {
  return new DomainError('TIMEOUT', `${why}; the outcome of the write is unknown`, { outcomeUnknown: true });
}
