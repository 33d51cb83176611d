/**
 * Decides how long a broker must wait before it deletes objects of remote logs, after its data directory has appeared
 * in a new location. A remote log holds the old records of a tiered partition in the store. A location identifies the
 * host, its boot and the directory, and at every start the broker saves it in a small file, the note. A new location
 * may mean that this broker is a copy, and that the original still needs those objects.
 *
 * A running original reveals itself by its next heartbeat, so the broker waits for two heartbeat periods. A stopped
 * original writes no heartbeat, so the broker also honors the retention of the previous location. For example, a clone
 * that lowers `backup.retention-ms` from 7 days to 1 hour deletes no remote objects for 7 days.
 */
import { silentPeriods } from './heartbeats.ts';

/**
 * The location and settings at this start. `LocationNote` in `proto/broker/archive.proto` describes the fields of both
 * interfaces.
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
 * Returns whether the broker must still wait for a heartbeat from a possible original. The time difference is absolute,
 * so that a clock that was far ahead at the start cannot prolong the wait, which no status would report.
 */
export function awaitsHeartbeat({ movedMs, waitMs }: LocationNote, nowMs: number): boolean {
  return Math.abs(nowMs - movedMs) < waitMs;
}

/**
 * Returns whether the retention is shorter than at the previous location, where a stopped original may still rely on
 * the longer one.
 */
export function hasShortenedRetention(note: LocationNote, nowMs: number): boolean {
  return note.retentionMs < note.inheritedRetentionMs && nowMs < note.inheritedUntilMs;
}
