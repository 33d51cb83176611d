/**
 * Caches topics, leaders and brokers, and routes each call for a partition to the gateway or directly to its leader.
 * Both routes have the same type, so producers and consumers need not know which they use.
 *
 * Within one cluster the metadata version never goes back: every request names the last version seen, and an older
 * response is dropped. Each topic has at most one refresh in flight, and starts at most one per `refreshPauseMs`. The
 * cache holds `topicsMax` topics and evicts the oldest.
 */

import type { MessageShape } from '@bufbuild/protobuf';
import { type GetBrokerListResponseSchema, MetadataService } from '@fleetmq/gen/client/metadata';
import { type BrokerMetadata, BrokerState } from '@fleetmq/gen/common/metadata';
import { DomainError, deferred } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import type { Channel, ChannelPool, UnaryCall } from './channel.ts';
import { checkBody, errorOfResult } from './errors.ts';
import { Gateways } from './gateways.ts';
import type { ClientPorts } from './ports.ts';
import { sleep, withDeadline, withRetries } from './retry.ts';
import { withSignal } from './signals.ts';

/** How the cluster is reached. */
export type Entrance =
  /** At least one. The client starts with the first, and `gateways.ts` decides when it moves. The list may be replaced. */
  | { readonly kind: 'gateway'; readonly urls: readonly string[] }
  /** The client listeners of some brokers, from which the client discovers the others. */
  | { readonly kind: 'brokers'; readonly urls: readonly string[] };

export interface MetadataOptions {
  readonly entrance: Entrance;
  readonly pool: ChannelPool;
  readonly ports: ClientPorts;
  readonly clientId: string;
  /** The timeout of one refresh, including retries. */
  readonly timeoutMs: number;
  /** The minimum interval between refreshes of one topic. Default 100 ms. */
  readonly refreshPauseMs?: number;
  /** Default 10,000. */
  readonly topicsMax?: number;
  /** Continues the message of TOPIC_NOT_FOUND. */
  readonly createAdvice?: string;
  readonly isEndUser?: () => boolean;
}

export interface PartitionView {
  readonly partition: number;
  /** 0 if the partition currently has no leader. */
  leaderId: number;
  readonly leaderEpoch: number;
}

export interface TopicView {
  readonly name: string;
  readonly topicId: string;
  /** Indexed by partition number. */
  readonly partitions: readonly PartitionView[];
  /** The size limit of a batch, or Infinity if it is unknown. */
  readonly batchBytesMax: number;
  /** Whether a record may have over 1,000 headers. */
  readonly hasManyHeaders: boolean;
  /** The topic's `cleanup.policy`. */
  readonly cleanupPolicy: string;
  /** The topic's `delete.retention.ms`. */
  readonly deleteRetentionMs: number;
  /** Present for a queue whose cluster knows the options of jobs. */
  readonly priorityLevels?: number;
}

/** After this long without a response, the client stops letting other partitions wait for it. */
export const lateMs = 500;

const hedgesMax = 3;
const topicsMaxDefault = 10_000;

export class Metadata {
  readonly #options: MetadataOptions;
  #knownUrls: Entrance['urls'] | undefined;
  #knownGateways: Gateways | undefined;
  readonly #topics = new Map<string, TopicView>();
  readonly #brokers = new Map<number, string>();
  readonly #refreshes = new Map<string, Promise<TopicView>>();
  readonly #refreshedAt = new Map<string, number>();
  /** The topics that the client has seen elsewhere since their refresh sent its request. */
  readonly #seenSinceRequest = new Set<string>();
  #version = 0n;
  /** The cluster that `#version` belongs to, or empty if it is unknown. */
  #clusterId = '';
  #turn = 0;

  constructor(options: MetadataOptions) {
    this.#options = options;
  }

