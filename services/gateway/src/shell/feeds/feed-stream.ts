/**
 * One OpenFeeds stream. Each of its calls is a `Call` of its own on a guarded route, with the stream's headers but none of its
 * values, so the gate admits and watches it like any other. This file makes no access decision.
 *
 * A call is asked for its next response only when the stream has taken its last one, so each has at most one waiting, and they
 * take turns. Responses that are dropped when the stream ends are not lost, because the client resumes from those it has.
 */

import { createContextKey, createContextValues } from '@connectrpc/connect';
import type { FeedCall, OpenFeedsRequest } from '@fleetmq/gen/client/feeds';
import {
  Call,
  type CallEnvironment,
  messageLength,
  type RawContext,
  type RawMessage,
  type RawRoute,
  type RawServerStreamHandler,
  type RawUnaryHandler,
  toDomainError,
} from '@fleetmq/rpc';
import { assert, DomainError, pause, Ring, type Timer, whenAborted } from '@fleetmq/shared';
import { feedsPerStreamMax, nextSlice } from '@fleetmq/shared/internal';
import { encodeFeedEnd, encodeFeedMessage, isHeartbeat } from './responses.ts';

type Routes = Readonly<Record<NonNullable<FeedCall['request']['case']>, RawRoute>>;

interface Reply {
  readonly message: RawMessage;
  readonly onTaken: () => void;
}

/** Whether a call runs on an OpenFeeds stream. */
export const isFeedKey = createContextKey(false, { description: 'feed' });

/** Well within the 60 s after which nginx closes a silent response. */
const heartbeatMs = 20_000;
/** Other callers are served between the starts of this many calls. */
const startsPerStep = 32;
/** AwaitJobs returns sooner than this without a job only if it was replaced, or should not wait. */
const repeatedWaitMinMs = 1_000;
/** A long poll with news stays open briefly for more. The longer its list of calls, the more the next poll costs. */
const linger = { baseMs: 20, perCallMs: 1, maxMs: 500 };
/** A call stops once it has sent this much in a long poll, which a proxy holds in memory. */
const pollBytesPerCall = 512 * 1024;
const streamEnded = new DomainError('CANCELLED', 'the stream of feeds has ended');

export class FeedStream {
  readonly #routes: Routes;
  readonly #environment: CallEnvironment;
  readonly #context: RawContext;
  readonly #calls = new Set<Call>();
  readonly #replies = new Ring<Reply>(feedsPerStreamMax);
  readonly #timers: Timer[] = [];
  /** The calls whose end has not been sent. */
  #open = 0;
  /** Set only for a long poll. */
  #lingerMs: number | undefined;
  #hasNews = false;
  #hasStartedAll = false;
  #isHeartbeatDue = true;
  #isOver = false;
  #wake: (() => void) | undefined;

  constructor(routes: Routes, environment: CallEnvironment, context: RawContext) {
    this.#routes = routes;
    this.#environment = { ...environment, draining: context.draining };
    this.#context = context;
  }

  async *serve(read: () => Pick<OpenFeedsRequest, 'calls' | 'maxWaitMs'>): AsyncGenerator<RawMessage> {
    const { calls, maxWaitMs } = read();
    const { timers, draining } = this.#environment;
    const { signal } = this.#context;
    if (calls.length === 0) {
      yield [];
      await pause(timers, maxWaitMs, signal, (wake) => whenAborted(draining, wake));
      return;
    }
    signal.throwIfAborted();
    // This must not depend on the generator being resumed, which a client that does not read prevents.
    const stopListening = whenAborted(signal, () => this.#end());
    this.#startTimers(calls.length, maxWaitMs);
    this.#open = calls.length;
    void this.#startAll(calls);
    let reply: Reply | undefined;
    try {
      while (!this.#isOver && this.#open > 0) {
        if (this.#isHeartbeatDue) {
          this.#isHeartbeatDue = false;
          yield [];
          continue;
        }
        reply = this.#replies.shift();
        if (reply === undefined) await this.#woken();
        else yield reply.message;
        reply?.onTaken();
      }
    } finally {
      stopListening();
      this.#end();
      reply?.onTaken();
    }
  }

  #startTimers(callCount: number, maxWaitMs: number): void {
    const { timers } = this.#environment;
    const heartbeats = timers.every(heartbeatMs, () => {
      this.#isHeartbeatDue = true;
      this.#wake?.();
    });
    this.#timers.push(heartbeats);
    if (maxWaitMs === 0) return;
    this.#lingerMs = Math.min(linger.maxMs, linger.baseMs + linger.perCallMs * callCount);
    this.#endAfter(maxWaitMs);
  }

