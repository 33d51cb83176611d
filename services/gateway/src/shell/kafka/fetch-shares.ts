/**
 * Shares a connection's fetch responses among its partitions. The gateway's responses are much smaller than the 50 MiB that
 * clients ask for, so in request order the first partitions with a backlog would take everything.
 *
 * Invariant: a partition that has records and gets none comes before all that did get some in the next fetch.
 */
import { formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';

/** A partition in a fetch, and what it got. */
export interface Portion extends TopicPartitionName {
  /** The stored size of its first batch, or 0 if it got no records. */
  batchBytes?: number;
  hasMore?: boolean;
}

/** Smaller reads cost more than they return. */
const shareBytesMin = 32 * 1024;

export class FetchShares {
  /** The position of each partition in the line of those that got nothing. */
  #waiting = new Map<string, number>();
  #backlogCount = 0;
  #batchBytesMax = 0;

  /** Returns the order in which to read the partitions, and the size that each should get. */
  plan<Slot extends Portion>(slots: readonly Slot[], bytesMax: number): { order: readonly Slot[]; shareBytes: number } {
    // A broker returns only whole batches, so a share that is smaller than one would stay empty.
    const usefulBytes = Math.max(shareBytesMin, 1.25 * this.#batchBytesMax);
    const shareBytes = Math.floor(Math.max(usefulBytes, bytesMax / Math.max(1, this.#backlogCount)));
    if (this.#waiting.size === 0) return { order: slots, shareBytes };
    const ranked = slots.map((slot) => ({ slot, rank: this.#waiting.get(keyOf(slot)) ?? this.#waiting.size }));
    return { order: ranked.sort((a, b) => a.rank - b.rank).map(({ slot }) => slot), shareBytes };
  }

  /** `portions` are in the order in which they were read. */
  record(portions: readonly Portion[]): void {
    const backlog = portions.filter(({ hasMore }) => hasMore);
    this.#backlogCount = backlog.length;
    this.#batchBytesMax = backlog.reduce((max, { batchBytes = 0 }) => Math.max(max, batchBytes), 0);
    this.#waiting = new Map(backlog.filter(({ batchBytes }) => !batchBytes).map((each, rank) => [keyOf(each), rank]));
  }
}

function keyOf({ topic, partition }: TopicPartitionName): string {
  return formatTopicPartition(topic, partition);
}
