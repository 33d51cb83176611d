/**
 * Reads ranges of offsets from a backup. It reads the remote logs first, then the chunks, and then the tails, and it
 * reads each tail only once for all ranges.
 *
 * Every offset of a range is reported exactly once and in order, either in verified frames or as missing. For example,
 * if the middle one of three chunks is lost, the caller receives frames, then the missing offsets, and then frames
 * again. The events of different ranges are interleaved.
 */
import { FrameCursor } from '@fleetmq/record';
import { type Checksum, isDomainError } from '@fleetmq/shared';
import { type Span, spansOf } from '../../domain/backup/coverage.ts';
import type { History } from '../../domain/backup/history.ts';
import { beforeRound, parseStamp } from '../../domain/backup/names.ts';
import { keyOf, type Range, withoutRemote } from '../../domain/backup/position.ts';
import { sourceAt } from '../../domain/tiering/borrowing.ts';
import type { Archive, IndexEntry } from './archive.ts';
import { type ListedChunk, listChunks } from './chunk-listing.ts';
import { type ByteRange, ObjectFailure, type StoredObject } from './object-store.ts';
import { prefetch } from './prefetch.ts';
import { absenceFrom, asRestored, type CountedObject, remoteSpans } from './remote-objects.ts';

export interface Missing {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly reason: string;
}

/**
 * Reports the next frames of a range, or the next offsets that are missing. The first frame can start before the range.
 */
export type RangeEvent =
  | { readonly range: Range; readonly frames: Uint8Array; readonly missing?: undefined }
  | { readonly range: Range; readonly missing: Missing };

export interface ReaderOptions {
  readonly archive: Archive;
  readonly history: History;
  readonly signal: AbortSignal;
  /**
   * If this is true, no frames are read, and only offsets that listings and indexes show to be missing or truncated are
   * reported. The default is false.
   */
  readonly checkOnly?: boolean;
  /**
   * If this is true, an object that the store cannot read does not fail the call, and its offsets are reported as
   * missing. The default is false.
   */
  readonly skipsUnreadable?: boolean;
  /** The reader skips the rest of a range once this function returns false for it. */
  readonly isWanted?: (range: Range) => boolean;
}

/** The reader treats an object of a remote log like a chunk. */
type Chunk = ListedChunk | CountedObject;

interface Progress {
  readonly range: Range;
  /** The next offset to report. */
  next: number;
  /** The spans that are left after the chunks have been read, starting with the first span that may be in tails. */
  readonly rest: Span<Chunk>[];
}

export async function* readRanges(ranges: readonly Range[], options: ReaderOptions): AsyncGenerator<RangeEvent> {
  const wanted = ranges.filter(({ startOffset, endOffset }) => startOffset < endOffset);
  if (wanted.length > 0) yield* new RangeReader(options).read(wanted);
}

/**
 * Measures the frames at the start of `bytes` that have valid checksums and consecutive offsets from the entry's start.
 * It returns their length in bytes and their end offset.
 */
export function intactPrefix(
  bytes: Uint8Array,
  entry: Pick<IndexEntry, 'startOffset'>,
  checksum: Checksum,
): { readonly length: number; readonly endOffset: number } {
  const cursor = new FrameCursor(bytes);
  let [length, endOffset] = [0, entry.startOffset];
  while (cursor.next() === 'frame' && cursor.trailer.baseOffset === endOffset && cursor.hasValidChecksum(checksum)) {
    [length, endOffset] = [cursor.end, cursor.trailer.endOffset];
  }
  return { length, endOffset };
}

/** Returns the reason why a listing has no object for this offset of a remote log. */
export function remoteAbsence(archive: Archive, { remote, partition }: Range, offset: number): string {
  const source = sourceAt(remote, offset);
  return source ? absenceFrom(archive, source, partition) : 'the object of tiered storage that held them is missing';
}

/** Returns a reason if the object's listed size differs from the size in its name, and otherwise undefined. */
export function wrongSize({ object, size }: Chunk): string | undefined {
  return object.size === size ? undefined : `${object.key} has ${object.size} bytes instead of ${size}`;
}

class RangeReader {
  readonly #options: ReaderOptions;
  /**
   * The reason why a tail could not be read. It is reported for missing offsets, because that tail probably held them.
   */
  #unreadableTail: string | undefined;

  constructor(options: ReaderOptions) {
    this.#options = { ...options, archive: options.archive.forReads() };
  }

