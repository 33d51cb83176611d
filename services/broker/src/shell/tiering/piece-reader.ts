/**
 * Reads the frames of remote objects in pieces, and serves only those whose checksums and offsets it has verified.
 *
 * A reader's first piece is about as large as its request. Its window then doubles with each piece that it finishes, and is
 * read ahead. If it takes only a little at a time, as from each of many partitions, the window is limited to its share of the
 * cache, so that what it has not read yet is still there when it returns.
 */

import type { EndedTransaction, ReadAnswer, ReadRequest, TimeAnswer, TimeQuery } from '@fleetmq/log';
import { UnreadableFrameError } from '@fleetmq/record';
import { type Checksum, type Clock, concatBytes, type Offset } from '@fleetmq/shared';
import { findInFrames, sliceFrames } from '../../domain/tiering/frames.ts';
import {
  type MappedPart,
  missingBytes,
  type ObjectMap,
  type PlannedRange,
  pieceBytesMax,
} from '../../domain/tiering/object-map.ts';
import { ignoreDomainError } from '../store/best-effort.ts';
import { intactPrefix } from '../store/range-reader.ts';
import { asRestored } from '../store/remote-objects.ts';
import {
  type Demand,
  idleMs,
  isRead,
  type Loading,
  type Piece,
  type PieceContent,
  type PiecePlan,
  pieceBytesMin,
  ReadCache,
  type ReadCacheOptions,
} from './read-cache.ts';
import type { Located } from './time-lookup.ts';

/** One partition's remote log. */
export interface PieceSource {
  readonly partition: string;
  readonly endOffset: number;
  readonly checksum: Checksum;
  spanAt(offset: number, demand: Demand): Located | Loading;
  mapOf(span: Located, demand: Demand): ObjectMap | Loading;
  fetch(span: Located, range: Pick<PlannedRange, 'position' | 'length'>, signal: AbortSignal): Promise<Uint8Array>;
  lost(offsets: Pick<PlannedRange, 'startOffset' | 'endOffset'>, reason: string): UnreadableFrameError;
}

/** Frames, and the aborted transactions that overlap them. */
export interface RemoteRead extends ReadAnswer {
  readonly aborted: readonly EndedTransaction[];
}

interface Want extends Demand, Pick<PiecePlan, 'window' | 'isSequential'> {
  readonly from: number;
}

const piecesAheadMax = 16;

export class PieceReader {
  readonly #cache: ReadCache;
  readonly #clock: Clock;

  constructor(options: ReadCacheOptions) {
    this.#cache = new ReadCache(options);
    this.#clock = options.clock;
  }

  /** Like `PartitionLog.read`, but it never waits. `owner` identifies the call. */
  read(source: PieceSource, request: ReadRequest, owner: object): RemoteRead | Loading {
    const { from, maxBytes, mustFit } = request;
    const demand: Demand = { owner, urgency: mustFit ? 'optional' : 'needed' };
    const span = source.spanAt(from, demand);
    if (span instanceof Promise) return span;
    const piece = this.#find(source, span, from);
    if (piece === undefined) {
      const previous = this.#cache
        .piecesOf(source.partition)
        .find((each) => each.endOffset === from && each.readUpTo === from);
      const window = this.#windowAfter(previous, maxBytes);
      return this.#load(source, span, { ...demand, from, window, isSequential: previous !== undefined });
    }
    const { frames } = piece;
    if (frames === undefined) return this.#cache.whenEnded(piece.key);
    const upTo = Math.min(request.upTo, span.endOffset, piece.endOffset) as Offset;
    const read = sliceFrames(frames.bytes, { ...request, upTo });
    const lease = read.bytes.buffer === frames.bytes.buffer ? frames : undefined;
    lease?.retain();
    this.#cache.onRead(piece, read.baseOffset, read.nextOffset);
    if (read.nextOffset === piece.endOffset && piece.isSequential && isRead(piece) && !this.#isSlow(piece)) {
      const window = this.#windowAfter(piece, maxBytes);
      this.#readAhead(source, { owner, urgency: 'ahead', from: piece.endOffset, window, isSequential: true });
    }
    const aborted = piece.aborted.filter((each) => each.firstOffset < read.nextOffset && each.markerOffset >= from);
    return { ...read, lease, aborted };
  }

