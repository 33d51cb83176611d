/**
 * Throttles replication to out-of-sync followers. One throttle covers all of them, and a reassignment can have its own
 * as well, in which case a message must satisfy both. In-sync followers are never throttled.
 */
import type { Clock } from '@fleetmq/shared';
import { Throttle } from '../../domain/throttle.ts';
import type { Replica } from '../partitions/replica.ts';

/** A rate limit that several partitions share. */
export interface MoveLimit {
  /** Partitions with the same key share the limit. */
  readonly key: string;
  /** Must be positive. */
  readonly bytesPerSecond: number;
}

export interface CatchUpThrottlesOptions {
  readonly clock: Clock;
  /** The limit for all of this broker's catch-up traffic, or 0 for none. */
  readonly catchUpBytesPerSecond: number;
  /** Returns the limit of the reassignment that is adding this follower to the partition, if there is one. */
  readonly moveLimitOf: (replica: Replica, followerId: number) => MoveLimit | undefined;
}

/** The maximum number of reassignment throttles. The least recently used one is evicted, along with its debt. */
const movesMax = 1_000;

export class CatchUpThrottles {
  readonly #options: CatchUpThrottlesOptions;
  readonly #shared: Throttle | undefined;
  readonly #moves = new Map<string, Throttle>();

  constructor(options: CatchUpThrottlesOptions) {
    const { catchUpBytesPerSecond: bytesPerSecond, clock } = options;
    this.#options = options;
    if (bytesPerSecond > 0) this.#shared = new Throttle(bytesPerSecond, clock.monotonicMs());
  }

  /** Whether the broker-wide throttle allows sending now. */
  isOpen(nowMs: number): boolean {
    return this.#shared === undefined || this.#shared.readyAtMs(nowMs) <= nowMs;
  }

  /** Whether the throttle of the reassignment that is adding this follower, if any, allows sending now. */
  isOpenFor(replica: Replica, followerId: number, nowMs: number): boolean {
    const move = this.#moveOf(replica, followerId, nowMs);
    return move === undefined || move.readyAtMs(nowMs) <= nowMs;
  }

  spend(replica: Replica, followerId: number, bytes: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#shared?.spend(bytes, nowMs);
    this.#moveOf(replica, followerId, nowMs)?.spend(bytes, nowMs);
  }

  /**
   * Limits a message to a tenth of a second of the rate, but at least 16 KiB, so that a low rate is enforced smoothly.
   */
  messageBytes(replica: Replica, followerId: number, bytesMax: number): number {
    const move = this.#options.moveLimitOf(replica, followerId)?.bytesPerSecond ?? Number.POSITIVE_INFINITY;
    const rate = Math.min(move, this.#shared?.bytesPerSecond ?? Number.POSITIVE_INFINITY);
    return Math.min(bytesMax, Math.max(16 * 1024, Math.floor(rate / 10)));
  }

  #moveOf(replica: Replica, followerId: number, nowMs: number): Throttle | undefined {
    const limit = this.#options.moveLimitOf(replica, followerId);
    if (limit === undefined) return undefined;
    const { key, bytesPerSecond } = limit;
    const known = this.#moves.get(key);
    const throttle = known ?? new Throttle(bytesPerSecond, nowMs);
    if (throttle.bytesPerSecond !== bytesPerSecond) throttle.limit(bytesPerSecond, nowMs);
    this.#moves.delete(key);
    this.#moves.set(key, throttle);
    const oldest = this.#moves.keys().next();
    if (this.#moves.size > movesMax && oldest.done !== true) this.#moves.delete(oldest.value);
    return throttle;
  }
}
