import type { GroupLag } from '@fleetmq/gen/client/consumer';
import { toMs } from '../format.ts';

/** A group's progress in one partition. `end` and the lags are undefined if the partition's leader is unreachable. */
export interface PartitionLag {
  readonly id: string;
  readonly topic: string;
  readonly partition: number;
  readonly committed: bigint;
  readonly end: bigint | undefined;
  readonly lag: bigint | undefined;
  /** The part of `lag` that has been deleted. */
  readonly deletedUnread: bigint;
  readonly lagMs: number | undefined;
  readonly errorMessage: string;
}

export function toPartitionLag(wire: GroupLag): PartitionLag {
  const { topicPartition, committedOffset: committed, highWatermark, lag, lagTime, deletedUnread, errorMessage } = wire;
  const { topic = '', partition = 0 } = topicPartition ?? {};
  const end = errorMessage === '' ? highWatermark : undefined;
  return {
    id: `${topic}/${partition}`,
    topic,
    partition,
    committed,
    end,
    lag,
    deletedUnread,
    lagMs: toMs(lagTime),
    errorMessage,
  };
}
