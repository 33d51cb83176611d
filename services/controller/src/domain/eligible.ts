/**
 * Tracks eligible replicas (KIP-966), which are outside the ISR but have every committed record.
 *
 * A replica has all committed records when it leaves the ISR, and nothing more commits while the ISR is smaller than
 * min.insync.replicas (P4). Replicas that leave the ISR below that minimum therefore stay eligible. They are cleared in
 * the same step that restores the minimum, whether the ISR, the replicas or the setting changed. A broker acts on an
 * ISR only once it has the settings of the same metadata version, so a leader never uses a smaller minimum than the one
 * assumed here.
 *
 * Invariants: an eligible replica is an assigned replica outside the ISR, and there are none while the ISR has
 * min.insync.replicas members. A replica whose disk was replaced or restored from an older image is not eligible
 * (`lost-logs.ts`).
 */
import type { MetadataEvent, PartitionImage } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import type { MetadataCommand } from './commands.ts';
import { changePartition, equalIds } from './elect.ts';
import { brokerWithoutLogs } from './lost-logs.ts';
import { MinInsync } from './min-insync.ts';
import { type MetadataView, metadataLevel } from './view.ts';

/**
 * Updates the eligible replicas in a command's events. This covers the partitions that the command already changes, and
 * those whose settings it changes.
 */
export function withEligible(
  view: MetadataView,
  command: MetadataCommand,
  events: readonly MetadataEvent[],
): readonly MetadataEvent[] {
  // After an unclean election, the former in-sync replicas have diverged from the new leader.
  if (metadataLevel(view) < 3 || command.kind === 'elect-unclean') return events;
  const minimum = new MinInsync(view, events);
  const lost = brokerWithoutLogs(view, command);
  const changed = events.map((event) => {
    if (event.kind !== 'partition-changed') return event;
    const { partition } = event;
    const before = view.partition(partition.topicId, partition.partition);
    const mayCommit = partition.inSyncReplicas.length >= minimum.of(partition);
    return {
      ...event,
      partition: reckoned(before, partition, mayCommit ? [] : partition.replicas.filter((id) => id !== lost)),
    };
  });
  return [...changed, ...forgetting(view, events, minimum)];
}

/** Sets the eligible replicas, chosen from `possible`. The command has already incremented the partition epoch. */
function reckoned(
  before: PartitionImage | undefined,
  after: PartitionImage,
  possible: readonly BrokerId[],
): PartitionImage {
  const { eligibleReplicas: kept = [], ...rest } = after;
  const had = [...kept, ...(before?.inSyncReplicas ?? [])];
  const eligible = possible.filter((id) => had.includes(id) && !after.inSyncReplicas.includes(id));
  if (equalIds(eligible, kept)) return after;
  return eligible.length === 0 ? rest : { ...rest, eligibleReplicas: eligible };
}

/** Clears the eligible replicas of partitions that can commit again under the settings that these events introduce. */
function forgetting(view: MetadataView, events: readonly MetadataEvent[], minimum: MinInsync): MetadataEvent[] {
  const isForAll = events.some(
    (event) => event.kind === 'cluster-changed' && event.cluster.config !== view.cluster.config,
  );
  const topicIds = isForAll
    ? view.topics().map(({ topicId }) => topicId)
    : events.flatMap((event) => (event.kind === 'topic-changed' ? [event.topic.topicId] : []));
  return topicIds.flatMap((topicId) =>
    view
      .partitions(topicId)
      .filter((each) => each.eligibleReplicas !== undefined && each.inSyncReplicas.length >= minimum.of(each))
      .map((each) => ({ kind: 'partition-changed', partition: changePartition(each, { eligibleReplicas: [] }) })),
  );
}
