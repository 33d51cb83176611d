/**
 * Runs the store's requests for readers, and caches the frames that they return. Nothing here waits or queues: a reader
 * that cannot be served gets a promise, and tries again when that resolves. A reader that has left therefore costs nothing.
 *
 * Invariant: the frames that are cached or being loaded fit into `bytesMax`, unless there is only one part. An evicted
 * part is freed as soon as no response uses it, because the garbage collector would take much more time and memory.
 */
import {
  type Clock,
  CountedLease,
  DomainError,
  isDomainError,
  type Lease,
  type Timer,
  type Timers,
  whenAborted,
} from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import { withDeadline } from '../store/best-effort.ts';

/** Resolves, within seconds, when it is worth trying again. It never rejects. */
export type Loading = Promise<void>;

export interface ReadCacheOptions {
  readonly bytesMax: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly signal: AbortSignal;
}

export interface Demand {
  /** Identifies the call that reads. */
  readonly owner: object;
  /** The number of parts being read ahead, or 0 if the reader needs this one now. */
  readonly window: number;
}

export interface CachedPart extends Demand {
  readonly bytes: number;
  frames: Lease | undefined;
  loadedAtMs: number;
}

/** With the reader's two caches, a third of the S3 store's slots stays free for uploads. */
const requestsMax = 16;
/** Readers then get an error. The request continues, so that a retry can succeed however slow the store is. */
const overdueMs = 5_000;
const requestTimeoutMs = 60_000;
/** A failed request is not repeated for this long. */
const failureMs = 1_000;
/** A part that has not been read to its end is not evicted for this long. */
const pinnedMs = 1_000;
/** It counts against its call and against reading ahead for this long. */
const reservedMs = 5_000;
/** Any part is evicted after once or twice this time, so the cache of an idle broker is empty. */
const expiryMs = 15_000;
const unreadPerCallMax = 16;
const recheckMs = 250;
/** This also limits the number of parts. */
const partBytesMin = 64 * 1024;

export class ReadCache {
  readonly #options: ReadCacheOptions;
  /** The requests in flight. An overdue one has no promise. */
  readonly #requests = new Map<string, Loading | undefined>();
  readonly #failures = new LRUCache<string, { readonly error: DomainError; readonly untilMs: number }>({ max: 1_000 });
  /** Both are ordered by age. */
  readonly #unread = new Map<string, CachedPart>();
  readonly #finished = new Map<string, CachedPart>();
  #bytes = 0;
  #expiry: Timer | undefined;
  /** Set while readers wait for a slot or for memory. */
  #capacity: { readonly freed: Loading; readonly wake: () => void } | undefined;

