/**
 * One OpenFeeds stream. Each of its calls is a `Call` of its own on a guarded route, with the stream's headers but none of its
 * values, so the gate admits and watches it like any other. This file makes no access decision.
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
import { DomainError, whenAborted } from '@fleetmq/shared';
import type { Budgets } from '../budgets.ts';
import { MergedStream, pollBytesPerFeed } from './merged-stream.ts';
import { encodeFeedEnd, encodeFeedMessage, isHeartbeat } from './responses.ts';

type Routes = Readonly<Record<NonNullable<FeedCall['request']['case']>, RawRoute>>;

type Feeds = Pick<OpenFeedsRequest, 'calls' | 'maxWaitMs'>;

/** Whether a call runs on an OpenFeeds stream. */
export const isFeedKey = createContextKey(false, { description: 'feed' });

/** AwaitJobs returns sooner than this without a job only if it was replaced, or should not wait. */
const repeatedWaitMinMs = 1_000;

export class FeedStream {
  readonly #routes: Routes;
  readonly #environment: CallEnvironment;
  readonly #context: RawContext;
  readonly #isPoll: boolean;
  readonly #stream: MergedStream;

  constructor(
    routes: Routes,
    environment: CallEnvironment,
    budgets: Budgets,
    context: RawContext,
    { calls, maxWaitMs }: Feeds,
  ) {
    const run = (index: number): Promise<void> => this.#run(index + 1, calls[index] as FeedCall);
    this.#routes = routes;
    this.#environment = { ...environment, draining: context.draining };
    this.#context = context;
    this.#isPoll = maxWaitMs > 0;
    this.#stream = new MergedStream(environment.timers, budgets, context, { count: calls.length, maxWaitMs, run });
  }

  serve(): AsyncIterable<RawMessage> {
    return this.#stream;
  }

  /** Never rejects. */
  async #run(id: number, { request }: FeedCall): Promise<void> {
    let failure: DomainError | undefined;
    try {
      if (request.case === undefined) throw new DomainError('UNIMPLEMENTED', `call ${id} has no known request`);
      const route = this.#routes[request.case];
      if (route.kind !== 'unary') await this.#follow(id, route, request.value);
      else await this.#stream.send(encodeFeedMessage(id, await this.#await(route, request.value)), true);
    } catch (thrown) {
      failure = toDomainError(thrown, this.#environment.logger);
    }
    await this.#stream.send(encodeFeedEnd(id, failure), true);
  }

  async #follow(id: number, { method, handler }: RawRoute, request: Uint8Array): Promise<void> {
    const call = this.#newCall(method);
    const responses = call.stream(
      () => (handler as RawServerStreamHandler)(request, call),
      (response) => call.checkSize(response),
    );
    let sentBytes = 0;
    // A loop's variable would keep the last response in memory while it waits for the next.
    const forward = async (): Promise<boolean> => {
      const { done, value: response } = await responses.next();
      if (done) return false;
      const isNews = this.#isPoll && !isHeartbeat(response);
      sentBytes += messageLength(response);
      // From here on, the stream counts it.
      call.takeClaim()?.release();
      const { promise: left, resolve } = Promise.withResolvers<boolean>();
      await this.#stream.send(encodeFeedMessage(id, response), isNews, resolve);
      return (await left) && !(this.#isPoll && sentBytes >= pollBytesPerFeed);
    };
    try {
      while (await forward());
    } finally {
      await responses.return?.();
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
    const { signal } = this.#stream;
    signal.throwIfAborted();
    const { connection, header, giveUp } = this.#context;
    const values = createContextValues().set(isFeedKey, true);
    const onEnd = whenAborted(signal, () => call.fail(signal.reason));
    const call: Call = new Call(method, { connection, header, giveUp, values, onEnd }, this.#environment);
    return call;
  }
}
