/**
 * Reads a leader's remote log, by offset or by time. It finds the object in a listing and loads the object's index,
 * and `piece-reader.ts` reads the frames.
 *
 * Its only errors are BACKUP_CORRUPT, which names the lost offsets, and the retriable NOT_AVAILABLE.
 */
import type { ReadRequest, TimeAnswer } from '@fleetmq/log';
import { noRemoteLog } from '@fleetmq/metadata';
import { type Codecs, UnreadableFrameError } from '@fleetmq/record';
import { DomainError, isDomainError, type Logger, type Offset, pause } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import { keyOf } from '../../domain/backup/position.ts';
import { shiftProducerId } from '../../domain/backup/restamp.ts';
import { sourceAt } from '../../domain/tiering/borrowing.ts';
import { remoteDirectory } from '../../domain/tiering/names.ts';
import { ObjectMap } from '../../domain/tiering/object-map.ts';
import { widened } from '../../domain/tiering/remote-log.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Archive, IndexEntry } from '../store/archive.ts';
import {
  absenceFrom,
  type CountedObject,
  decodeIndex,
  firstPageSize,
  isIndexOf,
  isLenderMounted,
  type RemoteIndex,
  remoteSpans,
} from '../store/remote-objects.ts';
import { PieceReader, type PieceSource, type RemoteRead, withSecondAttempt } from './piece-reader.ts';
import { type Demand, type Loading, ReadCache, type ReadCacheOptions } from './read-cache.ts';
import { ReadProblems } from './read-problems.ts';
import { findTime, type Located, type LookupSource } from './time-lookup.ts';

export interface RemoteReaderOptions extends ReadCacheOptions {
  readonly archive: () => Archive;
  readonly storeName: string;
  readonly codecs: Codecs;
  readonly logger: Logger;
}

type Offsets = Pick<IndexEntry, 'startOffset' | 'endOffset'>;

const spansPerPartitionMax = 4_096;
/** The caller then learns that it waits for the store. Its retry continues with what has been cached. */
const lookupTimeoutMs = 5_000;

