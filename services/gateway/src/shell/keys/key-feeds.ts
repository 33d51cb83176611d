/** A gateway's state for reads by key: the cached blocks, and the feeds and subscribers of each topic in use. */

import type { TopicImage } from '@fleetmq/metadata';
import {
  assert,
  DomainError,
  type LimitLog,
  type Logger,
  type MemoryBudget,
  Pacer,
  type Timer,
  type TopicId,
} from '@fleetmq/shared';
import type { GatewayConfig } from '../../config.ts';
import { callsOf } from '../../domain/call-shares.ts';
import { SubscriberMap } from '../../domain/keys/subscriber-map.ts';
import { CountLimit } from '../count-limit.ts';
import type { Followers } from '../follow/followers.ts';
import type { Log } from '../follow/log-reads.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { KeyBlocks } from './key-blocks.ts';
import { KeyFeed, type Subscriber } from './key-feed.ts';
import { KeyLookups } from './key-lookups.ts';
import { type Newest, type PageCall, RecentPages } from './recent-pages.ts';

interface KeyFeedsDeps {
  readonly upstreams: Upstreams;
  readonly followers: Followers;
  readonly logger: Logger;
  readonly limitLog: LimitLog;
  readonly memoryBudget: MemoryBudget;
  readonly config: GatewayConfig;
  readonly later: (run: () => void) => void;
}

interface FollowedTopic {
  image: TopicImage;
  readonly subscribers: SubscriberMap<Subscriber>;
  readonly feeds: Map<number, KeyFeed>;
}

/** A topic is followed for up to this long after its last subscriber, which often comes back. */
const sweepMs = 30_000;
/** The shares of `keys.cache-bytes` for the feeds' open blocks, the blocks that were loaded for single readers, and recent pages. */
const tailShare = 1 / 8;
const loadedShare = 1 / 8;
const pagesShare = 1 / 16;
/** A subject may follow this many keys for each of its `limits.calls-per-subject`. */
const keysPerCall = 1_000;

export class KeyFeeds implements Disposable {
  readonly upstreams: Upstreams;
  readonly lookups: KeyLookups;
  readonly blocks: KeyBlocks;
  /** Each kind of caller has its own, so that a backend does not wait for visitors. */
  readonly pacers: Readonly<Record<'general' | 'scoped', Pacer>>;
  readonly #deps: KeyFeedsDeps;
  readonly #topics = new Map<TopicId, FollowedTopic>();
  readonly #pages: RecentPages;
  readonly #subjectKeys: CountLimit;
  readonly #stopping = new AbortController();
  #sweeper: Timer | undefined;
  #feedCount = 0;

