/**
 * Runs the store's requests for readers, and caches the pieces of objects that they return. Nothing here waits or queues: a
 * reader that cannot be served gets a promise, and tries again when that resolves. A reader that has left therefore costs nothing.
 *
 * A piece that is evicted before it has been read is downloaded twice. Pieces therefore shrink as the unread ones fill the
 * cache, and only a reader that has nothing else to return may evict one that is in use.
 *
 * Invariant: the frames that are cached or being loaded fit into `bytesMax`, unless there is only one piece. An evicted
 * piece is freed as soon as no response uses it, because the garbage collector would take much more time and memory.
 */
import type { EndedTransaction } from '@fleetmq/log';
import {
  assert,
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
  /** `optional` means that the response has other records, and `ahead` that no reader waits yet. Default: `needed`. */
  readonly urgency?: keyof typeof unreadShares;
}

export interface PiecePlan {
  /** Identifies the piece among all others. */
  readonly key: string;
  readonly partition: string;
  readonly object: string;
  readonly startOffset: number;
  /** The piece may turn out to end earlier and to be smaller. */
  readonly endOffset: number;
  readonly bytes: number;
  /** The size of its reader's read-ahead. */
  readonly window: number;
  /** Whether it continues a piece that has been read. */
  readonly isSequential: boolean;
}

export interface PieceContent {
  readonly frames: Uint8Array;
  readonly endOffset: number;
  readonly aborted: readonly EndedTransaction[];
}

/** Consecutive frames of one object. */
export interface Piece extends PiecePlan {
  readonly call: CallShare;
  endOffset: number;
  bytes: number;
  /** Undefined while they are being loaded. A caller must retain them to use them after it has yielded or called again. */
  frames: Lease | undefined;
  aborted: readonly EndedTransaction[];
  state: (typeof evictionOrder)[number] | undefined;
  /** The lowest and highest offsets that reads have reached. */
  readFrom: number;
  readUpTo: number;
  loadedAtMs: number;
  usedAtMs: number;
}

interface CallShare {
  unreadBytes: number;
  loadedAtMs: number;
}

/**
 * A `served` piece has been read entirely, but a gateway may drop the response and read it again. It is `passed` once the
 * next piece is read. An `idle` piece is unread, and has not been used for `idleMs`.
 */
const evictionOrder = ['passed', 'served', 'idle', 'unread'] as const;
/** A load starts only if the unread pieces then take at most this share of the memory. */
const unreadShares = { needed: Number.POSITIVE_INFINITY, optional: 3 / 4, ahead: 1 / 2 };
/** Pieces shrink when the unread ones take more than this. */
const targetShare = 3 / 8;
const callShare = 1 / 3;
/** With the reader's two caches, this fills the S3 store's budget for reads. */
const requestsMax = 16;
/** Readers then get an error. The request continues, so that a retry can succeed however slow the store is. */
const overdueMs = 5_000;
const requestTimeoutMs = 60_000;
/** A failed request is not repeated for this long. */
const failureMs = 1_000;
/** An unread piece is not evicted for this long after it was loaded or used. */
const pinnedMs = 1_000;
export const idleMs = 15_000;
/** An unread piece is evicted after this time, and any other after `idleMs`, so the cache of an idle broker is empty. */
const expiryMs = 300_000;
const recheckMs = 250;
/** This also limits the number of pieces. */
export const pieceBytesMin = 16 * 1024;

