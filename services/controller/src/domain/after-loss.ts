/**
 * Adjusts the metadata when most controllers are permanently lost and a survivor restarts the quorum. Changes that only
 * the lost controllers knew are gone, but brokers and clients may have seen them, and a value issued then must not be
 * reissued with a different meaning. Versions, epochs and producer IDs therefore skip far past the last known ones.
 */
import type { MetadataEvent } from '@fleetmq/metadata';
import type { LeaderEpoch, LogIndex, PartitionEpoch } from '@fleetmq/shared';
import { type Member, type Membership, withMember, withoutMember } from './membership.ts';
import type { MetadataView } from './view.ts';

/** Far more entries than the other controllers can have written while the survivor was lagging. */
const skippedEntries = 1_000_000;
const skippedEpochs = 1_000;
const skippedProducerIds = 1_000_000_000n;

/** The index at which the log resumes. Metadata versions and broker epochs derive from it, so they skip too. */
export function indexAfterLoss(lastIndex: LogIndex): LogIndex {
  return (lastIndex + skippedEntries) as LogIndex;
}

export function eventsAfterLoss(view: MetadataView): readonly MetadataEvent[] {
  const { cluster } = view;
  const partitions = view.topics().flatMap(({ topicId }) => view.partitions(topicId));
  return [
    { kind: 'cluster-changed', cluster: { ...cluster, nextProducerId: cluster.nextProducerId + skippedProducerIds } },
    ...partitions.map((partition): MetadataEvent => {
      const leaderEpoch = (partition.leaderEpoch + skippedEpochs) as LeaderEpoch;
      const partitionEpoch = (partition.partitionEpoch + skippedEpochs) as PartitionEpoch;
      return { kind: 'partition-changed', partition: { ...partition, leaderEpoch, partitionEpoch } };
    }),
  ];
}

/** Leaves `survivor` as the only member, and permanently retires the disks of all the others. */
export function membersAfterLoss(membership: Membership, survivor: Member): Membership {
  const others = membership.members.filter(({ controllerId }) => controllerId !== survivor.controllerId);
  const alone = others.reduce((rest, { controllerId }) => withoutMember(rest, controllerId), membership);
  return withMember(alone, survivor, false);
}
