/**
 * Divides one budget among all queues of a broker.
 *
 * Cached bytes are taken back from the queues that were used least recently. Needed bytes cannot be taken back, so a queue may grow only
 * to a multiple of what is still free (Choudhury and Hahne's dynamic threshold, for the buffers of switches). One queue alone can
 * therefore have the whole budget, the largest queues stop first, and the others still find room. Equal shares would give one busy queue
 * among 300 idle ones almost nothing.
 *
 * Only a busy queue asks for its grant. When one exceeds it, the largest queue gives way first, even if that is idle.
 */
import { assert } from '@fleetmq/shared';
import { typicalJobBytes } from './memory.ts';

export interface PoolMember {
  readonly neededBytes: number;
  readonly cachedBytes: number;
  /** Whether it has IDs or results that it would give up. */
  readonly canGiveWay?: boolean;
  /** Makes it renew its grant soon, and keep to it. */
  giveWay?(): void;
  /** Evicts as much as it can of what exceeds this. */
  shrink?(cachedBytesMax: number): void;
}

/** Both limits may change at any time, and may be infinite. */
export interface PoolBudget {
  neededBytesMax(): number;
  cachedBytesMax(): number;
  /** Reports what a new member has loaded before it joined. */
  adopt?(bytes: number): void;
}

/** What one queue may hold, until it asks again. */
export interface Grant {
  readonly bytes: number;
  /** What every queue gets, however full the pool is. */
  readonly assuredBytes: number;
  /** The limit of a backlog that is read for its priorities. */
  readonly backlogBytes: number;
  readonly lookAheadJobs: number;
  /** Whether the queue gives up nothing before it has asked again, because it is within `bytes` or a larger one is giving way. */
  readonly isSpared?: boolean;
}

export const unlimitedGrant: Grant = {
  bytes: Number.POSITIVE_INFINITY,
  assuredBytes: Number.POSITIVE_INFINITY,
  backlogBytes: Number.POSITIVE_INFINITY,
  lookAheadJobs: Number.POSITIVE_INFINITY,
};

/** A queue may hold this many times what is free. The pool exceeds its budget by the inverse, so that a single queue gets all of it. */
const multiple = 16;
/** The queues have equal parts of this fraction of the budget assured. */
const assured = { share: 1 / 32, bytesMin: 32_768 };
/** When the budget falls, this much is left for the summaries of what is then evicted. */
const headroom = 1 / 8;
/** Evicting a little more than necessary saves visiting the queues after every commit. */
const shrunkShare = 15 / 16;

export class MemoryPool {
  neededBytes = 0;
  cachedBytes = 0;
  readonly #budget: PoolBudget;
  /** What each member has last reported. */
  readonly #members = new Map<PoolMember, { readonly neededBytes: number; readonly cachedBytes: number }>();
  /**
   * The members that may have something to evict, least recently used first. What is in use can exceed the budget, and asking all
   * members again after each one's commit would then take all the time.
   */
  readonly #candidates = new Set<PoolMember>();
  /** The most that a member was allowed to keep when it stopped being a candidate. */
  #keptBytes = 0;
  #bytesMax = 0;

  constructor(budget: PoolBudget) {
    this.#budget = budget;
  }

  /** Notes what a member holds now. Its first call adds it to the pool. */
  update(member: PoolMember): Grant {
    if (!this.#members.has(member)) this.#budget.adopt?.(member.neededBytes);
    this.leave(member);
    this.#candidates.add(member);
    this.#count(member);
    // If other uses of the process make the budget fall, the queues keep what they hold, and so forget nothing for that.
    const heldBytes = this.neededBytes + headroom * (this.neededBytes + this.cachedBytes);
    this.#bytesMax = Math.max(this.#budget.neededBytesMax(), Math.min(this.#bytesMax, heldBytes));
    const othersBytes = this.neededBytes - member.neededBytes;
    const assuredBytes = Math.max(assured.bytesMin, (assured.share * this.#bytesMax) / this.#members.size);
    const bytes = Math.max(assuredBytes, this.#bytesMax - (othersBytes * multiple) / (multiple + 1));
    // Reading ahead only saves time, so it leaves half of the budget to what must be kept.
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
    };
  }

  leave(member: PoolMember): void {
    this.#uncount(member);
    this.#members.delete(member);
    this.#candidates.delete(member);
    assert(this.#members.size > 0 || this.neededBytes + this.cachedBytes === 0, 'memory is counted without a queue');
  }

  /** Brings the caches within the budget. Each member keeps half of an equal share. */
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

  /** Returns the largest member that can give way, if it is larger than this one. */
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
    const { neededBytes } = member;
    const cachedBytes = Math.ceil(member.cachedBytes);
    this.#members.set(member, { neededBytes, cachedBytes });
    this.neededBytes += neededBytes;
    this.cachedBytes += cachedBytes;
  }

  #uncount(member: PoolMember): void {
    const counted = this.#members.get(member);
    this.neededBytes -= counted?.neededBytes ?? 0;
    this.cachedBytes -= counted?.cachedBytes ?? 0;
  }
}
