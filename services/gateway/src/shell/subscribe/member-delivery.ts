/**
 * Holds one response of a leader, and passes it on to a group member as fast as the member's window allows (domain/delivery-window.ts).
 * The member gets no record from before its start, and none of a partition that has been revoked.
 */
import { assert, type Clock, type Lease } from '@fleetmq/shared';
import type { MemberPartitions } from '../../domain/member-partitions.ts';
import type { PartitionResult } from '../../domain/subscription.ts';
import { HeldResult } from './held-result.ts';

/** Views into an upstream's message, and the lease on its buffer. */
export interface News {
  readonly fields: readonly Uint8Array[];
  readonly lease: Lease | undefined;
}

export class MemberDelivery {
  /** Called when the window has become full. */
  onBlocked: (() => void) | undefined;
  readonly #partitions: MemberPartitions;
  readonly #clock: Clock;
  /** A result that was sent in part moves to the end, so that the partitions take turns. */
  #held: HeldResult[] = [];
  #lease: Lease | undefined;
  #heldSinceMs = 0;
  #isBlocked = false;

  constructor(partitions: MemberPartitions, clock: Clock) {
    this.#partitions = partitions;
    this.#clock = clock;
  }

  get isHolding(): boolean {
    return this.#held.length > 0;
  }

  get heldMs(): number {
    return this.isHolding ? this.#clock.monotonicMs() - this.#heldSinceMs : 0;
  }

  /** Whether records are waiting for the member's commits. */
  get isBlocked(): boolean {
    return this.#isBlocked && this.isHolding;
  }

  /** Takes over the lease. */
  hold(results: readonly PartitionResult[], lease: Lease | undefined): void {
    assert(!this.isHolding, 'a delivery holds one response at a time');
    this.#held = results.map((result) => new HeldResult(result));
    this.#lease = lease;
    this.#heldSinceMs = this.#clock.monotonicMs();
  }

  /** Drops the records of the partitions that the member no longer reads. Their errors are still delivered. */
  dropUnread(): void {
    this.#held = this.#held.filter(
      ({ result }) => result.code !== 'OK' || this.#partitions.sentOf(result) !== undefined,
    );
    this.#releaseIfDone();
  }

  /** Returns the next response, or undefined if there is none now. If it returns a promise, call it again once that has settled. */
  take(): News | Promise<void> | undefined {
    const [first] = this.#held;
    if (first === undefined) return undefined;
    const nowMs = this.#clock.monotonicMs();
    const allowed = this.#partitions.allowance(this.#backlog, nowMs);
    const allowance = this.#partitions.isAtRepeat(first.result) ? Math.min(1, allowed) : allowed;
    const wasBlocked = this.#isBlocked;
    this.#isBlocked = allowance === 0;
    if (this.#isBlocked && !wasBlocked) this.onBlocked?.();
    if (this.#isBlocked) return undefined;
    const lease = this.#lease;
    // This covers the decompression, or else the response.
    lease?.retain();
    const opening = first.prepare(this.#sentOf(first), allowance);
    if (opening !== undefined) return opening.finally(() => lease?.release());
    const fields = this.#takeFields(allowance, nowMs);
    this.#releaseIfDone();
    return { fields, lease };
  }

  #takeFields(allowance: number, nowMs: number): Uint8Array[] {
    const fields: Uint8Array[] = [];
    let left = allowance;
    let bytes = 0;
    for (let held = this.#held[0]; held !== undefined && left > 0; held = this.#held[0]) {
      const isAtRepeat = this.#partitions.isAtRepeat(held.result);
      if (isAtRepeat && fields.length > 0) break;
      const from = this.#sentOf(held);
      const portion = held.take(from, left, bytes);
      if (portion === undefined) break;
      const { topic, partition } = held.result;
      if (portion.endOffset > from) this.#partitions.noteSent({ topic, partition, offset: portion.endOffset }, nowMs);
      for (const field of portion.fields) {
        fields.push(field);
        bytes += field.length;
      }
      left -= portion.endOffset - from;
      if (isAtRepeat && !held.isDone) break;
      this.#held.shift();
      if (held.isDone) continue;
      // A response has at most one result for each partition.
      this.#held.push(held);
      break;
    }
    return fields;
  }

  /** The number of offsets that the held partitions have left to send. */
  get #backlog(): number {
    return this.#held.reduce((sum, held) => sum + Math.max(0, held.result.highWatermark - this.#sentOf(held)), 0);
  }

  /** A partition that is no longer read has only its error left. */
  #sentOf({ result }: HeldResult): number {
    return this.#partitions.sentOf(result) ?? 0;
  }

  #releaseIfDone(): void {
    if (this.isHolding) return;
    this.#lease?.release();
    this.#lease = undefined;
  }
}
