/** HealthService, on internal listeners only. */
import { create } from '@bufbuild/protobuf';
import { GetHealthResponseSchema, HealthService, MetricsResponseSchema } from '@fleetmq/gen/broker/health';
import { durationToProto } from '@fleetmq/metadata/wire';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { type BrokerId, formatTopicPartition, type TopicId } from '@fleetmq/shared';
import { countLeaders, underReplicated } from '../shell/metrics.ts';
import type { RpcContext } from './context.ts';

/** The maximum number of values in one response. The rest are omitted. */
const answerMax = 20_000;

export function healthRoutes(context: RpcContext): ServiceRoutes {
  const { localId, link, watch, image, partitions, history, clock } = context;
  const startedAtMs = clock.monotonicMs();
  return typedRoutes(HealthService, {
    getHealth() {
      const failed = partitions.failures();
      const lacking = underReplicated(partitions);
      const problems = failed.map(({ topicId, partition, reason }) => {
        return `${formatTopicPartition(image.topicById(topicId as TopicId)?.name ?? topicId, partition)}: ${reason}`;
      });
      if (link.state === 'fenced') problems.unshift('the controllers have fenced this broker');
      const unassigned = partitions.unassigned.list().length;
      if (unassigned > 0)
        problems.unshift(`this broker keeps ${unassigned} logs that the metadata does not assign to it`);
      problems.unshift(...[link.mismatch, context.deletionGuard.problem].filter((each) => each !== undefined));
      if (lacking > 0) problems.push(`this broker leads ${lacking} under-replicated partitions`);
      // The link is draining only while this process stops. A drain by an operator is recorded in the metadata.
      const isDrained = link.state === 'active' && image.broker(localId as BrokerId)?.state === 'draining';
      const linkState = isDrained ? 'draining' : link.state;
      const state = { starting: 'starting', fenced: 'fenced', active: 'ready', draining: 'draining' }[linkState];
      return create(GetHealthResponseSchema, {
        state: failed.length > 0 && link.state === 'active' ? 'failed' : state,
        uptime: durationToProto(clock.monotonicMs() - startedAtMs),
        brokerEpoch: BigInt(link.brokerEpoch),
        metadataVersion: BigInt(watch.version),
        leaderCount: countLeaders(partitions),
        replicaCount: partitions.size,
        underReplicatedCount: lacking,
        problems: problems.slice(0, 100),
      });
    },
    getMetrics(request) {
      const wanted = new Set(request.metricNames);
      const { startTime, endTime } = request;
      const endMs = endTime === undefined ? Number.POSITIVE_INFINITY : timestampMs(endTime);
      const samples = startTime === undefined ? [history.now()] : history.between(timestampMs(startTime), endMs);
      const metrics = samples.flatMap(({ atMs, values }) =>
        values
          .filter(({ name }) => wanted.size === 0 || wanted.has(name))
          .map(({ name, labels, value }) => ({ name, value, labels: { ...labels }, timestamp: timestampOf(atMs) })),
      );
      // The result is ordered by name and then by time, because the samples are in time order and the sort is stable.
      metrics.sort((left, right) => (left.name < right.name ? -1 : left.name > right.name ? 1 : 0));
      return create(MetricsResponseSchema, { metrics: metrics.slice(0, answerMax) });
    },
  });
}

function timestampMs({ seconds, nanos }: { readonly seconds: bigint; readonly nanos: number }): number {
  return Number(seconds) * 1_000 + nanos / 1_000_000;
}

function timestampOf(atMs: number): { seconds: bigint; nanos: number } {
  const seconds = Math.floor(atMs / 1_000);
  return { seconds: BigInt(seconds), nanos: (atMs - seconds * 1_000) * 1_000_000 };
}
