/**
 * Measures consumer lag: the high watermark minus the committed offset, summed over the partitions in which a group has
 * committed. A sum that would be missing a partition is undefined instead, so it is never too low.
 */
import type { OffsetAnswer } from '@fleetmq/coordinator';
import { type DomainError, formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';

export interface Lag {
  /** Undefined if any topic's lag is unknown, or if the group has no committed offsets. */
  readonly total: number | undefined;
  /** One entry per topic with a committed offset; undefined if one of its high watermarks is unknown. */
  readonly byTopic: ReadonlyMap<string, number | undefined>;
}

/** Returns each partition's high watermark, or the reason why it is unknown, in the order of `partitions`. */
export type HighWatermarks = (partitions: readonly TopicPartitionName[]) => Promise<readonly (number | DomainError)[]>;

/** Returns the lag of each group, in order. Calls `highWatermarks` once, and names each partition once. */
export async function measureLag(
  groups: readonly { readonly offsets: readonly OffsetAnswer[] }[],
  highWatermarks: HighWatermarks,
): Promise<Lag[]> {
  const partitions = new Map(groups.flatMap(({ offsets }) => offsets.map(({ target }) => [keyOf(target), target])));
  const found = await highWatermarks([...partitions.values()]);
  const ends = new Map([...partitions.keys()].map((key, index) => [key, found[index]]));
  return groups.map(({ offsets }) => {
    const byTopic = new Map<string, number | undefined>();
    for (const { target, offset = 0 } of offsets) {
      const end = ends.get(keyOf(target));
      // A client may commit an offset that is past the high watermark.
      const lag = typeof end === 'number' ? Math.max(0, end - offset) : undefined;
      byTopic.set(target.topic, byTopic.has(target.topic) ? add(byTopic.get(target.topic), lag) : lag);
    }
    return { total: byTopic.size === 0 ? undefined : [...byTopic.values()].reduce(add), byTopic };
  });
}

function add(a: number | undefined, b: number | undefined): number | undefined {
  return a === undefined || b === undefined ? undefined : a + b;
}

function keyOf({ topic, partition }: TopicPartitionName): string {
  return formatTopicPartition(topic, partition);
}
