/**
 * Offsets committed inside a transaction are staged as separate records until the transaction ends. They then take
 * effect together, or are discarded. An offset that the partition's current owner has committed in the meantime takes
 * precedence.
 */
import { formatTopicPartition } from '@fleetmq/shared';
import { awaitsTopics, withoutGroup } from './baselines.ts';
import type { Decision } from './requests.ts';
import type { CommittedOffset, Group, GroupRecord, StagedOffset } from './values.ts';

/** The outcome of a transaction. */
export interface TransactionEnd {
  readonly producerId: bigint;
  /** An epoch higher than the transaction's own. */
  readonly nextEpoch: number;
  readonly isCommitted: boolean;
}

export function stagedKey({ producerId, topic, partition }: Pick<StagedOffset, 'producerId' | 'topic' | 'partition'>) {
  return `${producerId} ${formatTopicPartition(topic, partition)}`;
}

/** Returns the offset that the same transaction has already staged for this partition. */
export function stagedBefore(
  { staged }: Group,
  wanted: Pick<StagedOffset, 'producerId' | 'producerEpoch' | 'topic' | 'partition'>,
): StagedOffset | undefined {
  const before = staged.get(stagedKey(wanted));
  return before?.producerEpoch === wanted.producerEpoch ? before : undefined;
}

/**
 * Commits or discards a transaction's staged offsets. This is idempotent, because it also removes them. A group that
 * has nothing else is deleted with its last staged offset.
 */
export function decideEnd(group: Group, end: TransactionEnd): Decision<void> {
  const { groupId, members, staged, offsets } = group;
  const records: GroupRecord[] = [];
  for (const { producerId, producerEpoch, ...value } of staged.values()) {
    if (producerId !== end.producerId || producerEpoch >= end.nextEpoch) continue;
    const target = { topic: value.topic, partition: value.partition };
    const known = offsets.get(formatTopicPartition(target.topic, target.partition));
    const counts = end.isCommitted && (known === undefined || !isNewer(known, value));
    if (counts) records.push({ kind: 'offset', groupId, target, value });
    records.push({ kind: 'staged', groupId, producerId, target, value: undefined });
  }
  const isGone = !end.isCommitted && records.length === staged.size && members.size + offsets.size === 0;
  return {
    answer: undefined,
    records: isGone && !awaitsTopics(group) ? [...records, ...withoutGroup(group)] : records,
  };
}

function isNewer(known: CommittedOffset, staged: CommittedOffset): boolean {
  if (known.memberEpoch !== staged.memberEpoch) return known.memberEpoch > staged.memberEpoch;
  return known.topicId === staged.topicId && known.offset > staged.offset;
}
