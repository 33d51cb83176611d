/**
 * Merges the feeds of one OpenFeeds or Watch into its stream, adds the heartbeats, and decides when a long poll ends.
 *
 * A feed continues only when the stream has taken its last response, so each has at most one waiting, and they take turns.
 * Responses that are dropped when the stream ends are not lost, because the client resumes from those it has.
 */

import type { RawContext, RawMessage } from '@fleetmq/rpc';
import { isThrottled } from '@fleetmq/security/gate';
import { assert, DomainError, pause, Ring, type Timer, type Timers, whenAborted } from '@fleetmq/shared';
import { feedsPerStreamMax, nextSlice } from '@fleetmq/shared/internal';

export interface Feeds {
  readonly count: number;
  /** Above 0 for a long poll. */
  readonly maxWaitMs: number;
  /** Yields the responses of one feed. If it throws, the stream fails. */
  open(index: number): AsyncIterable<FeedResponse>;
}

export interface FeedResponse {
  readonly message: RawMessage;
  /** Whether a long poll should end soon. */
  readonly isNews: boolean;
}

interface Reply {
  readonly message: RawMessage;
  readonly onTaken: () => void;
}

/** Well within the 60 s after which nginx closes a silent response. */
const heartbeatMs = 20_000;
/** Other callers are served between the starts of this many feeds. */
const startsPerStep = 32;
/** A long poll with news stays open briefly for more. The longer its list of feeds, the more the next poll costs. */
const linger = { baseMs: 20, perFeedMs: 1, maxMs: 500 };
const streamEnded = new DomainError('CANCELLED', 'the stream of feeds has ended');

/** A feed stops once it has sent this much in a long poll, which a proxy holds in memory. */
export const pollBytesPerFeed: number = 512 * 1024;

export class MergedStream {
  readonly #timerPort: Timers;
  readonly #context: RawContext;
  readonly #ending = new AbortController();
  readonly #replies = new Ring<Reply>(feedsPerStreamMax);
  readonly #timers: Timer[] = [];
  /** The feeds that have not ended. */
  #open = 0;
  /** Set only for a long poll. */
  #lingerMs: number | undefined;
  #hasNews = false;
  #hasStartedAll = false;
  #isHeartbeatDue = true;
  #failure: unknown;
  #wake: (() => void) | undefined;

  constructor(timers: Timers, context: RawContext) {
    this.#timerPort = timers;
    this.#context = context;
  }

  /** Aborts when the stream ends. Its feeds must then stop. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  async *serve(feeds: Feeds): AsyncGenerator<RawMessage> {
    const { signal, draining } = this.#context;
    if (feeds.count === 0) {
      yield [];
      await pause(this.#timerPort, feeds.maxWaitMs, signal, (wake) => whenAborted(draining, wake));
      return;
    }
    signal.throwIfAborted();
    // This must not depend on the generator being resumed, which a client that does not read prevents.
    const stopListening = whenAborted(signal, () => this.end());
    this.#startTimers(feeds);
    this.#open = feeds.count;
    void this.#startAll(feeds);
    let reply: Reply | undefined;
    try {
      while (!this.signal.aborted && this.#open > 0) {
        if (this.#isHeartbeatDue || isThrottled(this.#context)) {
          this.#isHeartbeatDue = false;
          yield [];
          continue;
        }
        reply = this.#replies.shift();
        if (reply === undefined) await this.#woken();
        else yield reply.message;
        reply?.onTaken();
      }
      if (this.#failure !== undefined) throw this.#failure;
    } finally {
      stopListening();
      this.end();
      reply?.onTaken();
    }
  }

  /** Drops the responses that are waiting. Only the first call counts. */
  end(failure?: unknown): void {
    if (this.signal.aborted) return;
    this.#failure = failure;
    this.#ending.abort(streamEnded);
    for (const timer of this.#timers) timer.cancel();
    for (let reply = this.#replies.shift(); reply !== undefined; reply = this.#replies.shift()) discard(reply);
    this.#wake?.();
  }

  endAfter(delayMs: number, failure?: DomainError): void {
    if (!this.signal.aborted) this.#timers.push(this.#timerPort.after(delayMs, () => this.end(failure)));
  }

  #startTimers({ count, maxWaitMs }: Feeds): void {
    if (this.signal.aborted) return;
    const heartbeats = this.#timerPort.every(heartbeatMs, () => {
      this.#isHeartbeatDue = true;
      this.#wake?.();
    });
    this.#timers.push(heartbeats);
    if (maxWaitMs === 0) return;
    this.#lingerMs = Math.min(linger.maxMs, linger.baseMs + linger.perFeedMs * count);
    this.endAfter(maxWaitMs);
  }

  async #startAll(feeds: Feeds): Promise<void> {
    for (let index = 0; index < feeds.count; index++) {
      if (index > 0 && index % startsPerStep === 0) await nextSlice(this.#timerPort);
      if (this.signal.aborted) return;
      this.#run(feeds.open(index)).catch((failure: unknown) => this.end(failure));
    }
    this.#hasStartedAll = true;
    if (this.#hasNews && this.#lingerMs !== undefined) this.endAfter(this.#lingerMs);
  }

  async #run(responses: AsyncIterable<FeedResponse>): Promise<void> {
    for await (const { message, isNews } of responses) {
      if (isNews) this.#noteNews();
      await this.#send(message);
      if (this.signal.aborted) return;
    }
    if (--this.#open === 0) this.#wake?.();
  }

  /** Resolves when the stream has taken the message, or has ended. */
  #send(message: RawMessage): Promise<void> {
    return new Promise((onTaken) => {
      const reply = { message, onTaken };
      if (this.signal.aborted) return discard(reply);
      assert(this.#replies.size < this.#open, 'each feed has at most one response waiting');
      this.#replies.push(reply);
      this.#wake?.();
    });
  }

  #woken(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  #noteNews(): void {
    if (this.#hasNews) return;
    this.#hasNews = true;
    if (this.#hasStartedAll && this.#lingerMs !== undefined) this.endAfter(this.#lingerMs);
  }
}

function discard({ message, onTaken }: Reply): void {
  if ('release' in message) message.release();
  onTaken();
}
