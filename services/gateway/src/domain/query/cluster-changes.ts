/** Turns metadata events, which carry only new values, into the cluster events of StreamingService.Subscribe. */
import type { BrokerImage, MetadataEvent, MetadataImage, PartitionImage, TopicImage } from '@fleetmq/metadata';
import type { BrokerId, TopicId } from '@fleetmq/shared';

export const eventCategories = ['topic', 'leader', 'broker', 'group'] as const;

type Json = string | number | null | Json[] | { [name: string]: Json };

export interface ClusterChange {
  readonly category: (typeof eventCategories)[number];
  readonly kind: string;
  /** The topic or group that the caller must be allowed to describe. */
  readonly resource?: readonly ['topic' | 'group', string];
  readonly detail: Record<string, Json>;
}

interface KnownTopic {
  readonly topic: TopicImage;
  /** The leader IDs, indexed by partition. */
  readonly leaders: BrokerId[];
}

/** Internal topics produce no events. */
export class ClusterChanges {
  readonly #brokers: Map<BrokerId, BrokerImage>;
  readonly #topics = new Map<TopicId, KnownTopic>();

  constructor(image: MetadataImage) {
    this.#brokers = new Map(image.brokers().map((broker) => [broker.brokerId, broker]));
    for (const topic of image.topics().filter(({ internal }) => !internal)) {
      const leaders = image.partitions(topic.topicId).map(({ leaderId }) => leaderId);
      this.#topics.set(topic.topicId, { topic, leaders });
    }
  }

  apply(event: MetadataEvent): ClusterChange | undefined {
    switch (event.kind) {
      case 'topic-changed':
        return event.topic.internal ? undefined : this.#topicChanged(event.topic);
      case 'topic-removed': {
        const known = this.#topics.get(event.topicId);
        this.#topics.delete(event.topicId);
        return known && topicChange('topic_deleted', known.topic);
      }
      case 'partition-changed':
        return this.#partitionChanged(event.partition);
      case 'broker-changed':
        return this.#brokerChanged(event.broker);
      case 'broker-removed':
        this.#brokers.delete(event.brokerId);
        return { category: 'broker', kind: 'broker_removed', detail: { broker_id: event.brokerId } };
      default:
        return undefined;
    }
  }

  #topicChanged(topic: TopicImage): ClusterChange {
    const known = this.#topics.get(topic.topicId);
    this.#topics.set(topic.topicId, { topic, leaders: known?.leaders ?? [] });
    return topicChange(known === undefined ? 'topic_created' : 'topic_changed', topic);
  }

  #partitionChanged({ topicId, partition, leaderId, leaderEpoch }: PartitionImage): ClusterChange | undefined {
    const known = this.#topics.get(topicId);
    if (known === undefined) return undefined;
    const previousId = known.leaders[partition];
    known.leaders[partition] = leaderId;
    if (previousId === undefined || previousId === leaderId) return undefined;
    const topic = known.topic.name;
    const detail = {
      topic,
      partition,
      leader_id: leaderId || null,
      previous_leader_id: previousId || null,
      leader_epoch: leaderEpoch,
    };
    return { category: 'leader', kind: 'leader_moved', resource: ['topic', topic], detail };
  }

  #brokerChanged(broker: BrokerImage): ClusterChange | undefined {
    const previous = this.#brokers.get(broker.brokerId);
    this.#brokers.set(broker.brokerId, broker);
    const detail = { broker_id: broker.brokerId, state: broker.state };
    if (previous?.brokerEpoch !== broker.brokerEpoch) return { category: 'broker', kind: 'broker_registered', detail };
    if (previous.state === broker.state) return undefined;
    return { category: 'broker', kind: 'broker_state_changed', detail: { ...detail, previous_state: previous.state } };
  }
}

function topicChange(kind: string, { name, topicId, partitionCount }: TopicImage): ClusterChange {
  const detail = { topic: name, topic_id: topicId, partition_count: partitionCount };
  return { category: 'topic', kind, resource: ['topic', name], detail };
}
