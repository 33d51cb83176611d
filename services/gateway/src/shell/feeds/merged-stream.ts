/**
 * Merges the feeds of one OpenFeeds or Watch into its stream, adds the heartbeats, and decides when a long poll ends.
 *
 * While the stream is idle and has capacity, a response is pushed to the transport at once. Otherwise it waits until the transport
 * asks for it, and so does its feed. Each feed therefore has at most one response waiting, and they take turns. Responses that are
 * dropped when the stream ends are not lost, because the client resumes from those it has.
 */

import type { RawContext, RawMessage } from '@fleetmq/rpc';
import { buffersOf, discardMessage, holdResponse, type OnLeft, type Push, pushKey, sizeOf } from '@fleetmq/rpc';
import { isThrottled } from '@fleetmq/security/gate';
import {
  assert,
  type Claim,
  DomainError,
  feedsPerStreamMax,
  nextSlice,
  pause,
  Ring,
  type Timer,
  type Timers,
  whenAborted,
} from '@fleetmq/shared';
import type { Budgets } from '../budgets.ts';

export interface Feeds {
  readonly count: number;
  /** Above 0 for a long poll. */
  readonly maxWaitMs: number;
  /** Sends the responses of one feed. If it rejects, the stream fails. */
  run(index: number): Promise<void>;
  /** Returns the first response, in place of an empty heartbeat. */
  greet?(): RawMessage;
}

/** Undefined if a response was sent at once. Otherwise its sender must wait for the promise before it sends another. */
export type Sending = Promise<void> | undefined;

interface Reply {
  readonly message: RawMessage;
  /** Its memory while it waits. */
  readonly claim: Claim | undefined;
  readonly onLeft: OnLeft;
}

/** Well within the 60 s after which nginx closes a silent response. */
const heartbeatMs = 20_000;
/** Other callers are served between the starts of this many feeds. */
const startsPerStep = 32;
/** A long poll with news stays open briefly for more. The longer its list of feeds, the more the next poll costs. */
const linger = { baseMs: 20, perFeedMs: 1, maxMs: 500 };
/** A waiting response of this size costs less than its feed does. */
const uncountedBytes = 2_048;
/** A larger response is counted before the transport gets it, where a refusal would end the whole stream. */
const countedEarlyBytes = 64 * 1024;
const streamEnded = new DomainError('CANCELLED', 'the stream of feeds has ended');
const done: IteratorResult<RawMessage> = { done: true, value: undefined };

/** A feed stops once it has sent this much in a long poll, which a proxy holds in memory. */
export const pollBytesPerFeed: number = 512 * 1024;

/** It is not a generator, because a suspended one would keep its last response in memory. */
export class MergedStream implements AsyncIterableIterator<RawMessage> {
  readonly #timers: Timers;
  readonly #budgets: Budgets;
  readonly #context: RawContext;
  readonly #feeds: Feeds;
  readonly #push: Push | undefined;
  readonly #ending = new AbortController();
  readonly #replies = new Ring<Reply>(feedsPerStreamMax);
  /** Its timers and listeners. */
  readonly #pending: Timer[] = [];
  /** The feeds that have not ended. */
  #open: number;
  /** The feeds that it has had, and how many of them it has started. */
  #count: number;
  #startedCount = 0;
  /** Set only for a long poll. */
  #lingerMs: number | undefined;
  #hasNews = false;
  #hasStarted = false;
  #isHeartbeatDue = false;
  #failure: unknown;
  /** Belongs to the response that the transport has taken last. */
  #onLeft: OnLeft | undefined;
  /** Set while the transport is waiting for a response. */
  #resume: (() => void) | undefined;

  constructor(timers: Timers, budgets: Budgets, context: RawContext, feeds: Feeds) {
    this.#budgets = budgets;
    this.#timers = timers;
    this.#context = context;
    this.#feeds = feeds;
    this.#push = context.values.get(pushKey);
    this.#open = feeds.count;
    this.#count = feeds.count;
  }

  /** Aborts when the stream ends. Its feeds must then stop. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  /** The index of the next feed. */
  get count(): number {
    return this.#count;
  }

  /** How many more feeds can run. */
  get capacity(): number {
    return feedsPerStreamMax - this.#open;
  }

