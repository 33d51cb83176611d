/**
 * Chooses partitions. A key is hashed with Kafka's murmur2, so it goes to the same partition as with Kafka's Java
 * client. Records without a key stick to one partition until its batch is closed (KIP-480), which makes fewer, fuller
 * batches. That choice avoids partitions that have no leader or are stalled; the keyed choice never does.
 */
import { DomainError, jobPartitionKeyOf, partitionOfKey, type Random } from '@fleetmq/shared';
import { show } from '../options/check-options.ts';
import type { PartitionView, TopicView } from '../rpc/metadata.ts';
import type { Accepted } from './record.ts';

/**
 * Chooses the partition of a record that names none, or returns undefined for the default choice. If it throws, that
 * record fails with INVALID_REQUEST. Kafka: `partitioner.class`.
 */
export type Partitioner = (record: {
  readonly topic: string;
  readonly key: Uint8Array | undefined;
  readonly partitionCount: number;
}) => number | undefined;

/** How many random partitions the sticky choice tries before it lists the suitable ones. */
const guessesMax = 4;

/** Sticky choice for one topic. */
export class StickyChoice {
  readonly #random: Random;
  #partition: number | undefined;

  constructor(random: Random) {
    this.#random = random;
  }

  /**
   * Returns the current partition, or picks another if `isUsedUp` reports that its batch is closed. It avoids
   * partitions for which `isHeldUp` is true if it can.
   */
  choose(
    topic: TopicView,
    isUsedUp: (partition: number) => boolean,
    isHeldUp: (partition: number) => boolean = () => false,
  ): number {
    const current = this.#partition;
    if (current !== undefined && current < topic.partitions.length && !isUsedUp(current)) return current;
    // A producer that awaits each record chooses for every one, so the usual case must not visit all partitions.
    for (let guess = 0; guess < guessesMax; guess++) {
      const { partition, leaderId } = topic.partitions[this.#below(topic.partitions.length)] as PartitionView;
      if (leaderId === 0 || partition === current || isHeldUp(partition)) continue;
      this.#partition = partition;
      return partition;
    }
    const led = orElse(
      topic.partitions.filter(({ leaderId }) => leaderId !== 0),
      topic.partitions,
    );
    const free = orElse(
      led.filter(({ partition }) => !isHeldUp(partition)),
      led,
    );
    const others = orElse(
      free.filter(({ partition }) => partition !== current),
      free,
    );
    this.#partition = others[this.#below(others.length)]?.partition ?? 0;
    return this.#partition;
  }

  /** Makes the next record pick a new partition if this is the current one. */
  leave(partition: number): void {
    if (this.#partition === partition) this.#partition = undefined;
  }

  #below(bound: number): number {
    return Math.floor(this.#random.next() * bound);
  }
}

function orElse<Item>(wanted: readonly Item[], others: readonly Item[]): readonly Item[] {
  return wanted.length > 0 ? wanted : others;
}

type Placed = Pick<Accepted, 'key' | 'partition'> & Partial<Pick<Accepted, 'headers' | 'isJob'>>;

/** Returns undefined for a record that may go to any partition. */
export function hashedPartition(record: Placed, partitionCount: number): number | undefined {
  const key = record.isJob ? jobPartitionKeyOf(record) : record.key;
  return key && partitionOfKey(key, partitionCount);
}

/** Returns the partition that the record or the partitioner determines, or undefined to use the sticky choice. */
export function fixedPartition(
  topic: TopicView,
  record: Placed,
  partitioner: Partitioner | undefined,
): number | undefined {
  const partitionCount = topic.partitions.length;
  const { key } = record;
  const chosen = record.partition ?? partitioner?.({ topic: topic.name, key, partitionCount });
  if (chosen === undefined) return hashedPartition(record, partitionCount);
  if (!Number.isInteger(chosen) || chosen < 0 || chosen >= partitionCount) {
    throw new DomainError(
      'PARTITION_NOT_FOUND',
      `topic ${topic.name} has no partition ${show(chosen)}: it has ${partitionCount} partitions`,
    );
  }
  return chosen;
}
