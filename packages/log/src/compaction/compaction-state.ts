/**
 * Persists how far a log has been compacted (packages/log/README.md, "compaction"). Below `cleanedTo`, each
 * key has at most one record, the newest in that range. A mark records since when that has been true below its offset.
 * A tombstone is removed once the records that it deletes have been gone for the grace period, so that a consumer that
 * read one of them still sees it.
 *
 * If the file is missing or corrupt, compaction starts over, which costs extra reads and keeps tombstones longer.
 * Understating the progress is safe, whereas overstating it would drop tombstones early.
 */
import { type Checksum, type Offset, toOffset } from '@fleetmq/shared';
import { newEnvelope, openEnvelope, sealEnvelope } from '../files.ts';

export interface CleanMark {
  readonly offset: Offset;
  readonly sinceMs: number;
}

export interface CompactionState {
  readonly cleanedTo: Offset;
  /** Whether there are tombstones below `cleanedTo`. */
  readonly hasTombstones: boolean;
  /** The last pass dropped the tombstones below this offset. */
  readonly droppedTo: Offset;
  /** At most `marksMax` marks, in ascending order of offset and time. */
  readonly marks: readonly CleanMark[];
}

const magic = 'FMQC';
const marksMax = 16;
const zero = toOffset(0);

export const nothingCompacted: CompactionState = { cleanedTo: zero, hasTombstones: false, droppedTo: zero, marks: [] };

/** Returns the offset below which the tombstones' grace period has ended. */
export function tombstonesEnd(state: CompactionState, at: { nowMs: number; deleteRetentionMs: number }): Offset {
  const due = state.marks.filter(({ sinceMs }) => sinceMs + at.deleteRetentionMs <= at.nowMs);
  return due.reduce((end, { offset }) => toOffset(Math.max(end, offset)), zero);
}

/**
 * Returns the state after a pass over everything below `cleanedTo`. A pass that could not read every record adds no
 * mark, because records that a tombstone deletes may remain.
 */
export function afterPass(
  state: CompactionState,
  pass: {
    readonly cleanedTo: Offset;
    readonly nowMs: number;
    readonly isComplete: boolean;
    readonly hasTombstones: boolean;
    readonly droppedTo: Offset;
  },
): CompactionState {
  const { cleanedTo, nowMs, hasTombstones, droppedTo } = pass;
  // Marks up to `droppedTo` are no longer needed, and a mark in the future came from an incorrect clock.
  const open = state.marks.filter(({ offset, sinceMs }) => offset > droppedTo && sinceMs <= nowMs);
  const isKnown = open.some(({ offset }) => offset >= cleanedTo);
  if (pass.isComplete && !isKnown) open.push({ offset: cleanedTo, sinceMs: nowMs });
  // If there are too many marks, drop the second to last. Its tombstones then stay as long as those of the last.
  while (open.length > marksMax) open.splice(-2, 1);
  return { cleanedTo, hasTombstones, droppedTo, marks: open };
}

/** Returns the state for a log that ends at or before `offset`, or is about to be truncated there. */
export function cutState(state: CompactionState, offset: Offset): CompactionState {
  const lower = (value: Offset): Offset => toOffset(Math.min(value, offset));
  const marks = state.marks.filter((mark) => mark.offset <= offset);
  return { ...state, cleanedTo: lower(state.cleanedTo), droppedTo: lower(state.droppedTo), marks };
}

export function encodeCompaction(state: CompactionState, checksum: Checksum): Uint8Array {
  const writer = newEnvelope(magic)
    .varint(state.cleanedTo)
    .varint(state.hasTombstones ? 1 : 0);
  writer.varint(state.droppedTo).varint(state.marks.length);
  for (const { offset, sinceMs } of state.marks) writer.varint(offset).varint(sinceMs);
  return sealEnvelope(writer, checksum);
}

/** Returns undefined if the file is missing or corrupt. */
export function decodeCompaction(bytes: Uint8Array | undefined, checksum: Checksum): CompactionState | undefined {
  return openEnvelope(bytes, magic, checksum, (reader) => {
    const cleanedTo = toOffset(reader.varint());
    const hasTombstones = reader.varint() === 1;
    const droppedTo = toOffset(reader.varint());
    const count = reader.varint();
    const marks: CleanMark[] = [];
    for (let i = 0; i < count; i++) marks.push({ offset: toOffset(reader.varint()), sinceMs: reader.varint() });
    return { cleanedTo, hasTombstones, droppedTo, marks };
  });
}
