/** MonitoringService on the internal listener: this broker's share of what a gateway reports. */
import { create } from '@bufbuild/protobuf';
import { timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import {
  GetThroughputResponseSchema,
  ListTopicUsageResponseSchema,
  MonitoringService,
} from '@fleetmq/gen/client/monitoring';
import { durationFromProto } from '@fleetmq/metadata/wire';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { DomainError } from '@fleetmq/shared';
import { intervalMs, type Traffic } from '../domain/traffic-history.ts';
import { tieredTopics, tieringFailureOf } from '../shell/monitoring/tiered-topics.ts';
import { topicSizes } from '../shell/monitoring/topic-sizes.ts';
import { historyMs } from '../shell/monitoring/traffic-meter.ts';
import type { RpcContext } from './context.ts';

const windowDefaultMs = 15 * 60_000;
const pageSizeDefault = 1_000;
const pageSizeMax = 10_000;

export function monitoringRoutes({
  metrics: { traffic },
  partitions,
  tiering,
  clock,
  assertServing,
}: RpcContext): ServiceRoutes {
  return typedRoutes(MonitoringService, {
    getThroughput({ window, endTime }) {
      const windowMs = durationFromProto(window, 'window') || windowDefaultMs;
      if (windowMs > historyMs) {
        throw new DomainError('INVALID_REQUEST', `the window is ${windowMs} ms, but only ${historyMs} ms are kept`);
      }
      const untilMs = endTime === undefined ? clock.wallMs() : timestampMs(endTime);
      if (Math.abs(untilMs) > Number.MAX_SAFE_INTEGER) {
        throw new DomainError('INVALID_REQUEST', `end_time of ${endTime?.seconds} s is out of range`);
      }
      const samples = traffic.history
        .samples(untilMs, Math.ceil(windowMs / intervalMs))
        .map(({ endMs, perSecond }) => ({ time: timestampFromMs(endMs), rates: ratesToProto(perSecond) }));
      return create(GetThroughputResponseSchema, { samples });
    },
    listTopicUsage({ prefix, pageToken, pageSize }, call) {
      assertServing();
      const rights = rightsOf(call);
      const sizes = topicSizes(partitions, 'led');
      const tiered = tieredTopics({ partitions, tiering });
      const names = [...sizes.keys()]
        .filter((topic) => topic > pageToken && topic.startsWith(prefix) && rights.allows('DESCRIBE', 'topic', topic))
        .sort();
      const topics = names.slice(0, Math.min(pageSize || pageSizeDefault, pageSizeMax)).map((topic) => {
        const status = tiered.get(topic);
        return {
          topic,
          rates: ratesToProto(traffic.ratesOf(topic)),
          sizeBytes: BigInt(sizes.get(topic) ?? 0),
          ...(status && { remoteBytes: BigInt(status.remoteBytes), tieringFailure: tieringFailureOf(status) ?? '' }),
        };
      });
      const nextPageToken = names.length > topics.length ? (topics.at(-1)?.topic ?? '') : '';
      return create(ListTopicUsageResponseSchema, { topics, nextPageToken });
    },
  });
}

function ratesToProto({ recordsIn, bytesIn, recordsOut, bytesOut }: Traffic) {
  return {
    recordsInPerSecond: recordsIn,
    bytesInPerSecond: bytesIn,
    recordsOutPerSecond: recordsOut,
    bytesOutPerSecond: bytesOut,
  };
}
