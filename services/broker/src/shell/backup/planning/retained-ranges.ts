/**
 * Leaves the oldest objects out of a restore if the requested retention would delete their records anyway. For example,
 * a restore with a retention of one day does not download last month's chunks. It decides by the objects' names alone,
 * and keeps an object unless all of its records have expired.
 */

import type { RemoteLog } from '@fleetmq/metadata';
import { mapConcurrently } from '@fleetmq/shared';
import { spansOf } from '../../../domain/backup/coverage.ts';
import { lastPointBefore } from '../../../domain/backup/point-times.ts';
import { keyOf, type Range, withoutRemote } from '../../../domain/backup/position.ts';
import { trim } from '../../../domain/tiering/remote-log.ts';
import { type ListedChunk, listChunks } from '../../store/chunk-listing.ts';
import type { ReaderOptions } from '../../store/range-reader.ts';
import { type CountedObject, remoteSpans } from '../../store/remote-objects.ts';

export interface Retention {
  /** The number of bytes to keep of each partition. */
  readonly bytes: number;
  /** Records from before this time have expired. */
  readonly oldestMs: number;
}

const searchesMax = 16;

/** Returns the shortened ranges, in the same order. A range for which there is no retention is returned unchanged. */
export async function retainedRanges(
  ranges: readonly Range[],
  retentionOf: (range: Range) => Retention | undefined,
  reader: ReaderOptions,
): Promise<Range[]> {
  const chunks = Map.groupBy(await listChunks(ranges.filter(retentionOf), reader), keyOf);
  const retain = async (range: Range): Promise<Range> => {
    const retention = retentionOf(range);
    return retention ? retained(range, chunks.get(keyOf(range)) ?? [], retention, reader) : range;
  };
  return mapConcurrently(ranges, searchesMax, retain);
}

async function retained(
  range: Range,
  chunks: readonly ListedChunk[],
  { bytes, oldestMs }: Retention,
  reader: ReaderOptions,
): Promise<Range> {
  // A chunk's records were all appended before the next backup round began. They have therefore expired if any later
  // round began before `oldestMs`.
  const expiredRound = lastPointBefore(reader.history.points, oldestMs)?.round ?? 0;
  let laterBytes = 0;
  for (const { chunk, startOffset, endOffset } of spansOf(withoutRemote(range), chunks).toReversed()) {
    if (chunk === undefined) continue;
    if (laterBytes >= bytes || chunk.round < expiredRound) return startingAt(range, endOffset);
    if (chunk.startOffset === startOffset && chunk.endOffset === endOffset) laterBytes += chunk.size;
  }
  const { remote } = range;
  if (remote === undefined || remote.endOffset > range.endOffset) return range;
  const isExpired = ({ endBytes, lastAppendMs }: CountedObject): boolean =>
    laterBytes + remote.endBytes - endBytes >= bytes || lastAppendMs < oldestMs;
  const last = await lastExpired({ ...range, remote }, isExpired, reader);
  return last === undefined ? range : startingAt(range, Math.min(last.endOffset, last.span.endOffset), last.endBytes);
}

/** Finds the last expired object of a remote log by binary search, which takes one listing for each step. */
async function lastExpired(
  range: Range & { readonly remote: RemoteLog },
  isExpired: (object: CountedObject) => boolean,
  { archive, signal }: ReaderOptions,
): Promise<CountedObject | undefined> {
  let last: CountedObject | undefined;
  let [low, high] = [range.startOffset, range.remote.endOffset];
  for (let probe = low; low < high; probe = Math.floor((low + high) / 2)) {
    let found: CountedObject | undefined;
    for await (const { chunk } of remoteSpans(archive, range, probe, signal)) {
      found = chunk;
      if (found !== undefined) break;
    }
    if (found !== undefined && isExpired(found)) [last, low] = [found, found.endOffset];
    else high = Math.min(probe, found?.startOffset ?? probe);
  }
  return last;
}

function startingAt(range: Range, startOffset: number, startBytes?: number): Range {
  const remote = range.remote && trim(range.remote, startOffset, startBytes);
  return { ...range, startOffset, ...(remote && { remote }) };
}
