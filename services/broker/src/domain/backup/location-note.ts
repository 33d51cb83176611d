/**
 * How long a broker leaves remote logs alone after its data directory has turned up in another location. The directory may
 * be a copy, whose original has written no heartbeat since: either the next one is not due yet, or it is stopped.
 */
import { silentPeriods } from './heartbeats.ts';

/** See `LocationNote` for the fields of both. */
export interface Start {
  readonly location: string;
  readonly retentionMs: number;
  readonly periodMs: number;
}

export interface LocationNote extends Start {
  readonly movedMs: number;
  readonly waitMs: number;
  readonly inheritedRetentionMs: number;
  readonly inheritedUntilMs: number;
}

/** Neither a restart nor a further move shortens a wait. */
export function afterStart(last: LocationNote | undefined, start: Start, nowMs: number): LocationNote {
  if (last === undefined) return { ...start, movedMs: 0, waitMs: 0, inheritedRetentionMs: 0, inheritedUntilMs: 0 };
  if (last.location === start.location) return { ...last, ...start };
  return {
    ...last,
    ...start,
    movedMs: nowMs,
    waitMs: Math.max(awaitsHeartbeat(last, nowMs) ? last.waitMs : 0, silentPeriods * last.periodMs),
    ...(!hasShortenedRetention(last, nowMs) && {
      inheritedRetentionMs: last.retentionMs,
      inheritedUntilMs: nowMs + last.retentionMs,
    }),
  };
}

/** Nothing reports this wait, so a clock that was wrong at the start must not prolong it. */
export function awaitsHeartbeat({ movedMs, waitMs }: LocationNote, nowMs: number): boolean {
  return Math.abs(nowMs - movedMs) < waitMs;
}

/** Whether expiry would leave a stopped original less time to come back than its own retention. */
export function hasShortenedRetention(note: LocationNote, nowMs: number): boolean {
  return note.retentionMs < note.inheritedRetentionMs && nowMs < note.inheritedUntilMs;
}
