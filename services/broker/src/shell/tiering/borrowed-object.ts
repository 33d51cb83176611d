/** Reads the next borrowed object of a remote log for copying, and finds out which of its offsets are lost. */
import type { RemoteLog } from '@fleetmq/metadata';
import { concatBytes, DomainError, isDomainError } from '@fleetmq/shared';
import type { PartitionRef } from '../../domain/backup/position.ts';
import { gapFrames } from '../../domain/backup/restamp.ts';
import type { BorrowedSpan } from '../../domain/tiering/borrowing.ts';
import type { Archive } from '../store/archive.ts';
import { ObjectFailure } from '../store/object-store.ts';
import { intactPrefix, type Missing } from '../store/range-reader.ts';
import { absenceFrom, type CountedObject, decodeIndex, isIndexOf, remoteSpans } from '../store/remote-objects.ts';
import type { Contents, Preceding } from './object-writer.ts';

export interface BorrowedObject extends Pick<Contents, 'aborted'> {
  /** The offset up to which it replaces the borrowed span. */
  readonly endOffset: number;
  readonly earlier: Preceding;
  /** The lost offsets are filled with gaps. */
  readonly parts: readonly { readonly startOffset: number; readonly endOffset: number; readonly frames: Uint8Array }[];
  readonly missing: readonly Missing[];
  /** The download that the parts are views of. */
  readonly buffer?: ArrayBuffer;
}

export interface BorrowedRead {
  readonly archive: Archive;
  readonly log: PartitionRef & { readonly remote: RemoteLog };
  readonly span: BorrowedSpan;
  /** Counts an object that the store cannot read as lost, instead of rejecting. */
  readonly skipsUnreadable: boolean;
  readonly signal: AbortSignal;
}

/** Reads the span's first object. One bad response must not pass for a loss, so that is checked twice. */
export async function readBorrowed(read: BorrowedRead): Promise<BorrowedObject> {
  const first = await readOnce(read);
  return first.missing.length === 0 ? first : readOnce(read);
}

async function readOnce(read: BorrowedRead): Promise<BorrowedObject> {
  const { archive, log, span, skipsUnreadable, signal } = read;
  const spans = remoteSpans(archive, log, span.startOffset, signal);
  const { chunk, endOffset = span.endOffset } = (await spans.next()).value ?? {};
  const lost = (reason: string, name: CountedObject | undefined): BorrowedObject => {
    const offsets = { startOffset: span.startOffset, endOffset: Math.min(endOffset, span.endOffset) };
    const { startBytes = log.remote.endBytes, peakTimeMs = log.remote.peakTimeMs } = name ?? {};
    const frames = gapBetween(archive, offsets.startOffset, offsets.endOffset, peakTimeMs);
    return {
      endOffset: offsets.endOffset,
      earlier: { endBytes: startBytes, peakTimeMs, transactions: [] },
      parts: [{ ...offsets, frames }],
      aborted: [],
      missing: [{ ...offsets, reason }],
    };
  };
  // The gap takes its sizes and times from the next object, so that they never decrease along the log.
  if (chunk === undefined)
    return lost(absenceFrom(archive, span.source, log.partition), (await spans.next()).value?.chunk);
  try {
    return partsOf(read, chunk, endOffset, await chunk.archive.fetch(chunk.object.key, signal));
  } catch (error) {
    const isCorrupt = isDomainError(error) && error.code === 'BACKUP_CORRUPT';
    if (isCorrupt || (skipsUnreadable && error instanceof ObjectFailure)) return lost(error.message, chunk);
    throw error;
  }
}

/** Throws BACKUP_CORRUPT if the index cannot be used. */
function partsOf(
  { archive, log, span }: BorrowedRead,
  chunk: CountedObject,
  endOffset: number,
  bytes: Uint8Array | undefined,
): BorrowedObject {
  const { object, startBytes, peakTimeMs, lastAppendMs } = chunk;
  if (bytes === undefined) throw new ObjectFailure(`${object.key} is listed, but the store does not return it`);
  const index = decodeIndex(archive, object.key, bytes);
  if (!isIndexOf(log, chunk, index)) throw new DomainError('BACKUP_CORRUPT', `${object.key} has other records`);
  const missing: Missing[] = [];
  const parts = index.parts.map((entry) => {
    const frames = bytes.subarray(entry.position, entry.position + entry.length);
    const intact = intactPrefix(frames, entry, archive.checksum);
    if (intact.endOffset === entry.endOffset) return { ...entry, frames };
    const reason = `${object.key} is ${frames.length < entry.length ? 'truncated' : 'corrupt'}`;
    if (entry.endOffset > span.startOffset)
      missing.push({ startOffset: Math.max(intact.endOffset, span.startOffset), endOffset: entry.endOffset, reason });
    const gap = gapBetween(archive, intact.endOffset, entry.endOffset, lastAppendMs);
    return { ...entry, frames: concatBytes([frames.subarray(0, intact.length), gap]) };
  });
  const earlier = { endBytes: startBytes, peakTimeMs, transactions: [] };
  return { endOffset, earlier, parts, aborted: index.aborted, missing, buffer: bytes.buffer as ArrayBuffer };
}

function gapBetween({ checksum }: Archive, baseOffset: number, endOffset: number, appendTimeMs: number): Uint8Array {
  return gapFrames({ baseOffset, leaderEpoch: 0, appendTimeMs }, endOffset, checksum);
}
