/**
 * Expiry for the tables that a log keeps temporarily, which are ordered by append time, oldest first. An entry is kept
 * for `longMs`. When a table is full, its oldest entries can be evicted after `shortMs`.
 *
 * An age that spans a leader change or a clock jump can be wrong by days. That is also when batches are retried, so
 * nothing expires until the leader's clock has run without interruption for `graceMs` (P23).
 */
import { LimitExceeded } from '@fleetmq/shared';
import type { RecencyMap } from './recency-map.ts';

/** Limits how long one append can take after a burst has aged. The following appends evict the rest. */
const evictionsMax = 20_000;

export interface Aging<Entry> {
  readonly max: number;
  readonly longMs: number;
  readonly shortMs: number;
  readonly graceMs: number;
  readonly timeOf: (entry: Entry) => number;
}

/** A point in time on a leader's clock. */
export interface LeaderTime {
  /** An integer number of milliseconds since 1970-01-01 UTC. */
  readonly appendTimeMs: number;
  /** A lower bound on the time since the last leader change or clock jump. Default: infinity. */
  readonly ledMs?: number;
}

/** Whether the entry has been kept long enough, regardless of what earlier leaders' clocks showed. */
export function isExpired<Entry>(entry: Entry, now: LeaderTime, aging: Aging<Entry>): boolean {
  const { appendTimeMs, ledMs = Number.POSITIVE_INFINITY } = now;
  return appendTimeMs - aging.timeOf(entry) > aging.longMs && ledMs > aging.graceMs;
}

/** Evicts old entries. Call this after adding each new entry to the table. */
export function forgetOld<Key, Entry>(
  entries: RecencyMap<Key, Entry>,
  now: LeaderTime,
  aging: Aging<Entry>,
  onEvict?: (key: Key, entry: Entry) => void,
): void {
  let evictions = 0;
  for (const [key, entry] of entries.entries()) {
    const makesRoom = entries.size > aging.max && untilEvictable(entry, now.appendTimeMs, aging) <= 0;
    if (!makesRoom && !isExpired(entry, now, aging)) return;
    entries.delete(key);
    onEvict?.(key, entry);
    if (++evictions === evictionsMax) return;
  }
}

/** Throws LIMIT_EXCEEDED if the table is full and `oldest` cannot be evicted yet. `what` names the entries. */
export function assertRoom<Key, Entry>(
  entries: RecencyMap<Key, Entry>,
  nowMs: number,
  aging: Aging<Entry>,
  what: string,
  oldest: Entry | undefined = entries.entries().next().value?.[1],
): void {
  if (entries.size < aging.max || oldest === undefined) return;
  const retryAfterMs = untilEvictable(oldest, nowMs, aging);
  if (retryAfterMs <= 0) return;
  throw new LimitExceeded(`the log already tracks the maximum of ${entries.size} ${what}`, {
    retryAfterMs,
    isFull: true,
    remedy: `use fewer ${what}, or spread them over more partitions; old ones expire`,
  });
}

/** An entry from far in the future was stamped by a wrong clock, and must not keep a full table blocked. */
function untilEvictable<Entry>(entry: Entry, nowMs: number, { longMs, shortMs, timeOf }: Aging<Entry>): number {
  const ageMs = nowMs - timeOf(entry);
  return -ageMs > Math.min(longMs, shortMs) ? 0 : Math.min(longMs, shortMs) - ageMs + 1;
}

/**
 * Derives `ledMs` from the frames of a log, for every replica alike. A clock jump looks like a pause between two
 * frames, so any pause of more than a tenth of the expiry time restarts the count. Counting too little only keeps
 * entries longer.
 */
export class UninterruptedTime {
  #leaderEpoch = -1;
  #sinceMs = 0;
  #lastMs = 0;

  advance(leaderEpoch: number, appendTimeMs: number, expiryMs: number): number {
    const isInterrupted = leaderEpoch !== this.#leaderEpoch || Math.abs(appendTimeMs - this.#lastMs) > expiryMs / 10;
    if (isInterrupted) this.#sinceMs = appendTimeMs;
    this.#leaderEpoch = leaderEpoch;
    this.#lastMs = appendTimeMs;
    return appendTimeMs - this.#sinceMs;
  }
}
