/**
 * Tracks how many bytes of each reassignment have been copied, as partition leaders report in their heartbeats. The
 * table lives in the controller leader's memory, and a new leader rebuilds it from one round of heartbeats.
 *
 * A completed partition counts as fully copied, and a canceled one counts for the progress that it had made. The
 * table's size is bounded by the partitions being moved: a finished reassignment keeps only its totals, until it is
 * dropped from the metadata.
 */
import { equalValues, type PartitionImage, partitionKey } from '@fleetmq/metadata';
import type { BrokerId, PartitionId, TopicId } from '@fleetmq/shared';
import type { BrokerLife } from './commands.ts';
import type { MetadataView } from './view.ts';

export interface CopiedBytes {
  readonly copiedBytes: number;
  /** 0 until a leader has reported a size. */
  readonly totalBytes: number;
}

export interface MovingPartition extends CopiedBytes {
  readonly topicId: TopicId;
  readonly partition: PartitionId;
}

interface ToldPartition extends MovingPartition {
  readonly targetReplicas: readonly BrokerId[];
}

const nothing: CopiedBytes = { copiedBytes: 0, totalBytes: 0 };

export class CopyProgress {
  /** The latest report for each partition, by reassignment ID and then by partition key. */
  readonly #running = new Map<string, Map<string, ToldPartition>>();
  readonly #ended = new Map<string, CopiedBytes>();

  /** Records a broker's progress on the partitions that it leads. Returns whether anything changed. */
  note(view: MetadataView, { brokerId }: Pick<BrokerLife, 'brokerId'>, moving: readonly MovingPartition[]): boolean {
    let isNews = false;
    for (const each of moving) {
      const partition = view.partition(each.topicId, each.partition);
      if (partition?.move === undefined || partition.leaderId !== brokerId) continue;
      const { reassignmentId, targetReplicas } = partition.move;
      const told = this.#running.get(reassignmentId) ?? new Map<string, ToldPartition>();
      const before = told.get(partitionKey(each));
      isNews ||= before?.copiedBytes !== each.copiedBytes || before.totalBytes !== each.totalBytes;
      told.set(partitionKey(each), { ...each, targetReplicas });
      this.#running.set(reassignmentId, told);
    }
    this.#forget(view);
    return isNews;
  }

  of(view: MetadataView, reassignmentId: string): CopiedBytes {
    const told = this.#running.get(reassignmentId);
    if (told === undefined) return this.#ended.get(reassignmentId) ?? nothing;
    let [copiedBytes, totalBytes] = [0, 0];
    for (const each of told.values()) {
      const hasArrived = livesOn(view.partition(each.topicId, each.partition), each.targetReplicas);
      copiedBytes += hasArrived ? each.totalBytes : Math.min(each.copiedBytes, each.totalBytes);
      totalBytes += each.totalBytes;
    }
    return { copiedBytes, totalBytes };
  }

  #forget(view: MetadataView): void {
    for (const reassignmentId of this.#running.keys()) {
      const endedAtMs = view.reassignment(reassignmentId)?.endedAtMs;
      if (endedAtMs === 0) continue;
      if (endedAtMs !== undefined) this.#ended.set(reassignmentId, this.of(view, reassignmentId));
      this.#running.delete(reassignmentId);
    }
    for (const reassignmentId of this.#ended.keys()) {
      if (view.reassignment(reassignmentId) === undefined) this.#ended.delete(reassignmentId);
    }
  }
}

/** Whether the partition is assigned to `replicas`. If a later reassignment is running, its source is compared. */
function livesOn(partition: PartitionImage | undefined, replicas: readonly BrokerId[]): boolean {
  return equalValues(partition?.move?.sourceReplicas ?? partition?.replicas, replicas);
}