  async *read(ranges: readonly Range[]): AsyncGenerator<RangeEvent> {
    const chunks = Map.groupBy(await listChunks(ranges, this.#options), keyOf);
    const first: [Progress, Span<Chunk>][] = [];
    const all = ranges.map((range): Progress => {
      const spans = spansOf(withoutRemote(range), chunks.get(keyOf(range)) ?? []);
      const index = spans.findIndex(({ chunk, endOffset }) => chunk === undefined && endOffset > range.chunkEndOffset);
      const progress = { range, next: range.startOffset, rest: index < 0 ? [] : spans.splice(index) };
      for (const span of spans) first.push([progress, span]);
      return progress;
    });
    yield* this.#readSpans(this.#remoteSpans(all));
    yield* this.#readSpans(first);
    const open = all.filter(({ rest }) => rest.length > 0);
    if (open.length > 0) yield* this.#readTails(open);
    for (const progress of open) yield* this.#advanceTo(progress, progress.range.endOffset);
  }

  async *#remoteSpans(all: readonly Progress[]): AsyncGenerator<[Progress, Span<Chunk>]> {
    const { archive, signal, isWanted = () => true } = this.#options;
    for (const progress of all) {
      const { range } = progress;
      for await (const span of remoteSpans(archive, range, range.startOffset, signal)) {
        if (span.startOffset >= range.endOffset || !isWanted(range)) break;
        yield [progress, { ...span, endOffset: Math.min(span.endOffset, range.endOffset) }];
      }
    }
  }

  async *#readSpans(
    spans: Iterable<[Progress, Span<Chunk>]> | AsyncIterable<[Progress, Span<Chunk>]>,
  ): AsyncGenerator<RangeEvent> {
    const { checkOnly, isWanted = () => true } = this.#options;
    async function* wanted(): AsyncGenerator<[Progress, Span<Chunk>]> {
      for await (const span of spans) if (isWanted(span[0].range)) yield span;
    }
    const fetched = prefetch(
      wanted(),
      ([, { chunk }]) => (checkOnly ? 0 : (chunk?.size ?? 0)),
      async ([, { chunk }]) => (checkOnly || chunk === undefined ? undefined : this.#fetch(chunk)),
    );
    for await (const [[progress, { chunk, endOffset }], bytes] of fetched) {
      if (chunk === undefined) yield* miss(progress, endOffset, this.#absence(progress));
      else if (bytes instanceof ObjectFailure) yield* miss(progress, endOffset, bytes.message);
      else if (checkOnly) {
        const reason = wrongSize(chunk);
        if (reason === undefined) progress.next = Math.max(progress.next, endOffset);
        else yield* miss(progress, endOffset, reason);
      } else {
        for (const event of this.#readChunk(progress, chunk.object.key, bytes, endOffset))
          yield event.missing || !('span' in chunk) ? event : { ...event, frames: asRestored(chunk, event.frames) };
      }
    }
  }

  *#readChunk(
    progress: Progress,
    key: string,
    bytes: Uint8Array | undefined,
    endOffset: number,
  ): Generator<RangeEvent> {
    try {
      for (const entry of this.#options.archive.indexOf(key, bytes)) {
        yield* this.#readPart(
          progress,
          key,
          entry,
          bytes?.subarray(entry.position, entry.position + entry.length),
          endOffset,
        );
      }
      yield* miss(progress, endOffset, `${key} does not hold the offsets that its name says`);
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'BACKUP_CORRUPT') throw error;
      yield* miss(progress, endOffset, error.message);
    }
  }

