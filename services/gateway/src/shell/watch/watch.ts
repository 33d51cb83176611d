/**
 * Serves one Watch. Each feed authorizes itself with the call's rights, and the gate ends the whole call when it loses any that it
 * has used.
 */
import { messageLength, type RawContext, type RawMessage, toDomainError } from '@fleetmq/rpc';
import { DomainError, whenAborted } from '@fleetmq/shared';
import type { WatchedFeed } from '../../domain/watch/feeds.ts';
import type { WatchParams } from '../../wire/watch/requests.ts';
import { encodeUpdate, failureOf, type Update } from '../../wire/watch/responses.ts';
import { type AnswerSource, heldAnswers } from '../answers.ts';
import { type FeedResponse, MergedStream, pollBytesPerFeed } from '../feeds/merged-stream.ts';
import type { GatewayNode } from '../node.ts';
import type { ScopedLimits } from '../scoped-limits.ts';
import { type FeedCall, feedCallOf } from './feed-call.ts';
import { watchJob } from './jobs.ts';
import { watchMessages } from './messages.ts';
import { watchRoom } from './presence.ts';

/** A proxy can keep a stream open long after its page has lost the network, and the page would stay in its rooms meanwhile. */
const presenceMs = { min: 90_000, spread: 30_000 };
const resume = 'call Watch again with the last cursors';

export class WatchCall {
  readonly #node: GatewayNode;
  readonly #limits: ScopedLimits;
  readonly #params: WatchParams;
  readonly #context: RawContext;
  readonly #stream: MergedStream;
  readonly #call: FeedCall;

  constructor(node: GatewayNode, limits: ScopedLimits, params: WatchParams, context: RawContext) {
    this.#node = node;
    this.#limits = limits;
    this.#params = params;
    this.#context = context;
    this.#stream = new MergedStream(node.ports.timers, context);
    this.#call = feedCallOf(node, limits, context, { ...params, signal: this.#stream.signal });
  }

  async *serve(): AsyncGenerator<RawMessage> {
    const { feeds, maxWaitMs } = this.#params;
    const { draining } = this.#context;
    const drain = (): void =>
      this.#stream.end(new DomainError('SHUTTING_DOWN', `the gateway is closing the stream: ${resume}`));
    if (draining.aborted) drain();
    const stopListening = whenAborted(draining, drain);
    try {
      yield* this.#stream.serve({ count: feeds.length, maxWaitMs, open: (index) => this.#run(index) });
    } finally {
      stopListening();
    }
  }

  async *#run(index: number): AsyncGenerator<FeedResponse> {
    const { answers, upstreams, ports, conditions } = this.#node;
    const { feeds, asText, continuesOnError, maxWaitMs } = this.#params;
    const { connection, giveUp, values } = this.#context;
    const { signal } = this.#stream;
    let last: Update = { cursor: '', isNews: false };
    const open = async (): Promise<AnswerSource> => {
      const updates = this.#updatesOf((feeds[index] as () => WatchedFeed)());
      const next = async (): Promise<RawMessage | undefined> => {
        const { done, value } = await updates.next();
        if (done) return undefined;
        last = { cursor: value.cursor, isNews: value.isNews };
        return encodeUpdate(index, value, asText);
      };
      return { next, [Symbol.asyncDispose]: async () => void (await updates.return(undefined)) };
    };
    let sentCursor = '';
    let sentBytes = 0;
    try {
      using _admitted = this.#limits.admitFeed(this.#context);
      const call = { connection, giveUp, values, signal, draining: signal };
      for await (const message of heldAnswers(answers, call, open, (ms) => upstreams.pause(ms, signal))) {
        yield { message, isNews: last.isNews };
        sentCursor = last.cursor;
        sentBytes += messageLength(message);
        if (maxWaitMs > 0 && sentBytes >= pollBytesPerFeed) this.#stream.end();
      }
    } catch (thrown) {
      if (!continuesOnError || signal.aborted) throw thrown;
      const error = toDomainError(thrown, ports.logger);
      if (error.code === 'LIMIT_EXCEEDED') conditions.noteRefusal(error);
      yield { message: encodeUpdate(index, failureOf(error, sentCursor), asText), isNews: true };
    }
  }

  #updatesOf(feed: WatchedFeed): AsyncGenerator<Update> {
    if (feed.kind === 'messages') return watchMessages(this.#call, feed, this.#params.continuesOnError);
    if (feed.kind === 'job') return watchJob(this.#call, feed);
    if (feed.enter !== undefined) {
      const lifetimeMs = presenceMs.min + presenceMs.spread * this.#node.ports.random.next();
      this.#stream.endAfter(lifetimeMs, new DomainError('NOT_AVAILABLE', `to stay in the room, ${resume}`));
    }
    return watchRoom(this.#call, feed);
  }
}
