/**
 * Tracks the throttle and progress of reassignments for the partitions that this broker leads, since only the leader
 * knows their progress. It is used by replication, by the heartbeat to the controllers and by callers waiting for a
 * reassignment.
 */
import { addingReplicas, type MetadataImage, type PartitionImage } from '@fleetmq/metadata';
import type { BrokerId, TopicId } from '@fleetmq/shared';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { MoveLimit } from './catch-up-throttles.ts';
import type { Replicator } from './replicator.ts';

export interface MoveProgress {
  readonly topicId: string;
  readonly partition: number;
  /** The total bytes of the log that the reassignment's new replicas have. */
  readonly copiedBytes: number;
  /** The log's current size multiplied by the number of new replicas. */
  readonly totalBytes: number;
}

export interface MoveProgressContext {
  readonly image: MetadataImage;
  readonly partitions: Partitions;
  readonly replicator: Pick<Replicator, 'copiedBytesOf'>;
}

/**
 * Returns the progress of every partition that this broker leads and that is being reassigned, ordered by topic ID and
 * partition number.
 */
export function moveProgress(context: MoveProgressContext): MoveProgress[] {
  return context.image
    .movingPartitions()
    .map((partition) => progressOf(partition, context))
    .filter((progress) => progress !== undefined);
}

/** Returns the limit of the reassignment that is adding this follower to the partition, if there is one. */
export function moveLimit(
  image: MetadataImage,
  { topicId, partition }: Pick<Replica, 'topicId' | 'partition'>,
  followerId: BrokerId,
): MoveLimit | undefined {
  const moving = image.partition(topicId as TopicId, partition);
  if (moving?.move === undefined || !addingReplicas(moving).includes(followerId)) return undefined;
  const { reassignmentId } = moving.move;
  const bytesPerSecond = image.reassignment(reassignmentId)?.bytesPerSecondMax;
  return bytesPerSecond === undefined ? undefined : { key: reassignmentId, bytesPerSecond };
}

function progressOf(moving: PartitionImage, context: MoveProgressContext): MoveProgress | undefined {
  const { topicId, partition } = moving;
  const replica = context.partitions.find(topicId, partition);
  if (replica?.log === undefined || replica.state.leader === undefined) return undefined;
  const adding = addingReplicas(moving);
  const copied = adding.map((brokerId) => context.replicator.copiedBytesOf(replica, brokerId));
  return {
    topicId,
    partition,
    copiedBytes: copied.reduce((sum, bytes) => sum + bytes, 0),
    totalBytes: replica.log.sizeBytes * adding.length,
  };
}
