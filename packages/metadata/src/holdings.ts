/**
 * Counts the replicas on each broker: per topic, to find a broker's partitions without a full scan, and in total, for
 * placing new partitions. It stores no partitions, so it grows only with the number of brokers and topics, and changes
 * that do not affect replicas leave it untouched.
 */
import type { BrokerId, TopicId } from '@fleetmq/shared';
import { compareText, type PartitionImage } from './values.ts';

/** How many partitions a broker has. */
export interface BrokerHolding {
  /** The number of partitions of which the broker is a replica. */
  readonly replicaCount: number;
  /** The number of partitions of which the broker is the preferred leader. */
  readonly preferredCount: number;
}

interface Counts {
  replicaCount: number;
  preferredCount: number;
  /** The broker's replica count per topic. A count is never 0. */
  readonly topics: Map<TopicId, number>;
}

const nothing: BrokerHolding = { replicaCount: 0, preferredCount: 0 };

export class Holdings {
  readonly #brokers = new Map<BrokerId, Counts>();

  of(brokerId: BrokerId): BrokerHolding {
    const counts = this.#brokers.get(brokerId);
    if (counts === undefined) return nothing;
    return { replicaCount: counts.replicaCount, preferredCount: counts.preferredCount };
  }

  /** Returns the topics of which the broker has replicas, sorted by ID. It sorts on each call. */
  topicsOf(brokerId: BrokerId): readonly TopicId[] {
    return [...(this.#brokers.get(brokerId)?.topics.keys() ?? [])].sort(compareText);
  }

  add(partition: PartitionImage): void {
    this.#count(partition, 1);
  }

  /** The partition must have been added with the same replicas. */
  remove(partition: PartitionImage): void {
    this.#count(partition, -1);
  }

  #count({ topicId, replicas }: PartitionImage, step: 1 | -1): void {
    for (const [position, brokerId] of replicas.entries()) {
      const counts = this.#brokers.get(brokerId) ?? { replicaCount: 0, preferredCount: 0, topics: new Map() };
      this.#brokers.set(brokerId, counts);
      counts.replicaCount += step;
      if (position === 0) counts.preferredCount += step;
      const ofTopic = (counts.topics.get(topicId) ?? 0) + step;
      if (ofTopic === 0) counts.topics.delete(topicId);
      else counts.topics.set(topicId, ofTopic);
      if (counts.replicaCount === 0) this.#brokers.delete(brokerId);
    }
  }
}
