/** The cursor of EraseJobs. The caller keeps it, so an erasure needs no stored state and survives a failover. */
import { DomainError } from '@fleetmq/shared';

export const erasurePhase = { schedules: 0, jobs: 1, results: 2, pages: 3, values: 4, done: 5 } as const;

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
}

const fields = [
  'phase',
  'partition',
  'position',
  'endOffset',
  'skippedCount',
  'unmatchedCount',
  'unmatchedUntilMs',
] as const;
/** The latest time that a `Date` can hold. */
const fieldMax = 8_640_000_000_000_000n;

/** Throws INVALID_REQUEST. */
export function erasureCursorFromProto(numbers: readonly bigint[]): ErasureCursor {
  const isWhole = numbers.length === 0 || numbers.length === fields.length;
  if (!isWhole || (numbers[0] ?? 0) >= erasurePhase.done || numbers.some((number) => number > fieldMax))
    throw new DomainError('INVALID_REQUEST', 'the cursor is not from a response of EraseJobs; start again without one');
  const entries = fields.map((field, index) => [field, Number(numbers[index] ?? 0)]);
  return Object.fromEntries(entries) as ErasureCursor;
}

export function erasureCursorToProto(cursor: ErasureCursor): bigint[] {
  return cursor.phase === erasurePhase.done ? [] : fields.map((field) => BigInt(cursor[field]));
}
