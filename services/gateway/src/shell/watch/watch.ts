/**
 * Serves one Watch. Each feed authorizes itself with the call's rights, and the gate ends the whole call when it loses any that it
 * has used.
 */
import { type RawContext, type RawMessage, toDomainError } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';
import type { WatchedFeed } from '../../domain/watch/feeds.ts';
import type { WatchParams } from '../../wire/watch/requests.ts';
import { failureOf } from '../../wire/watch/responses.ts';
import { responseTo, type Update } from '../../wire/watch/watch-response.ts';
import { MergedStream, pollBytesPerFeed, type Sending } from '../feeds/merged-stream.ts';
import type { GatewayNode } from '../node.ts';
import type { ScopedLimits } from '../scoped-limits.ts';
import { type FeedCall, feedCallOf, type SendUpdate } from './feed-call.ts';
import { watchJob } from './jobs.ts';
import { watchMessages } from './messages.ts';
import { watchRoom } from './presence.ts';

/** A proxy can keep a stream open long after its page has lost the network, and the page would stay in its rooms meanwhile. */
const presenceMs = { min: 90_000, spread: 30_000 };
const resume = 'call Watch again with the last cursors';
const closing = (): DomainError => new DomainError('SHUTTING_DOWN', `the gateway is closing the stream: ${resume}`);

export class WatchCall {
  readonly #node: GatewayNode;
  readonly #limits: ScopedLimits;
  readonly #params: WatchParams;
  readonly #context: RawContext;
  readonly #stream: MergedStream;
  readonly #call: FeedCall;

  constructor(node: GatewayNode, limits: ScopedLimits, params: WatchParams, context: RawContext) {
    const feeds = { count: params.feeds.length, maxWaitMs: params.maxWaitMs, run: (index: number) => this.#run(index) };
    this.#node = node;
    this.#limits = limits;
    this.#params = params;
    this.#context = context;
    this.#stream = new MergedStream(node.ports.timers, node.budgets, context, feeds);
    const { signal } = this.#stream;
    this.#call = feedCallOf(node, limits, context, { ...params, signal });
  }

  serve(): AsyncIterable<RawMessage> {
    this.#stream.endWith(this.#context.draining, closing);
    return this.#stream;
  }

  async #run(index: number): Promise<void> {
    const { ports, conditions } = this.#node;
    const { feeds, asText, continuesOnError, maxWaitMs } = this.#params;
    let sentCursor = '';
    let sentBytes = 0;
    const onSent = (cursor: string, bytes: number): void => {
      sentCursor = cursor;
      sentBytes += bytes;
      if (maxWaitMs > 0 && sentBytes >= pollBytesPerFeed) this.#stream.end();
    };
    const send = (update: Update): Sending => {
      const { cursor, isNews } = update;
      const response = responseTo(index, update, asText);
      const bytes = response.size;
      const sending = this.#stream.send(response, isNews);
      if (sending !== undefined) return sending.then(() => onSent(cursor, bytes));
      onSent(cursor, bytes);
      return undefined;
    };
    try {
      using _admitted = this.#limits.admitFeed(this.#context);
      await this.#follow((feeds[index] as () => WatchedFeed)(), send);
    } catch (thrown) {
      if (!continuesOnError || this.#stream.signal.aborted) throw thrown;
      const error = toDomainError(thrown, ports.logger);
      if (error.code === 'LIMIT_EXCEEDED') conditions.noteRefusal(error);
      await this.#stream.send(responseTo(index, failureOf(error, sentCursor), asText), true);
    }
  }

  #follow(feed: WatchedFeed, send: SendUpdate): Promise<void> {
    const call = this.#call.forFeed();
    if (feed.kind === 'messages') return watchMessages(call, feed, this.#params.continuesOnError, send);
    if (feed.kind === 'job') return watchJob(call, feed, send);
    if (feed.enter !== undefined) {
      const lifetimeMs = presenceMs.min + presenceMs.spread * this.#node.ports.random.next();
      this.#stream.endAfter(lifetimeMs, new DomainError('NOT_AVAILABLE', `to stay in the room, ${resume}`));
    }
    return watchRoom(call, feed, send);
  }
}
