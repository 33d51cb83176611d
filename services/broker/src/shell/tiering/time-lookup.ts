/** Finds the first remote record at or after a time, with a binary search over the highest timestamps in the objects' names. */
import type { TimeAnswer, TimeQuery } from '@fleetmq/log';
import { UnreadableFrameError } from '@fleetmq/record';
import type { Offset } from '@fleetmq/shared';
import type { Span } from '../../domain/backup/coverage.ts';
import type { IndexEntry } from '../store/archive.ts';
import type { RemoteIndex, RemoteObject } from '../store/remote-objects.ts';

export type Located = Span<RemoteObject> & { readonly chunk: RemoteObject };

/** Each method rejects with `UnreadableFrameError` if an object is missing or corrupt. */
export interface LookupSource {
  spanAt(offset: number): Promise<Located>;
  indexOf(span: Located): Promise<RemoteIndex>;
  search(span: Located, entry: IndexEntry, query: TimeQuery): Promise<TimeAnswer | undefined>;
}

export async function findTime(source: LookupSource, query: TimeQuery): Promise<TimeAnswer | undefined> {
  const { timestampMs } = query;
  for (let next = await firstReaching(source, query); next < query.upTo; ) {
    const span = await source.spanAt(next);
    const inSpan = { ...query, from: next as Offset, upTo: span.endOffset as Offset };
    next = span.endOffset;
    if (span.chunk.maxTimeMs < timestampMs) continue;
    const { parts } = await source.indexOf(span);
    for (const entry of parts.filter((each) => each.maxTimeMs >= timestampMs && each.endOffset > inSpan.from)) {
      const found = await source.search(span, entry, inSpan);
      if (found !== undefined) return found;
    }
  }
  return undefined;
}

/** Returns the first offset that may have the time or a later one. Objects that are missing may have any time. */
async function firstReaching(source: LookupSource, { timestampMs, from, upTo }: TimeQuery): Promise<number> {
  let [low, high]: [number, number] = [from, upTo];
  // A listing covers the following objects too, so a short log needs only the first.
  for (let probe = low; low < high; probe = Math.floor((low + high) / 2)) {
    let span: Located | undefined;
    for (let next = probe; span === undefined && next < high; ) {
      span = await source.spanAt(next).catch((error: unknown) => {
        if (!(error instanceof UnreadableFrameError)) throw error;
        next = error.resumeOffset;
        return undefined;
      });
    }
    if (span !== undefined && span.chunk.peakTimeMs < timestampMs) low = span.endOffset;
    else high = Math.min(probe, span?.chunk.startOffset ?? probe);
  }
  return low;
}
