/** The topics of a trial, each with a different guarantee for acknowledged records. */
import type { Acks, Client, TopicDescription } from '@fleetmq/client/node';

export interface TrialTopic {
  readonly name: string;
  readonly replicas: number;
  readonly partitions: number;
  readonly acks: Acks;
}

export const topics: readonly TrialTopic[] = [
  { name: 'all', replicas: 3, partitions: 4, acks: 'all' },
  { name: 'majority', replicas: 3, partitions: 4, acks: 'majority' },
  { name: 'single', replicas: 1, partitions: 3, acks: 'all' },
];

/** Segments are small, so that a fault coincides with a segment roll every few rounds. */
const segmentBytes = 512 * 1024;

/** With `isUnsafe`, acknowledgments do not wait for the disk. A run must detect the resulting loss. */
export async function makeTopics(client: Client, isUnsafe: boolean): Promise<void> {
  const flush = isUnsafe ? { 'flush.policy': 'unsafe-os-cache' } : {};
  for (const { name, replicas, partitions } of topics) {
    const config = {
      'segment.bytes': String(segmentBytes),
      ...(replicas > 1 && { 'min.insync.replicas': '2' }),
      ...flush,
    };
    await client.admin.topics.create(name, { partitions, replicationFactor: replicas, config });
  }
}

export type PartitionView = TopicDescription['topic']['partitions'][number];

/** `all/3` */
export function partitionName(topic: string, partition: number): string {
  return `${topic}/${partition}`;
}
