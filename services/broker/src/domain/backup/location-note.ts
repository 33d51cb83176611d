/**
 * Decides how long a broker must wait before it deletes objects of remote logs, after its data directory has appeared
 * in a new location. A location identifies the host, its boot and the directory, and the broker notes it on its disk at
 * every start. A new location may mean that this broker is a copy, and that the original still needs those objects.
 *
 * A running original reveals itself by its next heartbeat, so the broker waits for two heartbeat periods. A stopped
 * original writes no heartbeat, so the broker also honors the retention of the previous location. For example, a clone
 * that lowers `backup.retention-ms` from 7 days to 1 hour deletes no remote objects for 7 days.
 */
import { silentPeriods } from './heartbeats.ts';

/**
 * The values at the current start. `LocationNote` in `proto/broker/archive.proto` describes these fields and those
 * below.
 */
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

/**
 * Returns the note to store at this start. Neither a restart nor a further move shortens a wait that has already begun.
 */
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

/**
 * Returns whether an original's heartbeat may still be on its way. No status reports this wait, so it must stay short
 * even if the clock was far ahead at the start, which is why the difference is absolute.
 */
export function awaitsHeartbeat({ movedMs, waitMs }: LocationNote, nowMs: number): boolean {
  return Math.abs(nowMs - movedMs) < waitMs;
}

/** Returns whether expiry would give a stopped original less time to come back than its own retention does. */
export function hasShortenedRetention(note: LocationNote, nowMs: number): boolean {
  return note.retentionMs < note.inheritedRetentionMs && nowMs < note.inheritedUntilMs;
}