  constructor(options: ReadCacheOptions) {
    this.#options = options;
    whenAborted(options.signal, () => this.#expiry?.cancel());
  }

  /** Starts `work` unless it is running or there is no capacity. Throws its recent failure, or NOT_AVAILABLE if it is overdue. */
  request(key: string, demand: Demand, work: (signal: AbortSignal) => Promise<void>, admit = () => true): Loading {
    const failure = this.#failures.get(key);
    if (failure !== undefined && this.#options.clock.monotonicMs() < failure.untilMs) throw failure.error;
    if (this.#requests.has(key)) return this.#requests.get(key) ?? overdue();
    const mayStart = this.#requests.size < requestsMax && (demand.window === 0 || this.#capacity === undefined);
    if (mayStart && admit()) return this.#start(key, work);
    if (demand.window > 0) return Promise.resolve();
    if (this.#requests.size > 1 && ![...this.#requests.values()].some(Boolean)) overdue();
    return this.#whenFreed();
  }

  /** Like `request`, for frames of this size. A caller must retain them to use them after it has yielded or called again. */
  part(
    key: string,
    size: number,
    demand: Demand,
    load: (signal: AbortSignal) => Promise<Uint8Array>,
  ): { readonly frames: Lease; readonly window: number } | Loading {
    const cached = this.#unread.get(key) ?? this.#finished.get(key);
    if (cached?.frames !== undefined) return { frames: cached.frames, window: cached.window };
    const bytes = Math.max(size, partBytesMin);
    const part: CachedPart = { ...demand, bytes, frames: undefined, loadedAtMs: Number.POSITIVE_INFINITY };
    const fill = async (signal: AbortSignal): Promise<void> => {
      this.#unread.set(key, part);
      this.#bytes += bytes;
      try {
        const frames = await load(signal);
        part.frames = new CountedLease(frames, () => (frames.buffer as ArrayBuffer).transfer(0));
        part.loadedAtMs = this.#options.clock.monotonicMs();
        this.#expireLater();
      } finally {
        if (part.frames === undefined) this.#evict(key, part);
      }
    };
    return this.request(key, demand, fill, () => this.#isWithinShare(part) && this.#makeRoom(bytes));
  }

  /** Call this when a reader has no more use for a part. */
  finish(key: string): void {
    const part = this.#unread.get(key);
    if (part?.frames === undefined) return;
    this.#unread.delete(key);
    this.#finished.set(key, part);
    this.#capacity?.wake();
  }

  #start(key: string, work: (signal: AbortSignal) => Promise<void>): Loading {
    const { clock, timers, signal } = this.#options;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#requests.set(key, promise);
    const timer = timers.after(overdueMs, () => {
      this.#requests.set(key, undefined);
      resolve();
    });
    void withDeadline(timers, requestTimeoutMs, (late) => work(AbortSignal.any([late, signal])))
      .catch((error: unknown) => {
        if (!isDomainError(error)) throw error;
        this.#failures.set(key, { error, untilMs: clock.monotonicMs() + failureMs });
      })
      .finally(() => {
        timer.cancel();
        this.#requests.delete(key);
        resolve();
        this.#capacity?.wake();
      });
    return promise;
  }

  #isWithinShare({ owner, window, bytes }: CachedPart): boolean {
    const { clock, bytesMax } = this.#options;
    const sinceMs = clock.monotonicMs() - reservedMs;
    let [ownParts, reservedBytes] = [0, bytes];
    for (const part of this.#unread.values()) {
      if (part.loadedAtMs < sinceMs) continue;
      reservedBytes += part.bytes;
      if (part.owner === owner) ownParts++;
    }
    return ownParts < unreadPerCallMax && (window === 0 || reservedBytes <= bytesMax / 2);
  }

  #makeRoom(bytes: number): boolean {
    const { clock, bytesMax } = this.#options;
    const fits = (): boolean => this.#bytes === 0 || this.#bytes + bytes <= bytesMax;
    for (const parts of [this.#finished, this.#unread]) {
      for (const [key, part] of parts) {
        if (fits()) return true;
        if (parts === this.#finished || part.loadedAtMs + pinnedMs <= clock.monotonicMs()) this.#evict(key, part);
      }
    }
    return fits();
  }

  #expireLater(): void {
    const { clock, timers, signal } = this.#options;
    if (this.#bytes === 0 || signal.aborted) return;
    this.#expiry ??= timers.after(expiryMs, () => {
      for (const [key, part] of [...this.#finished, ...this.#unread])
        if (part.loadedAtMs + expiryMs <= clock.monotonicMs()) this.#evict(key, part);
      this.#expiry = undefined;
      this.#expireLater();
    });
  }

  #evict(key: string, { bytes, frames }: CachedPart): void {
    frames?.release();
    this.#unread.delete(key);
    this.#finished.delete(key);
    this.#bytes -= bytes;
  }

  #whenFreed(): Loading {
    if (this.#capacity === undefined) {
      const { promise: freed, resolve } = Promise.withResolvers<void>();
      const wake = (): void => {
        timer.cancel();
        this.#capacity = undefined;
        resolve();
      };
      const timer = this.#options.timers.after(recheckMs, wake);
      this.#capacity = { freed, wake };
    }
    return this.#capacity.freed;
  }
}

function overdue(): never {
  throw new DomainError('NOT_AVAILABLE', `the store has not responded within ${overdueMs / 1_000} s`);
}
