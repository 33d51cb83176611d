/** Recent throughput and the usage of topics, which a gateway collects from the brokers. */
import { MonitoringService, type Rates as WireRates } from '@fleetmq/gen/client/monitoring';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody, toDuration } from '../rpc/errors.ts';
import { type AdminCalls, allPages } from './calls.ts';

/**
 * "In" is what producers append, and "out" is what consumers are sent. Bytes are compressed, and exclude replication.
 */
export interface Rates {
  readonly recordsInPerSecond: number;
  readonly bytesInPerSecond: number;
  readonly recordsOutPerSecond: number;
  readonly bytesOutPerSecond: number;
}

export interface ThroughputOptions extends CallBounds {
  /** How far back to go. Default 900,000 ms (15 minutes), at most 3,600,000 ms. */
  readonly windowMs?: number | undefined;
}

/** The average rates in the 5 s before `timeMs`. */
export interface ThroughputSample extends Rates {
  /** Milliseconds since the Unix epoch. */
  readonly timeMs: number;
}

export interface Throughput {
  /** One sample every 5 s, oldest first. */
  readonly samples: readonly ThroughputSample[];
  /** The brokers that are fenced or did not respond, and whose share is missing. */
  readonly missingBrokerIds: readonly number[];
}

export interface TopicUsageOptions extends CallBounds {
  /** Lists only topics whose name starts with this. Default: all, including internal topics. */
  readonly prefix?: string | undefined;
}

/** A topic's size, and its average rates over the last 10 to 15 s. */
export interface TopicUsage extends Rates {
  readonly topic: string;
  /** The size on disk of one replica of each partition. */
  readonly sizeBytes: number;
  /** The size of its records in tiered storage. Present only for a tiered topic. */
  readonly remoteBytes?: number;
  /** Present if the tiered storage of a partition has been failing for a minute or more, and says why. */
  readonly tieringFailure?: string;
}

export interface TopicUsageList {
  /** Ordered by name. A topic is absent while none of its partitions has a reachable leader. */
  readonly topics: readonly TopicUsage[];
  /** The brokers that are fenced or did not respond, and whose share is missing. */
  readonly missingBrokerIds: readonly number[];
}

const pageSize = 10_000;

/** `admin.metrics`, which reports recent throughput, and the size and rates of topics. */
export class Metrics {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /**
   * Returns the cluster's recent throughput, without internal topics. Brokers keep it in memory, so one that restarts
   * loses its share of the history.
   *
   * @throws UNAUTHORIZED without DESCRIBE on the cluster.
   * @example
   * const { samples } = await client.admin.metrics.throughput({ windowMs: 60_000 });
   * console.log(samples.at(-1)?.recordsInPerSecond);
   */
  async throughput(options: ThroughputOptions = {}): Promise<Throughput> {
    const { windowMs, ...bounds } = checkCall('metrics.throughput()', options, {
      windowMs: is.integer(1, 3_600_000),
    });
    const request = { clientId: this.#calls.clientId, ...(windowMs !== undefined && { window: toDuration(windowMs) }) };
    const { samples, missingBrokerIds } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(MonitoringService.method.getThroughput, request, call), 'get throughput'),
    );
    return {
      samples: samples.map(({ time, rates }) => ({ timeMs: Number(time?.seconds) * 1_000, ...ratesOf(rates) })),
      missingBrokerIds,
    };
  }

  /** Returns the size and current rates of each topic that the caller may describe. */
  async topics(options: TopicUsageOptions = {}): Promise<TopicUsageList> {
    const { prefix = '', ...bounds } = checkCall('metrics.topics()', options, { prefix: is.string });
    const pages = await allPages((pageToken) => {
      const request = { clientId: this.#calls.clientId, prefix, pageSize, pageToken };
      return this.#calls.idempotent(bounds, async (channel, call) =>
        checkBody(await channel.unary(MonitoringService.method.listTopicUsage, request, call), 'list topic usage'),
      );
    });
    return {
      topics: pages
        .flatMap(({ topics }) => topics)
        .map(({ topic, sizeBytes, remoteBytes, tieringFailure, rates }) => ({
          topic,
          sizeBytes: Number(sizeBytes),
          ...(remoteBytes !== undefined && { remoteBytes: Number(remoteBytes) }),
          ...(tieringFailure !== '' && { tieringFailure }),
          ...ratesOf(rates),
        })),
      missingBrokerIds: [...new Set(pages.flatMap(({ missingBrokerIds }) => missingBrokerIds))],
    };
  }
}

function ratesOf(rates: WireRates | undefined): Rates {
  const { recordsInPerSecond = 0, bytesInPerSecond = 0, recordsOutPerSecond = 0, bytesOutPerSecond = 0 } = rates ?? {};
  return { recordsInPerSecond, bytesInPerSecond, recordsOutPerSecond, bytesOutPerSecond };
}
