/**
 * Divides the memory of one process among its heavy uses. Each use keeps its own count and its own limit, and asks here
 * how much it may hold now. Needed bytes go to whichever use asks first, and caches share what is left.
 *
 * Invariants: a cache never lowers what a use may need. A use that is alone, or whose setting is explicit, gets at least
 * its own limit. Every use gets its floor, so none waits for another to release memory, and they cannot deadlock.
 *
 * Fixed shares would be simpler, but a server that only runs queues would then leave most of its memory unused.
 */
import { type MemoryUse, type MemoryUseName, memoryUses } from './memory-uses.ts';

export interface MemoryLimits {
  /** For all uses, each weighted by its cost. Default: no limit. */
  readonly totalBytes?: number;
  /** For the uses that are on V8's heap. Default: no limit. */
  readonly heapBytes?: number;
  readonly isExplicit?: (setting: string) => boolean;
}

/** The counts are read whenever any use asks for its limit, so they must be running totals. */
export interface MemoryUser {
  /** The use's own limit. */
  readonly bytesMax: number;
  /** What the use cannot give back on request. */
  readonly neededBytes?: () => number;
  readonly cachedBytes?: () => number;
  /** Evicts down to `bytesMax`, now or soon. Only `shrinkCaches` calls it. */
  readonly shrinkCache?: (bytesMax: number) => void;
}

/** The limits can exceed the user's `bytesMax`, and can fall below what it already holds. */
export interface MemoryShare extends Disposable {
  neededBytesMax(): number;
  cachedBytesMax(): number;
}

interface Member {
  readonly name: MemoryUseName;
  readonly use: MemoryUse;
  readonly user: MemoryUser;
  /** The user's own limit if its setting is explicit, and otherwise 0. */
  readonly promisedBytes: number;
}

/** One of the two limits, with what a byte of each use takes of it. */
interface Pool {
  readonly bytes: number;
  readonly costOf: (use: MemoryUse) => number;
}

/** A use still counts as alone while the others take no more than this. */
const lightUseBytes = 4 * 2 ** 20;
/** The fraction of its own limit that a cache keeps however full the budget is. */
const cacheFloor = 1 / 16;

export class MemoryBudget {
  readonly #members = new Set<Member>();
  readonly #pools: readonly Pool[];
  readonly #isExplicit: (setting: string) => boolean;

  constructor(limits: MemoryLimits = {}) {
    const { totalBytes = Number.POSITIVE_INFINITY, heapBytes = Number.POSITIVE_INFINITY } = limits;
    const pools: Pool[] = [
      { bytes: totalBytes, costOf: (use) => use.cost },
      { bytes: heapBytes, costOf: (use) => (use.isHeap ? 1 : 0) },
    ];
    this.#pools = pools.filter(({ bytes }) => Number.isFinite(bytes));
    this.#isExplicit = limits.isExplicit ?? (() => false);
  }

  /** Counts the user until its share is disposed of. */
  join(name: MemoryUseName, user: MemoryUser): MemoryShare {
    const use: MemoryUse = memoryUses[name];
    const isExplicit = use.setting !== undefined && this.#isExplicit(use.setting);
    const member: Member = { name, use, user, promisedBytes: isExplicit ? user.bytesMax : 0 };
    this.#members.add(member);
    return {
      neededBytesMax: () => this.#neededBytesMax(member),
      cachedBytesMax: () => this.#cachedBytesMax(member),
      [Symbol.dispose]: () => void this.#members.delete(member),
    };
  }

  /** A timer calls this, so that idle caches yield too, and no cache is changed in the middle of its owner's step. */
  shrinkCaches(): void {
    for (const member of this.#members) {
      if (cachedBy(member) === 0) continue;
      const bytesMax = this.#cachedBytesMax(member);
      if (cachedBy(member) > bytesMax) member.user.shrinkCache?.(bytesMax);
    }
  }

  #neededBytesMax(member: Member): number {
    let bytes = Number.POSITIVE_INFINITY;
    for (const pool of this.#pools) {
      const cost = pool.costOf(member.use);
      if (cost > 0) bytes = Math.min(bytes, this.#leftFor(member, pool) / cost);
    }
    return Math.floor(Math.max(bytes, member.promisedBytes, member.user.bytesMax * member.use.floor));
  }

  #cachedBytesMax(member: Member): number {
    let bytes = Number.POSITIVE_INFINITY;
    for (const pool of this.#pools) {
      const cost = pool.costOf(member.use);
      if (cost > 0) bytes = Math.min(bytes, this.#leftForCache(member, pool) / cost);
    }
    return Math.floor(Math.max(bytes, member.promisedBytes - neededBy(member), member.user.bytesMax * cacheFloor));
  }

  /** What the needs of the other uses leave of the pool. */
  #leftFor(member: Member, { bytes, costOf }: Pool): number {
    let taken = 0;
    for (const other of this.#members) {
      if (other !== member) taken += costOf(other.use) * neededBy(other);
    }
    const aloneBytes = Math.max(bytes, costOf(member.use) * member.user.bytesMax);
    return aloneBytes - Math.max(0, taken - lightUseBytes);
  }

  /** A cache may take what the others do not use, and can always claim an equal part, which they then give up. */
  #leftForCache(member: Member, pool: Pool): number {
    const left = this.#leftFor(member, pool) - pool.costOf(member.use) * neededBy(member);
    let taken = 0;
    let cacheCount = 1;
    for (const other of this.#members) {
      const bytes = other === member ? 0 : pool.costOf(other.use) * cachedBy(other);
      taken += bytes;
      if (bytes > 0) cacheCount += 1;
    }
    return Math.max(left - Math.max(0, taken - lightUseBytes), left / cacheCount);
  }
}

function neededBy({ user }: Member): number {
  return user.neededBytes?.() ?? 0;
}

function cachedBy({ user }: Member): number {
  return user.cachedBytes?.() ?? 0;
}
