/**
 * Remembers which replicas committed commands have removed, so that a broker that missed the event can learn that its
 * log is obsolete. Absence from the metadata is no such proof, because the metadata may be older than the log.
 *
 * The record is bounded and rebuilt only from the Raft log. If a removal is forgotten, the broker keeps the log.
 */
import { type MetadataEvent, type MetadataImage, partitionKey } from '@fleetmq/metadata';
import type { BrokerId, PartitionId, TopicId } from '@fleetmq/shared';

interface LogId {
  readonly topicId: TopicId;
  readonly partition: PartitionId;
}

export class RemovedReplicas {
  /** Topic IDs and replica keys, oldest first. */
  readonly #removed = new Set<string>();
  readonly #entriesMax: number;

  constructor(entriesMax = 100_000) {
    this.#entriesMax = entriesMax;
  }

  /** `before` is the image that the events are about to change. */
  note(before: Pick<MetadataImage, 'partition'>, events: readonly MetadataEvent[]): void {
    for (const event of events) {
      if (event.kind === 'topic-removed') this.#removed.add(event.topicId);
      if (event.kind !== 'partition-changed') continue;
      const { partition: after } = event;
      for (const brokerId of before.partition(after.topicId, after.partition)?.replicas ?? []) {
        if (!after.replicas.includes(brokerId)) this.#removed.add(replicaKey(after, brokerId));
      }
    }
    for (const oldest of this.#removed) {
      if (this.#removed.size <= this.#entriesMax) break;
      this.#removed.delete(oldest);
    }
  }

  has(now: Pick<MetadataImage, 'partition'>, log: LogId, brokerId: BrokerId): boolean {
    if (now.partition(log.topicId, log.partition)?.replicas.includes(brokerId)) return false;
    return this.#removed.has(log.topicId) || this.#removed.has(replicaKey(log, brokerId));
  }
}

function replicaKey(log: LogId, brokerId: BrokerId): string {
  return `${partitionKey(log)}@${brokerId}`;
}
