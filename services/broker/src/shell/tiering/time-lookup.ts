/** Finds the first remote record at or after a time, with a binary search over the highest timestamps in the objects' names. */
import type { TimeAnswer, TimeQuery } from '@fleetmq/log';
import { UnreadableFrameError } from '@fleetmq/record';
import type { Offset } from '@fleetmq/shared';
import type { Span } from '../../domain/backup/coverage.ts';
import type { MappedPart, ObjectMap } from '../../domain/tiering/object-map.ts';
import type { CountedObject } from '../store/remote-objects.ts';

export type Located = Span<CountedObject> & { readonly chunk: CountedObject };

/** Each method rejects with `UnreadableFrameError` if an object is missing or corrupt. */
export interface LookupSource {
  spanAt(offset: number): Promise<Located>;
  indexOf(span: Located): Promise<ObjectMap>;
  /** Searches from the start of a part or from `query.from`, and returns the offset to continue at if it finds nothing. */
  search(part: MappedPart, query: TimeQuery): Promise<TimeAnswer | number>;
}

export async function findTime(source: LookupSource, query: TimeQuery): Promise<TimeAnswer | undefined> {
  const { timestampMs } = query;
  for (let next = await firstReaching(source, query); next < query.upTo;) {
    const span = await source.spanAt(next);
    const inSpan = { ...query, from: next as Offset, upTo: span.endOffset as Offset };
    next = span.endOffset;
    if (span.chunk.maxTimeMs < timestampMs) continue;
    const { parts } = await source.indexOf(span);
    for (const part of parts.filter(({ maxTimeMs }) => maxTimeMs >= timestampMs)) {
      for (let { from } = inSpan; Math.max(from, part.startOffset) < Math.min(part.endOffset, inSpan.upTo);) {
        const found = await source.search(part, { ...inSpan, from });
        if (typeof found !== 'number') return found;
        from = found as Offset;
      }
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
    for (let next = probe; span === undefined && next < high;) {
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