  /** Reports the part's frames from the range's next offset up to `limit`, and any that are damaged as missing. */
  *#readPart(
    progress: Progress,
    key: string,
    entry: IndexEntry,
    bytes: Uint8Array = new Uint8Array(0),
    limit: number = progress.range.endOffset,
  ): Generator<RangeEvent> {
    if (entry.endOffset <= progress.next || entry.startOffset > progress.next || progress.next >= limit) return;
    const cursor = new FrameCursor(bytes, 0, intactPrefix(bytes, entry, this.#options.archive.checksum).length);
    let [start, end] = [0, 0];
    while (cursor.next() === 'frame' && cursor.trailer.endOffset <= limit) {
      if (cursor.trailer.endOffset <= progress.next) start = cursor.end;
      else [end, progress.next] = [cursor.end, cursor.trailer.endOffset];
    }
    if (end > start) yield { range: progress.range, frames: bytes.subarray(start, end) };
    const reason = `${key} is ${bytes.length < entry.length ? 'truncated' : 'corrupt'}`;
    yield* miss(progress, Math.min(entry.endOffset, limit), reason);
  }

  async *#readTails(open: readonly Progress[]): AsyncGenerator<RangeEvent> {
    const { checkOnly } = this.#options;
    const fetched = prefetch(
      this.#tailsFor(open),
      ({ length }) => (checkOnly ? 0 : length),
      async ({ object, start, length }) => (checkOnly ? undefined : this.#fetch({ object }, { start, length })),
    );
    for await (const [{ object, start, entries }, bytes] of fetched) {
      for (const [progress, entry] of entries) {
        const { position, length, startOffset, endOffset } = entry;
        yield* this.#advanceTo(progress, startOffset);
        const limit = Math.min(endOffset, progress.range.endOffset);
        if (bytes instanceof ObjectFailure) yield* miss(progress, limit, bytes.message);
        else if (!checkOnly)
          yield* this.#readPart(
            progress,
            object.key,
            entry,
            bytes?.subarray(position - start, position - start + length),
          );
        else if (position + length > object.size) yield* miss(progress, limit, `${object.key} is truncated`);
        else progress.next = Math.max(progress.next, limit);
      }
    }
  }

  /**
   * Yields the tails that have parts of these ranges, in the order of their rounds, with the byte range of those parts.
   */
  async *#tailsFor(open: readonly Progress[]) {
    const { archive, history, signal, isWanted = () => true } = this.#options;
    const byKey = new Map(open.map((progress) => [keyOf(progress.range), progress]));
    const firstRound = open.reduce((least, { range }) => Math.min(least, range.firstRound), Number.MAX_SAFE_INTEGER);
    const lastRound = open.reduce((most, { range }) => Math.max(most, range.lastRound), 0);
    const listed = await archive.list('tails', parseStamp, signal, { after: beforeRound(firstRound) });
    const tails = listed.filter((tail) => tail.round <= lastRound && history.includes(tail));
    for await (const [{ object }, index] of prefetch(
      tails,
      () => 0,
      ({ object }) => this.#indexOf(object.key),
    )) {
      const entries = index.flatMap((entry): [Progress, IndexEntry][] => {
        const progress = byKey.get(keyOf(entry));
        if (progress === undefined || !isWanted(progress.range) || entry.series !== progress.range.series) return [];
        return entry.endOffset > progress.next && entry.startOffset < progress.range.endOffset
          ? [[progress, entry]]
          : [];
      });
      const [first, last] = [entries[0]?.[1], entries.at(-1)?.[1]];
      if (first === undefined || last === undefined) continue;
      yield { object, entries, start: first.position, length: last.position + last.length - first.position };
    }
  }

  #fetch(
    { object, archive = this.#options.archive }: { readonly object: StoredObject; readonly archive?: Archive },
    range?: ByteRange,
  ): Promise<Uint8Array | ObjectFailure | undefined> {
    return archive.fetch(object.key, this.#options.signal, range).catch((error) => this.#skipped(error));
  }

  #skipped(error: unknown): ObjectFailure {
    if (this.#options.skipsUnreadable && error instanceof ObjectFailure) return error;
    throw error;
  }

  async #indexOf(key: string): Promise<IndexEntry[]> {
    try {
      return await this.#options.archive.readIndex(key, this.#options.signal);
    } catch (error) {
      const { message } = isDomainError(error) && error.code === 'BACKUP_CORRUPT' ? error : this.#skipped(error);
      this.#unreadableTail ??= message;
      return [];
    }
  }

  /** Reports the offsets before `offset` that no tail had. It reads them from later chunks if there are any. */
  async *#advanceTo(progress: Progress, offset: number): AsyncGenerator<RangeEvent> {
    if (progress.next >= offset) return;
    const spans = progress.rest
      .filter(({ startOffset, endOffset }) => endOffset > progress.next && startOffset < offset)
      .map((span): [Progress, Span<Chunk>] => [
        progress,
        span.chunk ? span : { ...span, endOffset: Math.min(span.endOffset, offset) },
      ]);
    yield* this.#readSpans(spans);
  }

  #absence({ next, range }: Progress): string {
    if (next < (range.remote?.endOffset ?? 0)) return remoteAbsence(this.#options.archive, range, next);
    if (next < range.chunkEndOffset) return 'the chunk that held them is missing';
    return this.#unreadableTail ?? 'the tail that held them is missing';
  }
}

function* miss(progress: Progress, endOffset: number, reason: string): Generator<RangeEvent> {
  const startOffset = progress.next;
  if (startOffset >= endOffset) return;
  progress.next = endOffset;
  yield { range: progress.range, missing: { startOffset, endOffset, reason } };
}
