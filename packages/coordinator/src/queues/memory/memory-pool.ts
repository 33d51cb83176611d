/**
 * Divides one memory budget among all queues of a broker. A queue has *cached* bytes, which it can evict, and *needed* bytes,
 * which it cannot.
 *
 * Cached bytes are taken back from the queues that were used least recently. For needed bytes, a queue may grow only to a
 * multiple of what is still free (Choudhury and Hahne's dynamic threshold, which network switches use for their buffers). A
 * single queue can therefore have the whole budget, the largest queues stop growing first, and the others still get memory. Equal
 * shares would leave one busy queue among 300 idle ones with almost nothing.
 *
 * Only a busy queue renews its grant. When one exceeds its grant, the largest queue must free memory first, even if that one is
 * idle.
 */
import { assert } from '@fleetmq/shared';
import { typicalJobBytes } from './memory.ts';

export interface PoolMember {
  readonly neededBytes: number;
  readonly cachedBytes: number;
  /** How many due jobs it has read that have not started. Default 0. */
  readonly readAheadCount?: number;
  /** Whether the queue has IDs or results that it could forget early to free memory. */
  readonly canGiveWay?: boolean;
  /** Asks the queue to renew its grant soon, and to free what exceeds it. */
  giveWay?(): void;
  /** Evicts cached bytes until at most this many are left, as far as that is possible. */
  shrink?(cachedBytesMax: number): void;
}

/** Both limits may change at any time, and may be infinite. */
export interface PoolBudget {
  neededBytesMax(): number;
  cachedBytesMax(): number;
  /** Called with the bytes that a new member had already loaded when it joined the pool. */
  adopt?(bytes: number): void;
}

/** The memory that one queue may use, until its next `update`. */
export interface Grant {
  readonly bytes: number;
  /** The minimum that every queue gets, however full the pool is. */
  readonly assuredBytes: number;
  /** How much the queue may use for reading its whole backlog, as priorities require. */
  readonly backlogBytes: number;
  readonly lookAheadJobs: number;
  /** The queue's part of the look-ahead that all queues share. It may add the jobs that it is about to start. Default: no limit. */
  readonly sharedJobs?: number;
  /** Whether the queue need not forget anything yet, because it is within `bytes`, or a larger queue is freeing memory. */
  readonly isSpared?: boolean;
}

export const unlimitedGrant: Grant = {
  bytes: Number.POSITIVE_INFINITY,
  assuredBytes: Number.POSITIVE_INFINITY,
  backlogBytes: Number.POSITIVE_INFINITY,
  lookAheadJobs: Number.POSITIVE_INFINITY,
};

/**
 * A queue may hold this many times the free memory. The pool may exceed its budget by one such part, so that a single queue can
 * get the whole budget.
 */
const multiple = 16;
/** This fraction of the budget is divided equally among the queues, as their assured minimum. */
const assured = { share: 1 / 32, bytesMin: 32_768 };
/** When the budget falls, the queues may still grow by this fraction, because evicting jobs creates summaries. */
const headroom = 1 / 8;
/** Evicting a little more than necessary saves visiting the queues after every commit. */
const shrunkShare = 15 / 16;

/**
 * The look-ahead of all queues together, in jobs. Under a memory limit, each of those jobs needs `bytesEach` of the budget. A queue is
 * limited by it only once the others hold `unlimitedShare` of it, and always gets a few jobs.
 */
const sharedLookAhead = { jobsMax: 16_000, bytesEach: 16_384, unlimitedShare: 1 / 2, assuredMin: 4, assuredMax: 16 };

export class MemoryPool {
  neededBytes = 0;
  cachedBytes = 0;
  #readAheadCount = 0;
  readonly #budget: PoolBudget;
  /** What each member has last reported. */
  readonly #members = new Map<
    PoolMember,
    Required<Pick<PoolMember, 'neededBytes' | 'cachedBytes' | 'readAheadCount'>>
  >();
  /**
   * The members that may have something to evict, least recently used first. What is in use can exceed the budget, and asking all
   * members again after each one's commit would then take all the time.
   */
  readonly #candidates = new Set<PoolMember>();
  /** The largest allowance with which a member was removed from `#candidates`. If allowances fall to half of that, all return. */
  #keptBytes = 0;
  #bytesMax = 0;

  constructor(budget: PoolBudget) {
    this.#budget = budget;
  }