  /** See `LookupSource.search`. */
  search(source: PieceSource, part: MappedPart, query: TimeQuery, owner: object): TimeAnswer | number | Loading {
    const from = Math.max(query.from, part.startOffset) as Offset;
    const read = this.read(source, { from, upTo: query.upTo, maxBytes: part.length }, owner);
    if (read instanceof Promise) return read;
    try {
      return findInFrames(read.bytes, query) ?? (read.nextOffset > from ? read.nextOffset : part.endOffset);
    } finally {
      read.lease?.release();
    }
  }

  #find({ partition }: PieceSource, { chunk }: Located, offset: number): Piece | undefined {
    return this.#cache
      .piecesOf(partition)
      .find((each) => each.startOffset <= offset && offset < each.endOffset && each.object === chunk.object.key);
  }

  #windowAfter(previous: Piece | undefined, maxBytes: number): number {
    const requested = Math.max(pieceBytesMin, Math.min(maxBytes, pieceBytesMax));
    if (previous === undefined) return requested;
    const window = Math.min(piecesAheadMax * pieceBytesMax, previous.window * (this.#isSlow(previous) ? 1 / 2 : 2));
    // A reader that takes whole pieces leaves none half read.
    const limit = 1.5 * requested >= Math.min(window, pieceBytesMax) ? window : this.#cache.fairBytes();
    return Math.max(requested, Math.min(window, limit));
  }

  #isSlow({ loadedAtMs }: Piece): boolean {
    return this.#clock.monotonicMs() - loadedAtMs >= idleMs;
  }

  #readAhead(source: PieceSource, want: Want): void {
    try {
      let { from, window: left } = want;
      const leftMin = Math.min(left, pieceBytesMax) / 2;
      for (let count = 0; count < piecesAheadMax && left > leftMin && from < source.endOffset; count++) {
        const span = source.spanAt(from, want);
        if (span instanceof Promise) return;
        if (source.mapOf(span, want) instanceof Promise) {
          [from, left] = [span.endOffset, left - span.chunk.size];
          continue;
        }
        if (this.#find(source, span, from) === undefined) void this.#load(source, span, { ...want, from });
        const piece = this.#find(source, span, from);
        if (piece === undefined) return;
        [from, left] = [Math.min(span.endOffset, piece.endOffset), left - piece.bytes];
      }
    } catch (error) {
      ignoreDomainError(error);
    }
  }

  #load(source: PieceSource, span: Located, want: Want): Loading {
    const map = source.mapOf(span, want);
    if (map instanceof Promise) return map;
    const { from, window, isSequential } = want;
    const { partition } = source;
    const object = span.chunk.object.key;
    let upTo = span.endOffset;
    for (const { startOffset } of this.#cache.piecesOf(partition))
      if (startOffset > from) upTo = Math.min(upTo, startOffset);
    const range = map.plan(from, upTo, Math.min(window, pieceBytesMax));
    const { startOffset, endOffset, length: bytes } = range;
    const plan = {
      key: `${partition} ${object} ${from}`,
      partition,
      object,
      startOffset,
      endOffset,
      bytes,
      window,
      isSequential,
    };
    return this.#cache.load(plan, want, (signal) =>
      withSecondAttempt(() => download(source, span, map, { ...range, from }, signal)),
    );
  }
}

/** Returns the intact frames at the start of the range, which include the offset `from`. */
async function download(
  source: PieceSource,
  span: Located,
  map: ObjectMap,
  range: PlannedRange & { readonly from: number },
  signal: AbortSignal,
): Promise<PieceContent> {
  const { position, wantedLength, from } = range;
  let bytes = await source.fetch(span, { position, length: wantedLength }, signal);
  const length = bytes.length === wantedLength ? missingBytes(bytes, range) : 0;
  if (length > 0)
    bytes = concatBytes([bytes, await source.fetch(span, { position: position + wantedLength, length }, signal)]);
  const { endOffset, length: intactLength } = intactPrefix(bytes, range, source.checksum);
  if (endOffset <= from) {
    const reason = `${span.chunk.object.key} is ${bytes.length < wantedLength + length ? 'truncated' : 'corrupt'}`;
    // The next frame that can be located is the first of the next part.
    throw source.lost({ startOffset: endOffset, endOffset: map.partEndAt(from) }, reason);
  }
  const frames = bytes.subarray(0, intactLength);
  map.learn(position, frames);
  return { frames: asRestored(span.chunk, frames), endOffset, aborted: map.abortedIn(range.startOffset, endOffset) };
}

/** One bad response must not stop a consumer, or make it skip intact records. */
export function withSecondAttempt<Result>(load: () => Promise<Result>): Promise<Result> {
  return load().catch((error: unknown) => {
    if (!(error instanceof UnreadableFrameError)) throw error;
    return load();
  });
}
