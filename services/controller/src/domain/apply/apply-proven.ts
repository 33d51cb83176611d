/**
 * Elects leaders for partitions whose in-sync replicas have all returned from an unclean shutdown, so that none can
 * lead until its log is verified.
 *
 * A log opens only if it is intact up to the end that it had recorded as durable, so every in-sync or eligible replica
 * with an open log has all committed records. Among the replicas that have reported, the controller leader chooses
 * one in `proven-logs.ts`. This command checks that the choice still holds (P14).
 */
import type { MetadataEvent, PartitionImage } from '@fleetmq/metadata';
import { noBroker } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import type { ElectProven, ProvenReplica } from '../commands.ts';
import { changePartition } from '../elect.ts';
import { arrived, MoveTally } from '../moves.ts';
import type { Applied, ApplyContext, MetadataView } from '../view.ts';
import { statesOf } from './apply-brokers.ts';

/** Skips any replica whose preconditions no longer hold, because the state that it was chosen for has changed. */
export function applyElectProven(
  view: MetadataView,
  { replicas }: ElectProven,
  { timestampMs }: ApplyContext,
): Applied<undefined> {
  const tally = new MoveTally();
  const changes = new Map<PartitionImage, PartitionImage>();
  for (const replica of replicas) {
    const before = view.partition(replica.topicId, replica.partition);
    if (before === undefined || changes.has(before) || !mayLead(view, before, replica)) continue;
    const { brokerId } = replica;
    const partition = arrived(
      changePartition(before, { leaderId: brokerId, inSyncReplicas: [brokerId] }),
      statesOf(view),
    );
    tally.note(before, partition);
    changes.set(before, partition);
  }
  const events = [...changes.values()].map((partition): MetadataEvent => ({ kind: 'partition-changed', partition }));
  return { events: [...events, ...tally.events(view, timestampMs)], result: undefined };
}

function mayLead(view: MetadataView, partition: PartitionImage, replica: ProvenReplica): boolean {
  const { leaderId, leaderEpoch } = partition;
  const broker = view.broker(replica.brokerId);
  return (
    leaderId === noBroker &&
    leaderEpoch === replica.leaderEpoch &&
    broker?.brokerEpoch === replica.brokerEpoch &&
    broker.state !== 'fenced' &&
    possibleLeaders(partition).includes(replica.brokerId)
  );
}

/** Returns the replicas that have all committed records, provided that their disks kept them. */
export function possibleLeaders({ inSyncReplicas, eligibleReplicas = [] }: PartitionImage): readonly BrokerId[] {
  return [...inSyncReplicas, ...eligibleReplicas];
}