  /** Undefined if the client connects directly to brokers. When the list changes, open calls finish where they are. */
  get #gateways(): Gateways | undefined {
    const { entrance, pool, ports } = this.#options;
    if (entrance.kind === 'gateway' && entrance.urls !== this.#knownUrls) {
      const channels = entrance.urls.map((url) => pool.channel(url));
      this.#knownUrls = entrance.urls;
      this.#knownGateways = new Gateways(channels, ports, this.#knownGateways?.channel.address);
    }
    return this.#knownGateways;
  }

  get ports(): ClientPorts {
    return this.#options.ports;
  }

  /** Whether the client's token has a subject or key grants. It is known once any call has been made. */
  get isEndUser(): boolean {
    return this.#options.isEndUser?.() ?? false;
  }

  get viaGateway(): boolean {
    return this.#gateways !== undefined;
  }

  /** Returns a server that handles metadata calls. Each `rotate` selects the next broker. */
  anyChannel(): Channel {
    if (this.#gateways !== undefined) return this.#gateways.channel;
    const { entrance, pool } = this.#options;
    const urls = [...new Set([...entrance.urls, ...this.#brokers.values()])];
    return pool.channel(urls[this.#turn % urls.length] as string);
  }

  rotate(): void {
    this.#turn++;
  }

  /** Records a metadata version that the client saw elsewhere. Later responses must not be older. */
  noteVersion(version: bigint): void {
    if (version > this.#version) this.#version = version;
  }

  /** Records that a topic exists in this version, so that an earlier request that is still in flight cannot report it as missing. */
  noteTopic(name: string, version: bigint): void {
    this.noteVersion(version);
    if (this.#refreshes.has(name)) this.#seenSinceRequest.add(name);
  }

  /** Records the responding cluster's ID. A cluster recreated at the same address restarts its metadata versions. */
  noteCluster(clusterId: string): void {
    if (clusterId === '' || clusterId === this.#clusterId) return;
    if (this.#clusterId !== '') this.#version = 0n;
    this.#clusterId = clusterId;
  }

  /** The default timeout of a call. */
  get timeoutMs(): number {
    return this.#options.timeoutMs;
  }

  cachedTopic(name: string): TopicView | undefined {
    return this.#topics.get(name);
  }

  /**
   * Returns the cached topic. It refreshes the metadata if the topic or this partition is missing, since the topic may
   * have grown. Throws TOPIC_NOT_FOUND.
   */
  async topic(name: string, bounds: CallBounds = {}, partition = 0): Promise<TopicView> {
    const known = this.#topics.get(name);
    return known !== undefined && partition < known.partitions.length ? known : await this.refresh(name, bounds);
  }

  /** Fetches the topic's metadata. Concurrent callers share one request. */
  refresh(name: string, bounds: CallBounds = {}): Promise<TopicView> {
    let running = this.#refreshes.get(name);
    if (running === undefined) {
      running = this.#fetchTopic(name).finally(() => this.#refreshes.delete(name));
      this.#refreshes.set(name, running);
      running.catch(() => undefined); // Callers get the error, but a background refresh may have none.
    }
    return withDeadline(running, `metadata of topic ${name}`, this.ports.timers, bounds);
  }

  /** The time since the topic's last refresh ended, successfully or not. Infinity if there was none. */
  ageMs(name: string): number {
    return this.ports.clock.monotonicMs() - (this.#refreshedAt.get(name) ?? Number.NEGATIVE_INFINITY);
  }

  /** Starts a refresh in the background if the topic's metadata is at least this old. */
  refreshIfOlder(name: string, ageMs: number): void {
    if (this.ageMs(name) >= ageMs) this.refresh(name).catch(() => undefined); // The cached metadata stays in use.
  }

  /** Returns the ID of the partition's cached leader, or 0 if it has none. */
  leaderOf({ topic, partition }: { readonly topic: string; readonly partition: number }): number {
    return this.#topics.get(topic)?.partitions[partition]?.leaderId ?? 0;
  }

  /** Returns the channel for a partition's calls, or undefined if it has no leader with a known address. */
  route(topic: string, partition: number): Channel | undefined {
    const leaderId = this.leaderOf({ topic, partition });
    if (this.#gateways !== undefined) return this.#gateways.toward(leaderId);
    const url = this.#brokers.get(leaderId);
    return url === undefined ? undefined : this.#options.pool.channel(url);
  }

  /** Returns the broker in a hint (`id@host:port`), or undefined if the hint is invalid or a gateway routes calls. */
  hinted(hint: string | undefined): Channel | undefined {
    const broker = this.viaGateway ? undefined : brokerOf(hint);
    return broker && this.#options.pool.channel(this.#urlOf(broker.place));
  }

  /** Applies a leader hint (`id@host:port`). Returns false if it is invalid or unhelpful and a refresh is needed. */
  applyHint(topic: string, partition: number, hint: string | undefined): boolean {
    const broker = brokerOf(hint);
    const view = this.#topics.get(topic)?.partitions[partition];
    if (broker === undefined || view === undefined || this.viaGateway) return false;
    const { leaderId } = broker;
    if (leaderId === view.leaderId) return false;
    this.#brokers.set(leaderId, this.#urlOf(broker.place));
    view.leaderId = leaderId;
    return true;
  }

  /** Fetches the current list of registered brokers. */
  async brokers(bounds: CallBounds = {}): Promise<readonly BrokerMetadata[]> {
    const response = await this.call(
      bounds,
      async (channel, call): Promise<MessageShape<typeof GetBrokerListResponseSchema>> =>
        checkBody(
          await channel.unary(MetadataService.method.getBrokerList, { clientId: this.#options.clientId }, call),
          'broker list',
        ),
    );
    this.noteVersion(response.metadataVersion);
    this.#learnBrokers(response.brokers);
    return response.brokers;
  }

  /**
   * Returns the channels to query for data that is spread across brokers: every broker in service, or a gateway, which
   * fans out itself. Throws NOT_AVAILABLE if there is none.
   */
  async everyPart(bounds: CallBounds = {}): Promise<readonly Channel[]> {
    if (this.viaGateway) return [this.anyChannel()];
    const inService = (await this.brokers(bounds)).filter(({ state }) => state !== BrokerState.FENCED);
    if (inService.length === 0) throw new DomainError('NOT_AVAILABLE', 'no broker is in service');
    return inService.map(({ broker }) => this.#options.pool.channel(this.#brokers.get(Number(broker?.id)) as string));
  }

  /** Sends an idempotent call to any server, and moves to the next server for each retry. */
  call<Result>(
    bounds: CallBounds & { readonly attemptMinMs?: number },
    run: (
      channel: Channel,
      call: { readonly timeoutMs: number; readonly signal: AbortSignal | undefined },
    ) => Promise<Result>,
  ): Promise<Result> {
    const timeoutMs = bounds.timeoutMs ?? this.#options.timeoutMs;
    const options = {
      timeoutMs,
      attemptTimeoutMs: Math.max(bounds.attemptMinMs ?? 2000, timeoutMs / 3),
      signal: bounds.signal,
      onRetry: () => this.rotate(),
    };
    return withRetries((left) => run(this.anyChannel(), left), options, this.ports);
  }

  /** Like `call`, but also sends a late attempt to the next brokers, in case the first is frozen. */
  hedgedCall<Result>(bounds: CallBounds, run: (channel: Channel, call: UnaryCall) => Promise<Result>): Promise<Result> {
    return this.call(bounds, (channel, { timeoutMs, signal: wanted }) =>
      withSignal([wanted], (signal) => {
        const { promise, resolve, reject } = deferred<Result>();
        run(channel, { timeoutMs, signal }).then(resolve, reject);
        const tried = [channel];
        const timer = this.ports.timers.every(lateMs, () => {
          if (tried.includes(this.anyChannel())) this.rotate();
          if (tried.push(this.anyChannel()) > hedgesMax) timer.cancel();
          // Only the first attempt's error counts, because its server may merely be slow.
          run(this.anyChannel(), { timeoutMs, signal }).then(resolve, () => undefined);
        });
        return promise.finally(() => timer.cancel());
      }),
    );
  }

  async #fetchTopic(name: string): Promise<TopicView> {
    const { refreshPauseMs = 100, clientId, ports } = this.#options;
    const sinceMs = ports.clock.monotonicMs() - (this.#refreshedAt.get(name) ?? -refreshPauseMs);
    if (sinceMs < refreshPauseMs) await sleep(refreshPauseMs - sinceMs, ports.timers);
    try {
      // A gateway responds from its own copy of the metadata.
      return await this[this.viaGateway ? 'call' : 'hedgedCall']({}, async (channel, call) => {
        const sentAtMs = ports.clock.wallMs();
        const seen = { clusterId: this.#clusterId, minMetadataVersion: this.#version };
        this.#seenSinceRequest.delete(name);
        const response = await channel.unary(
          MetadataService.method.getTopicMetadata,
          { clientId, topics: [name], ...seen },
          call,
        );
        checkBody(response, `metadata of topic ${name}`);
        const isOlder = response.clusterId === seen.clusterId && response.metadataVersion < seen.minMetadataVersion;
        const missesTopic = this.#seenSinceRequest.has(name) && response.topics[0]?.topic === undefined;
        if (isOlder || missesTopic) {
          throw new DomainError('NOT_AVAILABLE', `${channel.address} has not caught up with the metadata`);
        }
        ports.gatewayClock?.compare(Number(response.gatewayTimeMs), sentAtMs);
        return this.#learn(name, response);
      });
    } finally {
      this.#seenSinceRequest.delete(name);
      this.#noteRefresh(name);
    }
  }

  /** Records the refresh time, even for a topic that does not exist. The oldest entry is evicted at the limit. */
  #noteRefresh(name: string): void {
    const { topicsMax = topicsMaxDefault } = this.#options;
    this.#refreshedAt.delete(name);
    this.#refreshedAt.set(name, this.ports.clock.monotonicMs());
    if (this.#refreshedAt.size > topicsMax) this.#refreshedAt.delete(this.#refreshedAt.keys().next().value as string);
  }

  #learn(name: string, response: MessageShape<typeof MetadataService.method.getTopicMetadata.output>): TopicView {
    this.noteCluster(response.clusterId);
    this.noteVersion(response.metadataVersion);
    this.#learnBrokers(response.brokers);
    const result = response.topics.find((topic) => topic.name === name);
    const error = result === undefined ? undefined : errorOfResult(result, `topic ${name}`);
    if (result?.topic === undefined || error !== undefined) {
      this.#topics.delete(name);
      const { createAdvice = '' } = this.#options;
      if (error !== undefined && (error.code !== 'TOPIC_NOT_FOUND' || createAdvice === '')) throw error;
      throw new DomainError('TOPIC_NOT_FOUND', `there is no topic ${name}${createAdvice}`);
    }
    const view: TopicView = {
      name,
      topicId: result.topic.topicId,
      partitions: [...result.topic.partitions]
        .sort((a, b) => a.partition - b.partition)
        .map(({ partition, leaderId, leaderEpoch }) => ({ partition, leaderId, leaderEpoch })),
      hasManyHeaders: result.topic.hasManyHeaders,
      batchBytesMax: result.topic.maxMessageBytes || Number.POSITIVE_INFINITY,
      // A queue's policy is only among its settings.
      cleanupPolicy: result.topic.cleanupPolicy || (result.topic.config['cleanup.policy'] ?? 'delete'),
      deleteRetentionMs: Number(result.topic.deleteRetentionMs),
      ...(result.topic.hasJobUpdates && { priorityLevels: Number(result.topic.config['queue.priority.levels'] ?? 1) }),
    };
    this.#remember(view);
    return view;
  }

  #remember(view: TopicView): void {
    const { topicsMax = topicsMaxDefault } = this.#options;
    this.#topics.delete(view.name);
    this.#topics.set(view.name, view);
    if (this.#topics.size <= topicsMax) return;
    this.#topics.delete(this.#topics.keys().next().value as string);
  }

  /** Replaces the broker list. A broker that is missing from it has left, and calls to it would only time out. */
  #learnBrokers(brokers: readonly BrokerMetadata[]): void {
    this.#brokers.clear();
    for (const { broker, endpoints } of brokers) {
      const endpoint = endpoints.find(({ listener }) => listener === 'client') ?? endpoints[0];
      if (broker === undefined || endpoint === undefined) continue;
      const scheme = endpoint.tls ? 'https' : 'http';
      this.#brokers.set(Number(broker.id), `${scheme}://${hostOfUrl(endpoint.host)}:${endpoint.port}`);
    }
  }

  #urlOf(hostAndPort: string): string {
    const { entrance } = this.#options;
    const secured = entrance.kind === 'brokers' && entrance.urls[0]?.startsWith('https:') === true;
    return `${secured ? 'https' : 'http'}://${hostAndPort}`;
  }
}

function brokerOf(hint = ''): { readonly leaderId: number; readonly place: string } | undefined {
  const match = /^(\d+)@(.+:\d+)$/.exec(hint);
  return match === null ? undefined : { leaderId: Number(match[1]), place: match[2] as string };
}

/** IPv6 addresses need brackets in a URL. */
function hostOfUrl(host: string): string {
  return host.includes(':') && !host.startsWith('[') ? `[${host}]` : host;
}