  constructor(deps: KeyFeedsDeps) {
    const { upstreams, logger, limitLog, config, later } = deps;
    this.#deps = deps;
    const keysMax = keysPerCall * config.limits['calls-per-subject'];
    this.#subjectKeys = new CountLimit(limitLog, keysMax, 'followed keys of one subject', 'limits.calls-per-subject');
    this.pacers = { general: new Pacer(upstreams.clock, later), scoped: new Pacer(upstreams.clock, later) };
    this.upstreams = upstreams;
    this.lookups = new KeyLookups(upstreams, callsOf('keyLookups', config.limits));
    this.blocks = new KeyBlocks({
      upstreams,
      lookups: this.lookups,
      logger,
      limitLog,
      cacheBytes: config.keys['cache-bytes'] * (1 - tailShare - loadedShare - pagesShare),
      loadedBytesMax: config.keys['cache-bytes'] * loadedShare,
      stopped: this.#stopping.signal,
    });
    this.#pages = new RecentPages(upstreams, this.lookups, config.keys['cache-bytes'] * pagesShare);
    deps.memoryBudget.join('key-cache', {
      bytesMax: config.keys['cache-bytes'],
      cachedBytes: () => this.blocks.cache.bytes,
      shrinkCache: (bytesMax) => this.blocks.cache.shrinkTo(bytesMax),
    });
    upstreams.onChange(() => this.#followMetadata());
  }

  get subscriberCount(): number {
    return [...this.#topics.values()].reduce((sum, { subscribers }) => sum + subscribers.all.size, 0);
  }

  feedOf({ topicId, partition }: Pick<Log, 'topicId' | 'partition'>): KeyFeed | undefined {
    return this.#topics.get(topicId)?.feeds.get(partition);
  }

  /** Starts any missing feeds, and returns the subscriber's removal. Throws LIMIT_EXCEEDED. */
  subscribe(image: TopicImage, partitions: readonly number[], subscriber: Subscriber, isScoped: boolean): () => void {
    const { followers, config } = this.#deps;
    const { name: topic, topicId } = image;
    this.#startSweeping();
    const followed = this.#topics.get(topicId) ?? { image, subscribers: new SubscriberMap(), feeds: new Map() };
    const { subscribers, feeds } = followed;
    const missing = partitions.filter((partition) => !feeds.has(partition));
    const { selection, owner } = subscriber;
    using taken = new DisposableStack();
    if (owner !== undefined)
      taken.defer(this.#subjectKeys.take(owner, selection.keys.size + selection.prefixes.length));
    if (missing.length > 0) this.#reserve(missing.length, isScoped);
    this.#topics.set(topicId, followed);
    const tailBytesMax = (): number => (config.keys['cache-bytes'] * tailShare) / this.#feedCount;
    const deps = { blocks: this.blocks, followers, subscribers, tailBytesMax };
    for (const partition of missing) feeds.set(partition, new KeyFeed({ topic, topicId, partition }, deps));
    if (missing.length > 0) this.#startIndexing(image, missing);
    subscribers.add(subscriber);
    taken.defer(() => subscribers.delete(subscriber));
    const held = taken.move();
    return () => held.dispose();
  }

  /** See `RecentPages.read`. */
  readNewest(call: PageCall, bytesMax: number, search: () => Promise<Newest>): Promise<Newest> {
    this.#startSweeping();
    return this.#pages.read(call, bytesMax, search);
  }

  [Symbol.dispose](): void {
    this.#stopping.abort(new DomainError('SHUTTING_DOWN', 'the gateway is shutting down'));
    this.#sweeper?.cancel();
    for (const topic of this.#topics.values()) this.#drop(topic);
  }

  /** A leader indexes a partition from its first lookup on, so that the index is ready when a subscriber first falls behind. */
  #startIndexing({ name: topic, topicId }: TopicImage, partitions: readonly number[]): void {
    const selection = { keys: new Set(['-']), prefixes: [] };
    const ranges = partitions.map((partition) => ({ partition, to: 0 }));
    const lookup = { topic, topicId, selection, order: 'newest-first' } as const;
    // Any later lookup has the same effect, and reports the error.
    this.lookups.lookUp(lookup, ranges, this.#stopping.signal).catch(() => undefined);
  }

  /** Each feed holds a call to a broker. */
  #reserve(count: number, isScoped: boolean): void {
    const { config, limitLog } = this.#deps;
    const name = isScoped ? 'for scoped tokens' : 'in total';
    const feedsMax = callsOf('keyFeeds', config.limits, isScoped);
    const text = `this gateway can follow the keys of ${feedsMax} partitions ${name} (see limits.calls-per-broker)`;
    if (this.#feedCount + count > feedsMax)
      throw limitLog.refusal(
        text,
        { retryAfterMs: 5_000, setting: 'limits.calls-per-broker', isFull: true },
        { partitions: this.#feedCount },
      );
    this.#feedCount += count;
  }

  #followMetadata(): void {
    const { upstreams } = this.#deps;
    for (const topic of this.#topics.values()) {
      const { name, topicId, partitionCount } = topic.image;
      const location = upstreams.locate({ topic: name, partition: 0 }, topicId);
      const error = location.kind === 'missing' ? location.error : undefined;
      if (error === undefined) topic.image = upstreams.image.topicByName(name) as TopicImage;
      else this.#drop(topic);
      if (error === undefined && topic.image.partitionCount === partitionCount) continue;
      for (const subscriber of topic.subscribers.all) subscriber.onTopicChange?.(error);
    }
  }

  #startSweeping(): void {
    this.#stopping.signal.throwIfAborted();
    this.#sweeper ??= this.upstreams.timers.every(sweepMs, () => this.#sweep());
  }

  #sweep(): void {
    this.#pages.prune();
    this.blocks.prune((topicId, partition) => this.feedOf({ topicId, partition })?.start ?? 0);
    for (const topic of this.#topics.values()) if (topic.subscribers.all.size === 0) this.#drop(topic);
  }

  #drop({ image, feeds }: FollowedTopic): void {
    for (const feed of feeds.values()) feed.stop();
    this.#feedCount -= feeds.size;
    this.#topics.delete(image.topicId);
    assert(this.#topics.size > 0 || this.#feedCount === 0, 'feeds are counted although no topic is followed');
  }
}
