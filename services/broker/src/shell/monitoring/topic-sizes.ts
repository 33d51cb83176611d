/** The size of each topic's logs on this broker. */
import type { MetricsRegistry, Reading } from '@fleetmq/shared/node';
import type { Partitions } from '../partitions/partitions.ts';
import { otherTopics } from './traffic-meter.ts';

export function topicSizes(partitions: Partitions, which: 'all' | 'led'): Map<string, number> {
  const sizes = new Map<string, number>();
  for (const { topic, log, state } of partitions.all()) {
    if (which === 'all' || state.leader !== undefined)
      sizes.set(topic, (sizes.get(topic) ?? 0) + (log?.sizeBytes ?? 0));
  }
  return sizes;
}

export function observeTopicSizes(registry: MetricsRegistry, partitions: Partitions, seriesMax: number): void {
  const help = "Size of the topic's replicas on this broker, without indexes.";
  registry.sampled({ name: 'fleetmq_topic_size_bytes', help, labels: ['topic'], seriesMax: seriesMax + 1 }, () =>
    largestTopics(topicSizes(partitions, 'all'), seriesMax),
  );
}

/** The largest topics get their own series, and the others share one, so the sum is always complete. */
export function largestTopics(sizes: Iterable<readonly [string, number]>, seriesMax: number): Reading[] {
  const readings = Array.from(sizes, ([topic, value]) => ({ labels: [topic], value }));
  if (readings.length <= seriesMax) return readings;
  const rest = readings.sort((a, b) => b.value - a.value).splice(seriesMax);
  return [...readings, { labels: [otherTopics], value: rest.reduce((sum, { value }) => sum + value, 0) }];
}