  async #startAll(calls: readonly FeedCall[]): Promise<void> {
    for (const [index, call] of calls.entries()) {
      if (index > 0 && index % startsPerStep === 0) await nextSlice(this.#environment.timers);
      if (this.#isOver) return;
      void this.#run(index + 1, call);
    }
    this.#hasStartedAll = true;
    if (this.#hasNews && this.#lingerMs !== undefined) this.#endAfter(this.#lingerMs);
  }

  /** Never rejects. */
  async #run(id: number, { request }: FeedCall): Promise<void> {
    let failure: DomainError | undefined;
    try {
      if (request.case === undefined) throw new DomainError('UNIMPLEMENTED', `call ${id} has no known request`);
      const route = this.#routes[request.case];
      if (route.kind === 'unary') await this.#send(encodeFeedMessage(id, await this.#await(route, request.value)));
      else await this.#follow(id, route, request.value);
    } catch (thrown) {
      failure = toDomainError(thrown, this.#environment.logger);
    }
    this.#noteNews();
    await this.#send(encodeFeedEnd(id, failure));
    if (--this.#open === 0) this.#wake?.();
  }

  async #follow(id: number, { method, handler }: RawRoute, request: Uint8Array): Promise<void> {
    const call = this.#newCall(method);
    const isPoll = this.#lingerMs !== undefined;
    const responses = call.stream(
      () => (handler as RawServerStreamHandler)(request, call),
      (response) => call.checkSize(response),
    );
    let sentBytes = 0;
    for await (const response of responses) {
      if (isPoll && !this.#hasNews && !isHeartbeat(response)) this.#noteNews();
      sentBytes += messageLength(response);
      await this.#send(encodeFeedMessage(id, response));
      if (isPoll && sentBytes >= pollBytesPerCall) return;
    }
  }

  /** An empty response would make the client reopen all its feeds only to ask again. */
  async #await({ method, handler }: RawRoute, request: Uint8Array): Promise<RawMessage> {
    const { clock, draining } = this.#environment;
    for (;;) {
      const call = this.#newCall(method);
      const startedAtMs = clock.monotonicMs();
      const response = await call.respond(
        () => (handler as RawUnaryHandler)(request, call),
        (each) => call.checkSize(each),
      );
      const hasWaited = clock.monotonicMs() - startedAtMs >= repeatedWaitMinMs;
      if (messageLength(response) > 0 || !hasWaited || draining.aborted) return response;
    }
  }

  #newCall(method: RawRoute['method']): Call {
    if (this.#isOver) throw streamEnded;
    const { connection, header, giveUp } = this.#context;
    const values = createContextValues().set(isFeedKey, true);
    const source = { connection, header, giveUp, values, onEnd: () => void this.#calls.delete(call) };
    const call: Call = new Call(method, source, this.#environment);
    this.#calls.add(call);
    return call;
  }

  /** Resolves when the stream has taken the message, or has ended. */
  #send(message: RawMessage): Promise<void> {
    return new Promise((onTaken) => {
      const reply = { message, onTaken };
      if (this.#isOver) return discard(reply);
      assert(this.#replies.size < this.#open, 'each call has at most one response waiting');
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
    if (this.#hasStartedAll && this.#lingerMs !== undefined) this.#endAfter(this.#lingerMs);
  }

  #endAfter(delayMs: number): void {
    if (!this.#isOver) this.#timers.push(this.#environment.timers.after(delayMs, () => this.#end()));
  }

  #end(): void {
    this.#isOver = true;
    for (const timer of this.#timers) timer.cancel();
    for (const call of this.#calls) call.fail(streamEnded);
    for (let reply = this.#replies.shift(); reply !== undefined; reply = this.#replies.shift()) discard(reply);
    this.#wake?.();
  }
}

function discard({ message, onTaken }: Reply): void {
  if ('release' in message) message.release();
  onTaken();
}