export class RemoteReader {
  readonly #options: RemoteReaderOptions;
  readonly #pieces: PieceReader;
  /** Runs listings and reads of indexes, so that a lookup in many partitions does not hold up the readers of frames. */
  readonly #lookups: Pick<ReadCache, 'request'>;
  /** The last time that was found in each partition, because a client that times out requests them all again. */
  readonly #found = new WeakMap<Replica, { readonly query: string; readonly answer: TimeAnswer }>();
  /** What recent listings have found, by partition. */
  readonly #spans = new LRUCache<string, readonly Located[]>({
    maxSize: 32_768,
    sizeCalculation: ({ length }) => length,
  });
  readonly #indexes = new LRUCache<string, ObjectMap>({
    maxSize: 16 * 1024 * 1024,
    // The indexes that are loaded together must not evict each other.
    sizeCalculation: ({ bytes }) => Math.min(bytes, 512 * 1024),
  });
  readonly #problems: ReadProblems;

  constructor(options: RemoteReaderOptions) {
    this.#options = options;
    this.#pieces = new PieceReader(options);
    this.#lookups = new ReadCache(options);
    this.#problems = new ReadProblems(options);
  }

  /** Like `PartitionLog.read`, but it never waits. `owner` identifies the call. */
  read(replica: Replica, request: ReadRequest, owner: object): RemoteRead | Loading {
    try {
      const read = this.#pieces.read(this.#sourceOf(replica), request, owner);
      if (!(read instanceof Promise)) this.#problems.onRead(replica, read);
      return read;
    } catch (error) {
      throw this.#failure(replica, error);
    }
  }

  /** Like `PartitionLog.offsetForTime`, from `from` on. A time after all remote records does not need the store. */
  async offsetForTime(replica: Replica, timestampMs: number, from: number): Promise<TimeAnswer | undefined> {
    const { endOffset, peakTimeMs } = replica.remote ?? noRemoteLog;
    if (peakTimeMs < timestampMs) return undefined;
    const [query, last] = [`${timestampMs} ${from}`, this.#found.get(replica)];
    if (last?.query === query) return last.answer;
    const demand = { owner: {} };
    const { clock, codecs } = this.#options;
    const deadlineMs = clock.monotonicMs() + lookupTimeoutMs;
    const source: LookupSource = {
      spanAt: (offset) => this.wait(() => this.#span(replica, offset, demand), deadlineMs),
      indexOf: (span) => this.wait(() => this.#index(replica, span, demand), deadlineMs),
      search: (part, inSpan) =>
        this.wait(() => this.#pieces.search(this.#sourceOf(replica), part, inSpan, demand.owner), deadlineMs),
    };
    try {
      const answer = await findTime(source, { timestampMs, from: from as Offset, upTo: endOffset as Offset, codecs });
      if (answer !== undefined) this.#found.set(replica, { query, answer });
      return answer;
    } catch (error) {
      throw this.#failure(replica, error);
    }
  }

  /** Repeats an attempt until it has its result. Rejects with NOT_AVAILABLE at the monotonic deadline. */
  async wait<Result>(attempt: () => Result | Loading, deadlineMs: number): Promise<Result> {
    const { clock, timers, signal } = this.#options;
    for (;;) {
      const result = attempt();
      if (!(result instanceof Promise)) return result;
      if (clock.monotonicMs() >= deadlineMs || signal.aborted) throw stillLoading();
      await pause(timers, deadlineMs - clock.monotonicMs(), signal, (wake) => {
        void result.then(wake);
        return () => undefined;
      });
    }
  }

  problemOf(replica: Replica): string | undefined {
    return this.#problems.of(replica);
  }

  lossOf(replica: Replica): string | undefined {
    return this.#problems.lossOf(replica);
  }

  #sourceOf(replica: Replica): PieceSource {
    return {
      partition: keyOf(replica),
      endOffset: replica.remote?.endOffset ?? 0,
      checksum: this.#options.archive().checksum,
      spanAt: (offset, demand) => this.#span(replica, offset, demand),
      mapOf: (span, demand) => this.#index(replica, span, demand),
      fetch: ({ chunk }, range, signal) => this.#fetch(replica, chunk, range, signal),
      lost: (offsets, reason) => lost(replica, offsets, reason),
    };
  }

  #span(replica: Replica, offset: number, demand: Demand): Located | Loading {
    const key = keyOf(replica);
    const known = this.#spans
      .get(key)
      ?.find(({ startOffset, endOffset }) => startOffset <= offset && offset < endOffset);
    // The source of a borrowed object may be deleted as soon as it has been copied.
    if (known !== undefined && (!known.chunk.span.source || sourceAt(replica.remote, offset))) return known;
    return this.#lookups.request(`${key} ${offset}`, demand, async (signal) => {
      const found = await withSecondAttempt(() => this.#list(replica, offset, signal));
      this.#spans.set(key, [...found, ...(this.#spans.get(key) ?? [])].slice(0, spansPerPartitionMax));
    });
  }

  /** Returns the spans of one listing, starting with that of the offset. */
  async #list(replica: Replica, offset: number, signal: AbortSignal): Promise<Located[]> {
    const { storeName } = this.#options;
    const { remote = noRemoteLog } = replica;
    const { store } = remote;
    const archive = this.#options.archive();
    const found: Located[] = [];
    for await (const { chunk, ...offsets } of remoteSpans(archive, replica, offset, signal)) {
      if (chunk === undefined && found.length === 0 && offset >= replica.startOffset) {
        const source = sourceAt(remote, offset);
        if (source !== undefined) {
          const reason = absenceFrom(archive, source, replica.partition);
          const isLost = (await isLenderMounted(archive, source, signal)) && sourceAt(replica.remote, offset);
          throw isLost ? lost(replica, offsets, reason) : new DomainError('NOT_AVAILABLE', reason);
        }
        if (store === storeName && (await archive.store.get(archive.termKey, signal)) !== undefined)
          throw lost(
            replica,
            offsets,
            `their object is missing from ${archive.keyOf(remoteDirectory(replica), '')} in ${storeName}`,
          );
        const advice = store === storeName ? 'mount its disk or put the objects back' : `they were written to ${store}`;
        throw new DomainError('NOT_AVAILABLE', `${storeName} does not have them: ${advice}`);
      }
      if (chunk === undefined || found.push({ ...widened(replica.remote, chunk, offsets), chunk }) === firstPageSize)
        break;
    }
    if (found.length === 0) throw new DomainError('NOT_AVAILABLE', `the remote log does not include offset ${offset}`);
    return found;
  }

  #index(replica: Replica, span: Located, demand: Demand): ObjectMap | Loading {
    const { object, size, startBytes, endBytes } = span.chunk;
    const load = async (signal: AbortSignal): Promise<void> => {
      const bytes = await this.#fetch(
        replica,
        span.chunk,
        { position: 0, length: size - endBytes + startBytes },
        signal,
      );
      try {
        const index = decodeIndex(this.#options.archive(), object.key, bytes);
        if (!isIndexOf(replica, span.chunk, index))
          throw new DomainError('BACKUP_CORRUPT', `${object.key} has other records`);
        this.#indexes.set(objectKey(span), new ObjectMap(withShiftedAborts(index, span.chunk)));
      } catch (error) {
        throw isDomainError(error) ? lost(replica, span, error.message) : error;
      }
    };
    return (
      this.#indexes.get(objectKey(span)) ??
      this.#lookups.request(objectKey(span), demand, (signal) => withSecondAttempt(() => load(signal)))
    );
  }

  async #fetch(
    replica: Replica,
    { archive, object: { key, size: listedSize } }: CountedObject,
    { position: start, length }: Pick<IndexEntry, 'position' | 'length'>,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const bytes = await archive.fetch(key, signal, { start, length });
    if (bytes?.length !== Math.min(length, Math.max(0, listedSize - start))) {
      // The next listing shows whether the offsets are in another object, or really missing or truncated.
      this.#spans.delete(keyOf(replica));
      throw new DomainError(
        'NOT_AVAILABLE',
        `the store lists ${key}, but returned ${bytes?.length ?? 0} bytes of it instead of ${length}`,
      );
    }
    this.#problems.onStoreResponse(replica);
    return bytes;
  }

  #failure(replica: Replica, cause: unknown): unknown {
    if (!isDomainError(cause)) return cause;
    const text = `old records of ${replica.name} cannot be read: ${cause.message}`;
    const error =
      cause.code === 'BACKUP_CORRUPT' ? cause : new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 500 });
    if (!this.#options.signal.aborted) this.#problems.add(replica, error);
    return error;
  }
}

export function stillLoading(): DomainError {
  return new DomainError('NOT_AVAILABLE', 'the records are still being read from the store', { retryAfterMs: 100 });
}

function lost({ name }: Replica, { startOffset, endOffset }: Offsets, reason: string): UnreadableFrameError {
  const text = `cannot read offsets ${startOffset} to ${endOffset - 1} of ${name}: ${reason}; put an intact copy there, or to skip them, resume from offset ${endOffset}`;
  return new UnreadableFrameError('BACKUP_CORRUPT', text, endOffset);
}

function withShiftedAborts(index: RemoteIndex, { span: { producerIdShift } }: CountedObject): RemoteIndex {
  if (producerIdShift === undefined) return index;
  const aborted = index.aborted.map((each) => ({
    ...each,
    producerId: shiftProducerId(each.producerId, producerIdShift),
  }));
  return { ...index, aborted };
}

/** A topic and its restored copies can share an object, but each has its own producer IDs. */
function objectKey({ chunk: { object, span } }: Located): string {
  return span.source === undefined ? object.key : `${object.key} ${span.producerIdShift}`;
}
