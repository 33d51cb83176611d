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
import { type FeedResponse, MergedStream, pollBytesPerFeed } from './merged-stream.ts';
import { encodeFeedEnd, encodeFeedMessage, isHeartbeat } from './responses.ts';

type Routes = Readonly<Record<NonNullable<FeedCall['request']['case']>, RawRoute>>;

/** Whether a call runs on an OpenFeeds stream. */
export const isFeedKey = createContextKey(false, { description: 'feed' });

/** AwaitJobs returns sooner than this without a job only if it was replaced, or should not wait. */
const repeatedWaitMinMs = 1_000;

export class FeedStream {
  readonly #routes: Routes;
  readonly #environment: CallEnvironment;
  readonly #context: RawContext;
  readonly #stream: MergedStream;

  constructor(routes: Routes, environment: CallEnvironment, context: RawContext) {
    this.#routes = routes;
    this.#environment = { ...environment, draining: context.draining };
    this.#context = context;
    this.#stream = new MergedStream(environment.timers, context);
  }

  serve({ calls, maxWaitMs }: Pick<OpenFeedsRequest, 'calls' | 'maxWaitMs'>): AsyncGenerator<RawMessage> {
    const open = (index: number) => this.#run(index + 1, calls[index] as FeedCall, maxWaitMs > 0);
    return this.#stream.serve({ count: calls.length, maxWaitMs, open });
  }

  /** Never throws. */
  async *#run(id: number, { request }: FeedCall, isPoll: boolean): AsyncGenerator<FeedResponse> {
    let failure: DomainError | undefined;
    try {
      if (request.case === undefined) throw new DomainError('UNIMPLEMENTED', `call ${id} has no known request`);
      const route = this.#routes[request.case];
      const responses =
        route.kind === 'unary' ? [await this.#await(route, request.value)] : this.#follow(route, request.value);
      let sentBytes = 0;
      for await (const response of responses) {
        const isNews = isPoll && (route.kind === 'unary' || !isHeartbeat(response));
        sentBytes += messageLength(response);
        yield { message: encodeFeedMessage(id, response), isNews };
        if (isPoll && sentBytes >= pollBytesPerFeed) break;
      }
    } catch (thrown) {
      failure = toDomainError(thrown, this.#environment.logger);
    }
    yield { message: encodeFeedEnd(id, failure), isNews: true };
  }

  #follow({ method, handler }: RawRoute, request: Uint8Array): AsyncIterable<RawMessage> {
    const call = this.#newCall(method);
    return call.stream(
      () => (handler as RawServerStreamHandler)(request, call),
      (response) => call.checkSize(response),
    );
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
