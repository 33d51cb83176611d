/**
 * Divides a partition's selected records into earlier and later ones. One offset cannot do that for a time, if several rooms were
 * imported one after another with their original times.
 */
import type { HistoryPosition } from '@fleetmq/shared';

/** The records before `start` are earlier, those from `end` on are later, and `timeMs` decides for those in between. */
export interface Cut {
  readonly start: number;
  readonly end: number;
  readonly timeMs: number;
}

export function cutAt(offset: number): Cut {
  return { start: offset, end: offset, timeMs: 0 };
}

export function isBefore(
  record: { readonly offset: number; readonly timestampMs: number },
  { start, end, timeMs }: Cut,
): boolean {
  return record.offset < start || (record.offset < end && record.timestampMs < timeMs);
}

export function cutIn({ offsets, overlap }: HistoryPosition, partition: number): Cut {
  const start = offsets[partition] ?? 0;
  return { start, end: overlap?.ends[partition] ?? start, timeMs: overlap?.timeMs ?? 0 };
}
