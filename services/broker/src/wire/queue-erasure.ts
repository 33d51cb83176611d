/** The cursor of EraseJobs. The caller keeps it, so an erasure needs no stored state and survives a failover. */
import { DomainError } from '@fleetmq/shared';

/** The numbers are in cursors, so they do not give the order. */
export const erasurePhase = {
  schedules: 0,
  jobs: 1,
  results: 2,
  pages: 3,
  values: 4,
  done: 5,
  chunks: 6,
  lateChunks: 7,
} as const;

export interface ErasureCursor {
  phase: number;
  partition: number;
  /** The next offset or, among the results, the next finishing time. */
  position: number;
  /** Where the search of this partition ends, or 0 if it has not begun. */
  endOffset: number;
  /** The unread jobs that a limit has kept from being erased. */
  skippedCount: number;
  /** The results whose owner is unknown, and when the last of them expires. */
  unmatchedCount: number;
  unmatchedUntilMs: number;
  /** The stream topic that is being searched, by a part of its ID. */
  streamRank: number;
  /** How often a part of a stream topic could not be searched. */
  unsearchedCount: number;
}

const fields = [
  'phase',
  'partition',
  'position',
  'endOffset',
  'skippedCount',
  'unmatchedCount',
  'unmatchedUntilMs',
  'streamRank',
  'unsearchedCount',
] as const;
/** A coordinator of 0.9.0 sends only this many while the others are 0. */
const firstFieldCount = 7;
/** The latest time that a `Date` can hold. */
const fieldMax = 8_640_000_000_000_000n;

/** Throws INVALID_REQUEST. */
export function erasureCursorFromProto(numbers: readonly bigint[]): ErasureCursor {
  const isWhole = [0, firstFieldCount, fields.length].includes(numbers.length);
  const phase = Number(numbers[0] ?? 0);
  const isPhase = phase !== erasurePhase.done && phase <= erasurePhase.lateChunks;
  if (!isWhole || !isPhase || numbers.some((number) => number > fieldMax))
    throw new DomainError('INVALID_REQUEST', 'the cursor is not from a response of EraseJobs; start again without one');
  const entries = fields.map((field, index) => [field, Number(numbers[index] ?? 0)]);
  return Object.fromEntries(entries) as ErasureCursor;
}

export function erasureCursorToProto(cursor: ErasureCursor): bigint[] {
  if (cursor.phase === erasurePhase.done) return [];
  return fields.map((field) => BigInt(cursor[field]));
}