  /** Runs this many further feeds. */
  add(count: number): void {
    assert(this.#hasStarted && this.#lingerMs === undefined, 'only a running stream that is no long poll takes feeds');
    assert(count <= this.capacity, 'each feed has a slot for its response');
    const isStarting = this.#startedCount < this.#count;
    this.#open += count;
    this.#count += count;
    if (!isStarting) void this.#startFeeds();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<RawMessage>> {
    this.#releaseTaken(true);
    if (this.#feeds.count === 0) return await this.#nextWithoutFeeds();
    if (!this.#hasStarted) {
      this.#start();
      if (!this.signal.aborted) return { value: this.#feeds.greet?.() ?? [] };
    }
    while (!this.signal.aborted && this.#open > 0) {
      if (this.#isHeartbeatDue || isThrottled(this.#context)) {
        this.#isHeartbeatDue = false;
        return { value: [] };
      }
      const reply = this.#replies.shift();
      if (reply !== undefined) {
        this.#onLeft = reply.onLeft;
        if (reply.claim !== undefined) this.#context.adopt(reply.claim);
        return { value: reply.message };
      }
      await this.#woken();
    }
    this.end();
    if (this.#failure !== undefined) throw this.#failure;
    return done;
  }

  async return(): Promise<IteratorResult<RawMessage>> {
    this.end();
    this.#releaseTaken(false);
    return done;
  }

  /** `isNews` says whether a long poll should end soon. Throws LIMIT_EXCEEDED if the response has to wait, and finds no memory. */
  send(message: RawMessage, isNews: boolean, onLeft?: OnLeft): Sending {
    const sending = this.#tryPush(message, onLeft) ? undefined : this.#enqueue(message, onLeft);
    if (isNews) this.#noteNews();
    return sending;
  }

  /** Drops the responses that are waiting. Only the first call counts. */
  end(failure?: unknown): void {
    if (this.signal.aborted) return;
    this.#failure = failure;
    this.#wake();
    this.#ending.abort(streamEnded);
    for (const each of this.#pending) each.cancel();
    for (let reply = this.#replies.shift(); reply !== undefined; reply = this.#replies.shift()) discard(reply);
  }

  endAfter(delayMs: number, failure?: DomainError): void {
    if (!this.signal.aborted) this.#pending.push(this.#timers.after(delayMs, () => this.end(failure)));
  }

  /** Ends the stream when `signal` aborts. */
  endWith(signal: AbortSignal, failure?: () => DomainError): void {
    const end = (): void => this.end(failure?.());
    if (signal.aborted) end();
    if (!this.signal.aborted) this.#pending.push({ cancel: whenAborted(signal, end) });
  }

  /** A page uses such a call to find out whether a proxy holds responses back. */
  async #nextWithoutFeeds(): Promise<IteratorResult<RawMessage>> {
    const { signal, draining } = this.#context;
    if (!this.#hasStarted) {
      this.#hasStarted = true;
      return { value: [] };
    }
    await pause(this.#timers, this.#feeds.maxWaitMs, signal, (wake) => whenAborted(draining, wake));
    this.end();
    return done;
  }

  #start(): void {
    const { count, maxWaitMs } = this.#feeds;
    this.#hasStarted = true;
    // This must not depend on the next request for a response, which a client that does not read prevents.
    this.endWith(this.#context.signal);
    if (this.signal.aborted) return;
    const heartbeats = this.#timers.every(heartbeatMs, () => {
      this.#isHeartbeatDue = true;
      this.#wake();
    });
    this.#pending.push(heartbeats);
    if (maxWaitMs > 0) {
      this.#lingerMs = Math.min(linger.maxMs, linger.baseMs + linger.perFeedMs * count);
      this.endAfter(maxWaitMs);
    }
    void this.#startFeeds();
  }

  async #startFeeds(): Promise<void> {
    const onEnd = (): void => {
      if (--this.#open === 0) this.#wake();
    };
    for (let step = 0; this.#startedCount < this.#count; step++) {
      if (step > 0 && step % startsPerStep === 0) await nextSlice(this.#timers);
      if (this.signal.aborted) return;
      this.#feeds.run(this.#startedCount).then(onEnd, (failure: unknown) => this.end(failure));
      this.#startedCount++;
    }
    if (this.#hasNews && this.#lingerMs !== undefined) this.endAfter(this.#lingerMs);
  }

  #tryPush(message: RawMessage, onLeft: OnLeft | undefined): boolean {
    if (this.#resume === undefined || this.#push === undefined) return false;
    const claim = sizeOf(message) > countedEarlyBytes ? this.#hold(message) : undefined;
    if (claim !== undefined) this.#context.adopt(claim);
    const isPushed = this.#push(message, onLeft);
    if (!isPushed) claim?.release();
    return isPushed;
  }

  /** Resolves when the transport has taken the message and has capacity again, or the stream has ended. */
  #enqueue(message: RawMessage, onLeft: OnLeft | undefined): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const reply = {
      message,
      claim: this.signal.aborted ? undefined : this.#hold(message),
      onLeft(wasSent: boolean): void {
        onLeft?.(wasSent);
        resolve();
      },
    };
    if (this.signal.aborted) {
      discard(reply);
      return promise;
    }
    assert(this.#replies.size < this.#open, 'each feed has at most one response waiting');
    this.#replies.push(reply);
    this.#wake();
    return promise;
  }

  #hold(message: RawMessage): Claim | undefined {
    if (sizeOf(message) <= uncountedBytes) return undefined;
    const claim = this.#budgets.claimFor(this.#context);
    return holdResponse(message, claim, this.#context, {}, buffersOf(message));
  }

  #releaseTaken(wasSent: boolean): void {
    const onLeft = this.#onLeft;
    this.#onLeft = undefined;
    onLeft?.(wasSent);
  }

  #woken(): Promise<void> {
    return new Promise((resolve) => {
      this.#resume = resolve;
    });
  }

  #wake(): void {
    this.#resume?.();
    this.#resume = undefined;
  }

  #noteNews(): void {
    if (this.#hasNews) return;
    this.#hasNews = true;
    if (this.#startedCount === this.#count && this.#lingerMs !== undefined) this.endAfter(this.#lingerMs);
  }
}

function discard({ message, claim, onLeft }: Reply): void {
  discardMessage(message);
  claim?.release(false);
  onLeft(false);
}
