/**
 * Decides which of a group's records are idle, which means that a restore would be the same without them. A restore brings
 * back each group's offsets and baselines, but not its members, and not the time at which an offset was committed.
 */
import { formatTopicPartition } from '@fleetmq/shared';
import type { Group, GroupRecord } from './values.ts';

/**
 * `group` is the state before the record is applied. For example, a Kafka client that commits offset 7 every five seconds
 * writes an idle record each time except the first.
 */
export function isIdleGroupRecord(group: Group | undefined, record: GroupRecord): boolean {
  if (record.kind === 'member' || record.kind === 'group') return true;
  if (record.kind !== 'offset' || record.value === undefined) return false;
  const { target, value } = record;
  const known = group?.offsets.get(formatTopicPartition(target.topic, target.partition));
  return (
    known?.topicId === value.topicId &&
    known.offset === value.offset &&
    known.kafkaOffset === value.kafkaOffset &&
    known.metadata === value.metadata &&
    // The member epoch decides whether this offset or one that a transaction has staged takes effect.
    (known.memberEpoch === value.memberEpoch || group?.staged.size === 0)
  );
}
