/**
 * Adjusts the metadata when most controllers are permanently lost and a survivor restarts the quorum. Changes that only
 * the lost controllers knew are gone, but brokers and clients may have seen them, and a value issued then must not be
 * reissued with a different meaning. Versions, epochs and producer IDs therefore skip far past the last known ones.
 */
import type { MetadataEvent } from '@fleetmq/metadata';
import type { LeaderEpoch, LogIndex, PartitionEpoch } from '@fleetmq/shared';
import { type Member, type Membership, withMember, withoutMember } from './membership.ts';
import type { MetadataView } from './view.ts';

/** Far more than the others can have written while this one was behind. */
const skippedEntries = 1_000_000;
const skippedEpochs = 1_000;
const skippedProducerIds = 1_000_000_000n;

/** Where the log goes on, and with it the version of the metadata and the epochs of brokers. */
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

/** `survivor` alone; the disks of all others never come back. */
export function membersAfterLoss(membership: Membership, survivor: Member): Membership {
  const others = membership.members.filter(({ controllerId }) => controllerId !== survivor.controllerId);
  const alone = others.reduce((rest, { controllerId }) => withoutMember(rest, controllerId), membership);
  return withMember(alone, survivor, false);
}
