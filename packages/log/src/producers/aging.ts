/**
 * Tables of what a log remembers for a while: oldest first, by append times. An entry is kept for `longMs`; while there are too many, the
 * oldest make room after `shortMs`.
 *
 * An age that spans a change of the leader is the difference of two brokers' clocks, and may be wrong by days. That change is also when
 * batches are sent again, so nothing expires until the new leader has led for `graceMs`, which its own clock can tell (P23).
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
  throw new DomainError('LIMIT_EXCEEDED', `the log remembers ${entries.size} ${what}, no more`, { retryAfterMs });
}

function shortestOf({ longMs, shortMs }: Aging<never>): number {
  return Math.min(longMs, shortMs);
}
