/**
 * Follows the end of each partition in use with one long poll, for readers of keys and for waiting Pull calls alike. A follower
 * reads committed records on the gateway's own behalf, so its listeners must have authorized whoever gets them.
 *
 * A poll that soon finds records continues as a subscription for the rest of its time. A subscription alone would not do, because
 * it does not report that the log's start has moved.
 *
 * Invariant: every listener gets each fetch, and a fetch begins where the previous one or a restart has ended.
 */
import { assert, DomainError, isDomainError, type Logger } from '@fleetmq/shared';
import { valueAgeMaxMs } from '../../domain/cache-age.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import {
  type FetchedLog,
  findRanges,
  isTransient,
  type Log,
  type LogRange,
  type LogRead,
  nameOfLog,
  readLog,
  streamLog,
} from './log-reads.ts';

export interface Arrival extends FetchedLog {
  /** The result of `nameOfLog`, and the monotonic time, when the fetch was sent. */
  readonly logName: string;
  readonly sentAtMs: number;
}

export interface FollowerListener {
  /** The batches are valid until this has finished. It is also called for a fetch that has found nothing. */
  onArrival(arrival: Arrival): void | Promise<void>;
  /** The follower continues at the end of this range, without reporting the records before that. */
  onRestart(range: LogRange): void;
  onFailure?(): void;
}

const fetchBytes = 1024 * 1024;
/** The longest is also how long a follower may take to learn that records were deleted. */
const pollMs = { min: 1_000, max: 10_000 };
/** A partition is busy if a poll returns records while this much of its time is left. */
const busyShare = 0.9;
/** A leader sends ahead on a subscription, so larger arrivals are polled for, one at a time. */
const streamedBytesMax = 16 * 1024;

export class Followers {
  readonly upstreams: Upstreams;
  readonly logger: Logger;
  readonly #byLog = new Map<string, Follower>();

