/**
 * Serves Watch and UpdateWatch. Each feed authorizes itself with the rights of its Watch, also if it was added later, and the gate
 * ends the whole call when it loses any that it has used. Only a caller with the same credentials may therefore change a Watch.
 */
import { type RawContext, type RawMessage, toDomainError } from '@fleetmq/rpc';
import { callerOf } from '@fleetmq/security/gate';
import { assert, DomainError, feedsPerStreamMax, randomId, whenAborted } from '@fleetmq/shared';
import { invalid } from '../../domain/messages/publish.ts';
import type { MessageFeed, WatchedFeed } from '../../domain/watch/feeds.ts';
import { readPosition } from '../../wire/watch/cursors.ts';
import type { WatchChange, WatchParams } from '../../wire/watch/requests.ts';
import { encodeWatchId, failureOf } from '../../wire/watch/responses.ts';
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
const feedsPerWatchMax = 2 * feedsPerStreamMax;
const resume = 'call Watch again with the last cursors';
const closing = (): DomainError => new DomainError('SHUTTING_DOWN', `the gateway is closing the stream: ${resume}`);
const feedEnded = new DomainError('CANCELLED', 'the feed has ended');

export class Watches {
  readonly #node: GatewayNode;
  readonly #limits: ScopedLimits;
  /** The open calls that can be changed, by their IDs. */
  readonly #calls = new Map<string, WatchCall>();

  constructor(node: GatewayNode, limits: ScopedLimits) {
    this.#node = node;
    this.#limits = limits;
  }

  serve(params: WatchParams, context: RawContext): AsyncIterable<RawMessage> {
    const greet = (): RawMessage => {
      if (!params.continuesOnError || params.maxWaitMs > 0) return [];
      const id = randomId(this.#node.ports.random);
      this.#calls.set(id, call);
      whenAborted(call.stream.signal, () => this.#calls.delete(id));
      return encodeWatchId(id);
    };
    const call = new WatchCall(this.#node, this.#limits, params, context, greet);
    return call.stream;
  }

  /** Throws INVALID_REQUEST. */
  update(change: WatchChange, context: RawContext): void {
    const call = this.#calls.get(change.watchId);
    if (!call?.isOwnedBy(context)) throw invalid(`this gateway has no such Watch with these credentials: ${resume}`);
    call.update(change);
  }
}

class WatchCall {
  readonly stream: MergedStream;
  readonly #node: GatewayNode;
  readonly #limits: ScopedLimits;
  readonly #params: WatchParams;
  readonly #context: RawContext;
  readonly #call: FeedCall;
  /** The feeds that have not ended, by their indexes. */
  readonly #feeds = new Map<number, { readonly read: () => WatchedFeed; readonly ending: AbortController }>();
  #requestBytes = 0;

  constructor(
    node: GatewayNode,
    limits: ScopedLimits,
    params: WatchParams,
    context: RawContext,
    greet: () => RawMessage,
  ) {
    const run = (index: number): Promise<void> => this.#run(index);
    const feeds = { count: params.feeds.length, maxWaitMs: params.maxWaitMs, run, greet };
    this.#node = node;
    this.#limits = limits;
    this.#params = params;
    this.#context = context;
    this.stream = new MergedStream(node.ports.timers, node.budgets, context, feeds);
    const { signal } = this.stream;
    this.#call = feedCallOf(node, limits, context, { ...params, signal });
    this.#add(params, 0);
    whenAborted(signal, () => {
      for (const { ending } of this.#feeds.values()) ending.abort(signal.reason);
    });
    this.stream.endWith(context.draining, closing);
  }

  /** A caller with a certificate has no header, and two tokens of one principal can have different rights. */
  isOwnedBy(other: RawContext): boolean {
    const isSamePrincipal = callerOf(other)?.principal === callerOf(this.#context)?.principal;
    return isSamePrincipal && other.header('authorization') === this.#context.header('authorization');
  }

  update(change: WatchChange): void {
    const { feeds, firstIndex, removed } = change;
    const { count } = this.stream;
    // An unset first_index is 0, which no earlier update can have had.
    const isRetry = firstIndex >= this.#params.feeds.length && firstIndex + feeds.length <= count;
    if (feeds.length > 0 && !isRetry) {
      if (firstIndex !== count) throw invalid(`first_index is ${firstIndex}, expected ${count}`);
      this.#checkLimits(change);
      this.#add(change, count);
      this.stream.add(feeds.length);
    }
    for (const index of removed) this.#feeds.get(index)?.ending.abort(feedEnded);
  }

  /** The gate remembers what every feed was allowed, also after it has ended, so the limits cover the call's lifetime. */
  #checkLimits({ feeds, requestBytes }: WatchChange): void {
    const { capacity, count } = this.stream;
    const bytesMax = this.#node.config.limits['message-bytes'];
    if (feeds.length > capacity) throw invalid(`a Watch can run ${feedsPerStreamMax} feeds at a time: ${resume}`);
    if (count + feeds.length > feedsPerWatchMax)
      throw invalid(`a Watch can have ${feedsPerWatchMax} feeds in its lifetime: ${resume}`);
    if (this.#requestBytes + requestBytes > bytesMax)
      throw invalid(`the requests of a Watch can have ${bytesMax} bytes in total (limits.message-bytes): ${resume}`);
  }

  #add({ feeds, requestBytes }: WatchParams | WatchChange, firstIndex: number): void {
    this.#requestBytes += requestBytes;
    for (const [at, read] of feeds.entries()) this.#feeds.set(firstIndex + at, { read, ending: new AbortController() });
  }

  async #run(index: number): Promise<void> {
    const { ports, conditions } = this.#node;
    const { asText, continuesOnError } = this.#params;
    const feed = this.#feeds.get(index);
    assert(feed !== undefined, 'each feed runs once');
    const { signal } = feed.ending;
    using sender = new FeedSender(this.stream, this.#params, index);
    try {
      signal.throwIfAborted();
      using _admitted = this.#limits.admitFeed(this.#context);
      await this.#follow(this.#call.forFeed(signal), feed.read(), sender);
    } catch (thrown) {
      if (signal.aborted) return;
      if (!continuesOnError) throw thrown;
      const error = toDomainError(thrown, ports.logger);
      if (error.code === 'LIMIT_EXCEEDED') conditions.noteRefusal(error);
      await this.stream.send(responseTo(index, failureOf(error, sender.cursor), asText), true);
    } finally {
      this.#feeds.delete(index);
      // This also stops what a failed feed has left waiting.
      feed.ending.abort(feedEnded);
    }
  }

  #follow(call: FeedCall, feed: WatchedFeed, sender: FeedSender): Promise<void> {
    if (feed.kind === 'messages') return this.#followMessages(call, feed, sender);
    const send: SendUpdate = (update) => sender.send(update);
    if (feed.kind === 'job') return watchJob(call, feed, send);
    if (feed.enter !== undefined) {
      const lifetimeMs = presenceMs.min + presenceMs.spread * this.#node.ports.random.next();
      this.stream.endAfter(lifetimeMs, new DomainError('NOT_AVAILABLE', `to stay in the room, ${resume}`));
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
      await sender.waitForMemory(call.newClaim(), call.context.signal);
    }
  }
}
