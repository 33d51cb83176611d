/**
 * Serves one Watch. Each feed authorizes itself with the call's rights, and the gate ends the whole call when it loses any that it
 * has used.
 */
import { type RawContext, type RawMessage, toDomainError } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';
import type { MessageFeed, WatchedFeed } from '../../domain/watch/feeds.ts';
import { readPosition } from '../../wire/watch/cursors.ts';
import type { WatchParams } from '../../wire/watch/requests.ts';
import { failureOf } from '../../wire/watch/responses.ts';
import { responseTo } from '../../wire/watch/watch-response.ts';
import { MergedStream } from '../feeds/merged-stream.ts';
import type { GatewayNode } from '../node.ts';
import type { ScopedLimits } from '../scoped-limits.ts';
import { type FeedCall, feedCallOf, type SendUpdate } from './feed-call.ts';
import { FeedSender } from './feed-sender.ts';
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
    const { feeds, asText, continuesOnError } = this.#params;
    using sender = new FeedSender(this.#stream, this.#params, index);
    try {
      using _admitted = this.#limits.admitFeed(this.#context);
      await this.#follow((feeds[index] as () => WatchedFeed)(), sender);
    } catch (thrown) {
      if (!continuesOnError || this.#stream.signal.aborted) throw thrown;
      const error = toDomainError(thrown, ports.logger);
      if (error.code === 'LIMIT_EXCEEDED') conditions.noteRefusal(error);
      await this.#stream.send(responseTo(index, failureOf(error, sender.cursor), asText), true);
    }
  }

  #follow(feed: WatchedFeed, sender: FeedSender): Promise<void> {
    const call = this.#call.forFeed();
    if (feed.kind === 'messages') return this.#followMessages(call, feed, sender);
    const send: SendUpdate = (update) => sender.send(update);
    if (feed.kind === 'job') return watchJob(call, feed, send);
    if (feed.enter !== undefined) {
      const lifetimeMs = presenceMs.min + presenceMs.spread * this.#node.ports.random.next();
      this.#stream.endAfter(lifetimeMs, new DomainError('NOT_AVAILABLE', `to stay in the room, ${resume}`));
    }
    return watchRoom(call, feed, send);
  }

  /** If an update finds no memory, the feed drops it, waits, and reads again from the last one that it has sent. */
  async #followMessages(call: FeedCall, feed: MessageFeed, sender: FeedSender): Promise<void> {
    const send: SendUpdate = (update) => sender.send(update);
    for (;;) {
      const rest = sender.cursor === '' ? feed : { ...feed, from: readPosition(sender.cursor) };
      try {
        return await watchMessages(call, rest, this.#params.continuesOnError, send);
      } catch (error) {
        if (!sender.wasRefused) throw error;
      }
      await sender.waitForMemory(call.newClaim());
    }
  }
}