export class ReadCache {
  readonly #options: ReadCacheOptions;
  /** The requests in flight. An overdue one has no promise. */
  readonly #requests = new Map<string, Loading | undefined>();
  readonly #failures = new LRUCache<string, { readonly error: DomainError; readonly untilMs: number }>({ max: 1_000 });
  /** Each set is ordered by the time of last use. */
  readonly #byState = {
    passed: new Set<Piece>(),
    served: new Set<Piece>(),
    idle: new Set<Piece>(),
    unread: new Set<Piece>(),
  };
  readonly #byPartition = new Map<string, Piece[]>();
  readonly #calls = new WeakMap<object, CallShare>();
  #bytes = 0;
  #unreadBytes = 0;
  #expiry: Timer | undefined;
  /** Set while readers wait for a slot or for memory. */
  #capacity: { readonly freed: Loading; readonly wake: () => void } | undefined;
  /** Reading ahead leaves what has been freed to the readers that have waited for it. */
  #contendedUntilMs = 0;

  constructor(options: ReadCacheOptions) {
    this.#options = options;
    whenAborted(options.signal, () => this.#expiry?.cancel());
  }

  /** Starts `work` unless it is running or there is no capacity. Throws its recent failure, or NOT_AVAILABLE if it is overdue. */
  request(key: string, demand: Demand, work: (signal: AbortSignal) => Promise<void>, admit = () => true): Loading {
    const nowMs = this.#options.clock.monotonicMs();
    const failure = this.#failures.get(key);
    if (failure !== undefined && nowMs < failure.untilMs) throw failure.error;
    if (this.#requests.has(key)) return this.whenEnded(key);
    const isAhead = demand.urgency === 'ahead';
    const mayStart = this.#requests.size < requestsMax && (!isAhead || nowMs >= this.#contendedUntilMs);
    if (mayStart && admit()) return this.#start(key, work);
    if (isAhead) return Promise.resolve();
    if (this.#requests.size > 1 && ![...this.#requests.values()].some(Boolean)) overdue();
    this.#contendedUntilMs = nowMs + recheckMs;
    return this.#whenFreed();
  }

  /** Waits for a request in flight. Throws NOT_AVAILABLE if it is overdue. */
  whenEnded(key: string): Loading {
    return this.#requests.get(key) ?? overdue();
  }

  /** Returns the partition's pieces, including those that are being loaded. */
  piecesOf(partition: string): readonly Piece[] {
    return this.#byPartition.get(partition) ?? [];
  }

  /** Returns the size up to which every reader can have an unread piece. It is unlimited while there are few. */
  fairBytes(): number {
    const targetBytes = targetShare * this.#options.bytesMax;
    return this.#unreadBytes < targetBytes ? Number.POSITIVE_INFINITY : targetBytes / this.#byState.unread.size;
  }

  /** Like `request`, for a piece. */
  load(plan: PiecePlan, demand: Demand, download: (signal: AbortSignal) => Promise<PieceContent>): Loading {
    const { clock } = this.#options;
    const call = this.#calls.getOrInsertComputed(demand.owner, () => ({ unreadBytes: 0, loadedAtMs: 0 }));
    const bytes = Math.max(plan.bytes, pieceBytesMin);
    const fill = async (signal: AbortSignal): Promise<void> => {
      const piece = this.#add({ ...plan, bytes }, call);
      try {
        const { frames, endOffset, aborted } = await download(signal);
        this.#move(piece, undefined);
        piece.frames = new CountedLease(frames, () => (frames.buffer as ArrayBuffer).transfer(0));
        [piece.endOffset, piece.aborted] = [endOffset, aborted];
        piece.bytes = Math.min(bytes, Math.max(frames.buffer.byteLength, pieceBytesMin));
        piece.loadedAtMs = piece.usedAtMs = clock.monotonicMs();
        this.#move(piece, 'unread');
        this.#expireLater();
      } finally {
        if (piece.frames === undefined) this.#evict(piece);
      }
    };
    return this.request(
      plan.key,
      demand,
      fill,
      () => this.#isWithinShares(call, demand, bytes) && this.#makeRoom(bytes),
    );
  }

  /** Notes that a reader has taken these offsets, which may be none. */
  onRead(piece: Piece, from: number, upTo: number): void {
    assert(piece.frames !== undefined && piece.state !== undefined, 'only a cached piece can be read');
    const wasRead = isRead(piece);
    piece.readFrom = Math.min(piece.readFrom, from);
    piece.readUpTo = wasRead ? upTo : Math.max(piece.readUpTo, upTo);
    piece.usedAtMs = this.#options.clock.monotonicMs();
    const isUnread = piece.readFrom > piece.startOffset || piece.readUpTo < piece.endOffset;
    this.#move(piece, isUnread ? 'unread' : 'served');
    for (const other of this.piecesOf(piece.partition))
      if (other.state === 'served' && other.endOffset === piece.startOffset) this.#move(other, 'passed');
    if (!isUnread && !wasRead) this.#capacity?.wake();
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

  #isWithinShares(call: CallShare, { urgency = 'needed' }: Demand, bytes: number): boolean {
    const { clock, bytesMax } = this.#options;
    // The call may never read its unread pieces, for example after a change of their leader.
    const isExempt = urgency === 'needed' && call.loadedAtMs + pinnedMs <= clock.monotonicMs();
    if (call.unreadBytes > 0 && call.unreadBytes + bytes > callShare * bytesMax && !isExempt) return false;
    return this.#unreadBytes === 0 || this.#unreadBytes + bytes <= unreadShares[urgency] * bytesMax;
  }

  #makeRoom(bytes: number): boolean {
    const { clock, bytesMax } = this.#options;
    const fits = (): boolean => this.#bytes === 0 || this.#bytes + bytes <= bytesMax;
    for (const state of evictionOrder) {
      for (const piece of this.#byState[state]) {
        if (fits()) return true;
        if (state !== 'unread' || piece.usedAtMs + pinnedMs <= clock.monotonicMs()) this.#evict(piece);
      }
    }
    return fits();
  }

  #expireLater(): void {
    const { clock, timers, signal } = this.#options;
    if (this.#bytes === 0 || signal.aborted) return;
    this.#expiry ??= timers.after(idleMs / 3, () => {
      for (const piece of [...this.#byPartition.values()].flat()) {
        const unusedMs = clock.monotonicMs() - piece.usedAtMs;
        if (unusedMs >= (isRead(piece) ? idleMs : expiryMs)) this.#evict(piece);
        else if (unusedMs >= idleMs && piece.state === 'unread') this.#move(piece, 'idle');
      }
      this.#expiry = undefined;
      this.#expireLater();
    });
  }

  #add(plan: PiecePlan, call: CallShare): Piece {
    const never = Number.POSITIVE_INFINITY;
    const piece: Piece = {
      ...plan,
      call,
      frames: undefined,
      aborted: [],
      state: undefined,
      readFrom: never,
      readUpTo: 0,
      loadedAtMs: never,
      usedAtMs: never,
    };
    call.loadedAtMs = this.#options.clock.monotonicMs();
    this.#byPartition.set(plan.partition, [...this.piecesOf(plan.partition), piece]);
    this.#move(piece, 'unread');
    assert(this.#bytes <= this.#options.bytesMax || this.#bytes === piece.bytes, 'the read cache exceeds its memory');
    return piece;
  }

  #evict(piece: Piece): void {
    assert(piece.state !== undefined, 'a piece was evicted twice');
    piece.frames?.release();
    this.#move(piece, undefined);
    const others = this.piecesOf(piece.partition).filter((each) => each !== piece);
    if (others.length > 0) this.#byPartition.set(piece.partition, others);
    else this.#byPartition.delete(piece.partition);
    assert((this.#byPartition.size === 0) === (this.#bytes === 0), 'the pieces do not add up to the size of the cache');
    assert(piece.call.unreadBytes >= 0 && this.#unreadBytes <= this.#bytes, 'the unread bytes are miscounted');
  }

  /** Makes the piece the newest of its state. A piece without a state is not counted. */
  #move(piece: Piece, state: Piece['state']): void {
    const count = (bytes: number): void => {
      this.#bytes += bytes;
      if (piece.state === 'unread') this.#unreadBytes += bytes;
      if (!isRead(piece)) piece.call.unreadBytes += bytes;
    };
    if (piece.state !== undefined && this.#byState[piece.state].delete(piece)) count(-piece.bytes);
    piece.state = state;
    if (state === undefined) return;
    this.#byState[state].add(piece);
    count(piece.bytes);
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

export function isRead({ state }: Piece): boolean {
  return state === 'served' || state === 'passed';
}
