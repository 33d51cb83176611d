/**
 * MonitoringService: queries every broker on the caller's behalf and sums the results. A broker that does not respond
 * is listed as missing instead of failing the call, because these figures are needed most while something is broken.
 */
import { create } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import {
  GetThroughputResponseSchema,
  ListTopicUsageResponseSchema,
  MonitoringService,
  type Rates,
  type TopicUsage,
} from '@fleetmq/gen/client/monitoring';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { askBrokers } from '../shell/routing/broker-calls.ts';
import type { Upstreams } from '../shell/routing/upstreams.ts';

/** This matches the brokers' default. */
const pageSizeDefault = 1_000;
const pageSizeMax = 10_000;

export function monitoringRoutes(upstreams: Upstreams): ServiceRoutes {
  const { getThroughput, listTopicUsage } = MonitoringService.method;
  return typedRoutes(MonitoringService, {
    async getThroughput(request, call) {
      // Every broker gets the same end time, so that they all return the same intervals.
      const endTime = request.endTime ?? timestampFromMs(Math.floor(upstreams.clock.wallMs()));
      const { responses, missingBrokerIds } = await askBrokers(upstreams, getThroughput, { ...request, endTime }, call);
      const [samples = [], ...others] = responses.map((response) => response.samples);
      for (const other of others) for (const [index, { rates }] of other.entries()) addTo(samples[index]?.rates, rates);
      return create(GetThroughputResponseSchema, { samples, missingBrokerIds });
    },
    async listTopicUsage(request, call) {
      const { responses, missingBrokerIds } = await askBrokers(upstreams, listTopicUsage, request, call);
      const all = mergeByTopic(responses.flatMap(({ topics }) => topics));
      const topics = all.slice(0, Math.min(request.pageSize || pageSizeDefault, pageSizeMax));
      const hasMore = all.length > topics.length || responses.some(({ nextPageToken }) => nextPageToken !== '');
      const nextPageToken = hasMore ? (topics.at(-1)?.topic ?? '') : '';
      return create(ListTopicUsageResponseSchema, { topics, nextPageToken, missingBrokerIds });
    },
  });
}

function mergeByTopic(shares: readonly TopicUsage[]): TopicUsage[] {
  const byTopic = new Map<string, TopicUsage>();
  for (const share of shares) {
    const sum = byTopic.get(share.topic);
    if (sum === undefined) byTopic.set(share.topic, share);
    else {
      sum.sizeBytes += share.sizeBytes;
      if (share.remoteBytes !== undefined) sum.remoteBytes = (sum.remoteBytes ?? 0n) + share.remoteBytes;
      sum.tieringFailure ||= share.tieringFailure;
      addTo(sum.rates, share.rates);
    }
  }
  return [...byTopic.values()].sort((a, b) => (a.topic < b.topic ? -1 : 1));
}

function addTo(sum: Rates | undefined, share: Rates | undefined): void {
  if (sum === undefined || share === undefined) return;
  sum.recordsInPerSecond += share.recordsInPerSecond;
  sum.bytesInPerSecond += share.bytesInPerSecond;
  sum.recordsOutPerSecond += share.recordsOutPerSecond;
  sum.bytesOutPerSecond += share.bytesOutPerSecond;
}
