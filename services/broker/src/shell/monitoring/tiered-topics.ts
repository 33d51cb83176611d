/** The tiered storage of each topic. Only leaders count, so the brokers' sizes add up to what the store holds. */
import type { MetricsRegistry } from '@fleetmq/shared/node';
import type { Partitions } from '../partitions/partitions.ts';
import type { Tiering, TieringStatus } from '../tiering/tiering.ts';
import { largestTopics } from './topic-sizes.ts';

export interface TieredParts {
  readonly partitions: Partitions;
  readonly tiering: Tiering;
}

/** A topic's problem is that of the partition that has been failing longest. */
export function tieredTopics({ partitions, tiering }: TieredParts): Map<string, TieringStatus> {
  const topics = new Map<string, TieringStatus>();
  for (const replica of partitions.all()) {
    const status = replica.state.leader && tiering.statusOf(replica);
    if (status === undefined) continue;
    const others = topics.get(replica.topic);
    const worst = others !== undefined && others.failingMs >= status.failingMs ? others : status;
    topics.set(replica.topic, {
      ...worst,
      loss: others?.loss ?? status.loss,
      isBorrowing: (others?.loss === undefined ? status : others).isBorrowing,
      remoteBytes: status.remoteBytes + (others?.remoteBytes ?? 0),
    });
  }
  return topics;
}

/** A failure of less than a minute does not make the cluster unhealthy. */
export function tieringFailureOf({ problem, failingMs }: TieringStatus): string | undefined {
  return failingMs >= 60_000 ? problem : undefined;
}

export function observeTiering(registry: MetricsRegistry, parts: TieredParts, seriesMax: number): void {
  const help = "Size in tiered storage of the topic's partitions that this broker leads.";
  registry.sampled({ name: 'fleetmq_topic_remote_bytes', help, labels: ['topic'], seriesMax: seriesMax + 1 }, () => {
    const sizes = Array.from(tieredTopics(parts), ([topic, { remoteBytes }]) => [topic, remoteBytes] as const);
    return largestTopics(sizes, seriesMax);
  });
  registry.observed(
    {
      name: 'fleetmq_broker_tiering_failing_seconds',
      help: 'How long tiered storage has been failing for a partition that this broker leads, or 0.',
    },
    () => [...tieredTopics(parts).values()].reduce((longest, { failingMs }) => Math.max(longest, failingMs / 1_000), 0),
  );
}