  constructor(upstreams: Upstreams, logger: Logger) {
    this.upstreams = upstreams;
    this.logger = logger;
    upstreams.onChange(() => {
      for (const follower of this.#byLog.values()) follower.checkLeader();
    });
  }

  find(log: Log): Follower | undefined {
    return this.#byLog.get(keyOf(log));
  }

  /** Without `from`, the follower restarts at the end of the log. Otherwise, a new one starts at that offset. */
  listen(log: Log, listener: FollowerListener, from?: number): Follower {
    const known = this.find(log);
    const follower = known ?? new Follower(this, log, from);
    follower.listeners.add(listener);
    if (known === undefined) {
      this.#byLog.set(keyOf(log), follower);
      void follower.run(() => this.#byLog.delete(keyOf(log)));
    } else if (from === undefined) {
      follower.restart();
    }
    return follower;
  }
}

/** It runs until a poll ends while it has no listeners. */
export class Follower {
  readonly listeners = new Set<FollowerListener>();
  /** The offset that the next fetch requests. Undefined until a restart has finished. */
  end: number | undefined;
  /** Why the last fetch failed. */
  failure: DomainError | undefined;
  readonly #all: Followers;
  readonly #log: Log;
  #logName = '';
  #streamsFromMs = Number.NEGATIVE_INFINITY;
  #polling = new AbortController();

  constructor(all: Followers, log: Log, from: number | undefined) {
    this.#all = all;
    this.#log = log;
    this.end = from;
  }

  async run(onStopped: () => void): Promise<void> {
    const { upstreams, logger } = this.#all;
    for (let failures = 0; this.listeners.size > 0 && !upstreams.stopped.aborted;) {
      if (this.#polling.signal.aborted) this.#polling = new AbortController();
      this.#logName = nameOfLog(upstreams, this.#log);
      try {
        await (this.end === undefined ? this.#findEnd() : this.#poll(this.end));
        failures = 0;
      } catch (error) {
        if (this.#polling.signal.reason === restarted) continue;
        if (!isDomainError(error)) logger.error({ err: error, ...this.#log }, 'following a partition failed');
        this.failure = new DomainError('NOT_AVAILABLE', isDomainError(error) ? error.message : 'internal error');
        // Readers that need the skipped offsets read them themselves, and get this error.
        if (!isDomainError(error) || !isTransient(error)) this.end = undefined;
        for (const listener of this.listeners) listener.onFailure?.();
        await upstreams.beforeRetry(++failures, pollMs.max, this.#polling.signal);
      }
    }
    onStopped();
  }

  /** Removes the listener, and ends the poll if it was the last. */
  leave(listener: FollowerListener): void {
    this.listeners.delete(listener);
    if (this.listeners.size === 0) this.restart();
  }

  restart(): void {
    this.end = undefined;
    this.#polling.abort(restarted);
  }

  /** Ends a poll at a former leader, which may never respond. */
  checkLeader(): void {
    if (this.#logName === nameOfLog(this.#all.upstreams, this.#log)) return;
    this.#polling.abort(new DomainError('NOT_AVAILABLE', 'the partition is changing its leader'));
  }

  async #findEnd(): Promise<void> {
    const { signal } = this.#polling;
    const [range] = await findRanges(this.#all.upstreams, [this.#log], signal);
    assert(range !== undefined, 'every log has a range');
    signal.throwIfAborted();
    this.end = range.end;
    for (const listener of this.listeners) listener.onRestart(range);
  }

  async #poll(offset: number): Promise<void> {
    const { upstreams } = this.#all;
    const { signal } = this.#polling;
    // Records count as read when their fetch was sent, so a longer poll would be too old for the caches when it returns.
    const freshMs = valueAgeMaxMs(upstreams.image, this.#log.topic) / 2;
    const waitMs = this.failure === undefined ? Math.min(pollMs.max, Math.max(pollMs.min, freshMs)) : 0;
    const sentAtMs = upstreams.clock.monotonicMs();
    const fetched = await readLog(upstreams, this.#log, { offset, maxBytes: fetchBytes, waitMs, signal });
    await this.#deliver(fetched, sentAtMs);
    const leftMs = waitMs - (upstreams.clock.monotonicMs() - sentAtMs);
    const isBusy = fetched.nextOffset > offset && waitMs > 0 && leftMs > busyShare * waitMs;
    if (!isBusy || !this.#staysAfter(fetched) || sentAtMs < this.#streamsFromMs) return;
    await this.#stay({ offset: fetched.nextOffset, maxBytes: streamedBytesMax, waitMs: leftMs, signal }, sentAtMs);
  }

  /** Stays registered at the leader for the rest of a poll's time. If that fails, the next poll finds out whether it matters. */
  async #stay(read: LogRead, sentAtMs: number): Promise<void> {
    // However early it ends, a subscription is not opened more often than a poll that finds nothing.
    this.#streamsFromMs = sentAtMs + read.waitMs;
    try {
      for await (const fetched of streamLog(this.#all.upstreams, this.#log, read)) {
        await this.#deliver(fetched, sentAtMs);
        if (!this.#staysAfter(fetched)) return;
      }
    } catch (error) {
      if (!isDomainError(error) || read.signal.aborted || this.end === undefined) throw error;
    }
  }

  #staysAfter({ dataBytes, nextOffset, lastStableOffset }: FetchedLog): boolean {
    return this.listeners.size > 0 && dataBytes <= streamedBytesMax && nextOffset >= lastStableOffset;
  }

  async #deliver(fetched: FetchedLog, sentAtMs: number): Promise<void> {
    this.#polling.signal.throwIfAborted();
    assert(this.end === fetched.from, 'only a restart moves the end during a fetch, and it aborts that fetch');
    this.end = fetched.nextOffset;
    this.failure = undefined;
    const arrival = { ...fetched, logName: this.#logName, sentAtMs };
    try {
      await Promise.all([...this.listeners].map((listener) => listener.onArrival(arrival)));
    } catch (error) {
      this.end = undefined;
      throw error;
    }
    fetched.release();
  }
}

const restarted = new DomainError('CANCELLED', 'the follower has restarted');

function keyOf({ topicId, partition }: Log): string {
  return `${topicId} ${partition}`;
}