  /** Records what a member holds now, and returns its new grant. The first call adds the member to the pool. */
  update(member: PoolMember): Grant {
    if (!this.#members.has(member)) this.#budget.adopt?.(member.neededBytes);
    this.leave(member);
    this.#candidates.add(member);
    this.#count(member);
    // If other parts of the process make the budget fall, the queues may keep what they hold, so that they forget no IDs or
    // results.
    const heldBytes = this.neededBytes + headroom * (this.neededBytes + this.cachedBytes);
    this.#bytesMax = Math.max(this.#budget.neededBytesMax(), Math.min(this.#bytesMax, heldBytes));
    const othersBytes = this.neededBytes - member.neededBytes;
    const assuredBytes = Math.max(assured.bytesMin, (assured.share * this.#bytesMax) / this.#members.size);
    const bytes = Math.max(assuredBytes, this.#bytesMax - (othersBytes * multiple) / (multiple + 1));
    // Reading ahead only saves time, so it stops at half of the budget. The other half is for what the queues must keep.
    const spareBytes = this.#bytesMax / 2 - othersBytes;
    const isOver = member.neededBytes > bytes;
    const larger = isOver ? this.#largestAbove(member) : undefined;
    larger?.giveWay?.();
    return {
      isSpared: !isOver || larger !== undefined,
      bytes,
      assuredBytes,
      backlogBytes: Math.max(spareBytes, bytes / 8),
      lookAheadJobs: Math.max(spareBytes / 4, assuredBytes / 2) / typicalJobBytes,
      sharedJobs: this.#sharedJobsOf(member),
    };
  }

  leave(member: PoolMember): void {
    this.#uncount(member);
    this.#members.delete(member);
    this.#candidates.delete(member);
    assert(this.#members.size > 0 || this.neededBytes + this.cachedBytes === 0, 'memory is counted without a queue');
  }

  /** Evicts until the cached bytes are within the budget. Each member may keep half of an equal share. */
  shrink(): void {
    const bytesMax = this.#budget.cachedBytesMax();
    if (this.cachedBytes <= bytesMax) return;
    const keptBytes = bytesMax / this.#members.size / 2;
    if (keptBytes < this.#keptBytes / 2) {
      for (const member of this.#members.keys()) this.#candidates.add(member);
      this.#keptBytes = 0;
    }
    this.#keptBytes = Math.max(this.#keptBytes, keptBytes);
    for (const member of this.#candidates) {
      const excessBytes = this.cachedBytes - shrunkShare * bytesMax;
      if (excessBytes <= 0) return;
      const targetBytes = Math.max(keptBytes, member.cachedBytes - excessBytes);
      if (member.cachedBytes > targetBytes) member.shrink?.(targetBytes);
      this.#uncount(member);
      this.#count(member);
      if (targetBytes === keptBytes || member.cachedBytes > targetBytes) this.#candidates.delete(member);
    }
  }

  /** A queue may take half of what the others have left, so the shares even out as the queues run their jobs. */
  #sharedJobsOf({ readAheadCount = 0 }: PoolMember): number {
    const { jobsMax, bytesEach, unlimitedShare, assuredMin, assuredMax } = sharedLookAhead;
    const budget = Math.min(jobsMax, this.#bytesMax / bytesEach);
    const othersCount = this.#readAheadCount - readAheadCount;
    if (othersCount <= unlimitedShare * budget) return Number.POSITIVE_INFINITY;
    const assuredCount = Math.min(assuredMax, Math.max(assuredMin, budget / this.#members.size));
    return Math.max(assuredCount, (budget - othersCount) / 2);
  }

  /** Returns the largest member that can free memory, if it is larger than this one. */
  #largestAbove(member: PoolMember): PoolMember | undefined {
    let largest: PoolMember | undefined;
    let largestBytes = member.neededBytes;
    for (const [other, { neededBytes }] of this.#members) {
      if (neededBytes <= largestBytes || !other.canGiveWay) continue;
      largest = other;
      largestBytes = neededBytes;
    }
    return largest;
  }

  #count(member: PoolMember): void {
    const { neededBytes, readAheadCount = 0 } = member;
    const cachedBytes = Math.ceil(member.cachedBytes);
    this.#members.set(member, { neededBytes, cachedBytes, readAheadCount });
    this.#readAheadCount += readAheadCount;
    this.neededBytes += neededBytes;
    this.cachedBytes += cachedBytes;
  }

  #uncount(member: PoolMember): void {
    const counted = this.#members.get(member);
    this.neededBytes -= counted?.neededBytes ?? 0;
    this.cachedBytes -= counted?.cachedBytes ?? 0;
    this.#readAheadCount -= counted?.readAheadCount ?? 0;
  }
}
