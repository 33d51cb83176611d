/**
 * Expiry for the tables that a log keeps temporarily, which are ordered by append time, oldest first. An entry is kept
 * for `longMs`. When a table is full, its oldest entries can be evicted after `shortMs`.
 *
 * An age that spans a leader change is the difference between two brokers' clocks, and can be wrong by days. That is
 * also when batches are retried, so nothing expires until the new leader has led for `graceMs` by its own clock (P23).
 */
import { DomainError } from '@fleetmq/shared';

export interface Aging<Entry> {
  readonly max: number;
  readonly longMs: number;
  readonly shortMs: number;
  readonly graceMs: number;
  readonly timeOf: (entry: Entry) => number;
}

/** A moment by the clock of a leader. */
export interface LeaderTime {
  /** Milliseconds since 1970-01-01 UTC. A whole number. */
  readonly appendTimeMs: number;
  /** For how long it has led in its leader epoch, at least. Default: for longer than matters. */
  readonly ledMs?: number;
}

/** Whether the entry has been kept for long enough, whatever the clocks of earlier leaders have said. */
export function isExpired<Entry>(entry: Entry, now: LeaderTime, aging: Aging<Entry>): boolean {
  const { appendTimeMs, ledMs = Number.POSITIVE_INFINITY } = now;
  return appendTimeMs - aging.timeOf(entry) > aging.longMs && ledMs > aging.graceMs;
}

/** To be called with each new entry, once it is in the table. */
export function forgetOld<Key, Entry>(entries: Map<Key, Entry>, now: LeaderTime, aging: Aging<Entry>): void {
  for (const [key, entry] of entries) {
    const makesRoom = entries.size > aging.max && now.appendTimeMs - aging.timeOf(entry) > shortestOf(aging);
    if (!makesRoom && !isExpired(entry, now, aging)) return;
    entries.delete(key);
  }
}

/** LIMIT_EXCEEDED when nothing may make room for another entry yet. `what` names the entries. */
export function assertRoom<Entry>(
  entries: ReadonlyMap<unknown, Entry>,
  nowMs: number,
  aging: Aging<Entry>,
  what: string,
): void {
  const [oldest] = entries.values();
  if (entries.size < aging.max || oldest === undefined) return;
  const retryAfterMs = aging.timeOf(oldest) + shortestOf(aging) - nowMs + 1;
  if (retryAfterMs <= 0) return;
  throw new DomainError('LIMIT_EXCEEDED', `the log already tracks the maximum of ${entries.size} ${what}`, {
    retryAfterMs,
  });
}

function shortestOf({ longMs, shortMs }: Aging<never>): number {
  return Math.min(longMs, shortMs);
}
