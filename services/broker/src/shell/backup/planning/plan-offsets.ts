/** Decides which committed offsets a restore gives to the consumer groups. */
import { create } from '@bufbuild/protobuf';
import type { GroupCoordinator } from '@fleetmq/coordinator';
import { type PlannedOffset, PlannedOffsetSchema } from '@fleetmq/gen/broker/archive';
import { loadGroupPrefix } from '@fleetmq/shared';
import { listed, type TopicDraft } from './plan-request.ts';

/**
 * Returns the offsets to commit. An offset never points past the restored records. For example, a commit of 120 becomes
 * 100 if the partition is restored up to 100. If a group has no commit for a partition, but would have read it from its
 * start, it gets the start offset.
 */
export function offsetsOf(groups: GroupCoordinator, topics: readonly TopicDraft[], notes: string[]): PlannedOffset[] {
  const byName = new Map(
    topics.map((topic) => [
      topic.source.name,
      { ...topic, byPartition: new Map(topic.ranges.map((range) => [range.partition, range])) },
    ]),
  );
  const lowered = new Set<string>();
  // The checkpoints of bulk loads are left out. They belong to the old topic ID, and may count records that are not restored.
  const groupIds = [...groups.groups.keys()].filter((groupId) => !groupId.startsWith(loadGroupPrefix));
  const offsets = groupIds.flatMap((groupId) =>
    groups
      .progress(groupId, (name) => byName.get(name)?.source)
      .map(({ target: { topic, partition }, offset, metadata = '' }) => {
        const restored = byName.get(topic);
        const { startOffset = 0, endOffset = 0 } = restored?.byPartition.get(partition) ?? {};
        if (offset !== undefined && offset > endOffset) lowered.add(groupId);
        const clamped = BigInt(Math.min(offset ?? startOffset, endOffset));
        return create(PlannedOffsetSchema, {
          groupId,
          topic: restored?.name ?? topic,
          partition,
          offset: clamped,
          metadata,
        });
      }),
  );
  if (lowered.size > 0)
    notes.push(`Offsets past the restored records are lowered to their end in these groups: ${listed([...lowered])}.`);
  return offsets;
}
