/**
 * Divides the memory of one process among its heavy uses. Each use keeps its own count and its own limit, and asks here
 * how much it may hold now. Needed bytes go to whichever use asks first, and caches share what is left.
 *
 * Two limits apply. The uses on V8's heap share a fixed size, of which one that is alone gets at least its own limit. All uses
 * share `totalBytes`, which `MemoryGovernor` measures, so memory that nothing counts, or counts wrongly, is included too.
 *
 * Invariants: a cache never lowers what a use may need. A use whose setting is explicit gets at least its own limit. Every use
 * gets its floor, so none has to wait for another to release memory, and they cannot deadlock.
 *
 * Fixed shares would be simpler, but a server that only runs queues would then leave most of its memory unused.
 */
import { shortages } from '../conditions/shortages.ts';
import { type MemoryUse, type MemoryUseName, memoryUses } from './memory-uses.ts';

export interface MemoryLimits {
  /** For the uses that are on V8's heap. Default: no limit. */
  readonly heapBytes?: number;
  /** Caches leave this much of `totalBytes` free, because garbage is collected less often if it has space. Default 0. */
  readonly cacheMarginBytes?: number;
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
  /** Whether the use may need this much in all. Up to its floor, this is a single comparison. */
  allows(neededBytes: number): boolean;
  /** Call this when the use starts to count memory that it has held for a while, and that was therefore measured as nobody's. */
  adopt(bytes: number): void;
}

export interface MemoryUsage {
  readonly name: MemoryUseName;
  readonly kind: 'needed' | 'cached';
  readonly bytes: number;
}

interface Member {
  readonly use: MemoryUse;
  readonly user: MemoryUser;
  /** The user's own limit if its setting is explicit, and otherwise 0. */
  readonly promisedBytes: number;
}

/** What some of the uses hold together. */
interface Holdings {
  needed: number;
  cached: number;
  cacheCount: number;
}

/** A use still counts as alone on the heap while the others take no more than this. */
const lightUseBytes = 4 * 2 ** 20;
/** The fraction of its own limit that a cache keeps however full the budget is. */
const cacheFloor = 1 / 16;
const unlimited = Number.POSITIVE_INFINITY;

/** The options of a refusal by the budget, and the fields of its condition. */
export const memoryBudgetLimit = {
  setting: shortages.memory.setting,
  remedy:
    "raise MemoryMax (a container's memory limit) or the machine's memory, and any memory.limit-bytes and --max-old-space-size, or reduce the largest use in the metric fleetmq_memory_budget_bytes",
} as const;

export function memoryBudgetText(what: string): string {
  return `the process's memory budget has no capacity for more ${what}`;
}

export class MemoryBudget {
  /** What all uses may hold together. */
  totalBytes: number = unlimited;
  readonly #members = new Map<MemoryUseName, Member>();
  readonly #limits: Required<MemoryLimits>;

  constructor(limits: MemoryLimits = {}) {
    this.#limits = { heapBytes: unlimited, cacheMarginBytes: 0, isExplicit: () => false, ...limits };
  }

  get heldBytes(): number {
    const { needed, cached } = this.#holdings('all');
    return needed + cached;
  }

  /** Counts the user until its share is disposed of, or until a service that restarts in this process joins under the same name. */
  join(name: MemoryUseName, user: MemoryUser): MemoryShare {
    const use: MemoryUse = memoryUses[name];
    const isExplicit = use.setting !== undefined && this.#limits.isExplicit(use.setting);
    const member: Member = { use, user, promisedBytes: isExplicit ? user.bytesMax : 0 };
    const floorBytes = Math.max(member.promisedBytes, user.bytesMax * (use.floor ?? 0));
    this.#members.set(name, member);
    return {
      neededBytesMax: () => Math.floor(Math.max(floorBytes, this.#leftToNeed(member))),
      cachedBytesMax: () => this.#cachedBytesMax(member),
      allows: (bytes) => bytes <= floorBytes || bytes <= this.#leftToNeed(member),
      adopt: (bytes) => {
        this.totalBytes += bytes;
      },
      [Symbol.dispose]: () => {
        if (this.#members.get(name) === member) this.#members.delete(name);
      },
    };
  }

  /** A timer calls this, so that idle caches yield too, and no cache is changed in the middle of its owner's step. */
  shrinkCaches(): void {
    for (const member of this.#members.values()) {
      const bytes = member.user.cachedBytes?.() ?? 0;
      if (bytes === 0) continue;
      const bytesMax = this.#cachedBytesMax(member);
      if (bytes > bytesMax) member.user.shrinkCache?.(bytesMax);
    }
  }

  usage(): MemoryUsage[] {
    const rows: MemoryUsage[] = [];
    for (const [name, { user }] of this.#members) {
      if (user.neededBytes) rows.push({ name, kind: 'needed', bytes: user.neededBytes() });
      if (user.cachedBytes) rows.push({ name, kind: 'cached', bytes: user.cachedBytes() });
    }
    return rows;
  }

  #leftToNeed(member: Member): number {
    const ofTotal = this.totalBytes - this.#holdings('all', member).needed;
    return Math.min(ofTotal, this.#heapLeftFor(member));
  }

  /** A cache may take what the other caches do not use, and can always claim an equal part, which they then give up. */
  #cachedBytesMax(member: Member): number {
    const { user, promisedBytes } = member;
    const needed = user.neededBytes?.() ?? 0;
    const others = this.#holdings('all', member);
    const forCaches = this.totalBytes - this.#limits.cacheMarginBytes - others.needed - needed;
    const ofTotal = Math.max(forCaches - others.cached, forCaches / (others.cacheCount + 1));
    const bytes = Math.min(ofTotal, this.#heapLeftFor(member) - needed);
    return Math.floor(Math.max(bytes, promisedBytes - needed, user.bytesMax * cacheFloor));
  }

  #heapLeftFor(member: Member): number {
    if (!member.use.isHeap) return unlimited;
    const aloneBytes = Math.max(this.#limits.heapBytes, member.user.bytesMax);
    return aloneBytes - Math.max(0, this.#holdings('heap', member).needed - lightUseBytes);
  }

  #holdings(which: 'all' | 'heap', except?: Member): Holdings {
    const holdings = { needed: 0, cached: 0, cacheCount: 0 };
    for (const member of this.#members.values()) {
      if (member === except || (which === 'heap' && !member.use.isHeap)) continue;
      const cached = member.user.cachedBytes?.() ?? 0;
      holdings.needed += member.user.neededBytes?.() ?? 0;
      holdings.cached += cached;
      if (cached > 0) holdings.cacheCount += 1;
    }
    return holdings;
  }
}
