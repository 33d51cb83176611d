/** Tracks all partitions as the controllers have committed them, and counts their changes. */
import type { PartitionImage } from '@fleetmq/metadata';
import type { Reference } from '../controllers/reference.ts';
import { type FleetWorld, partitionName } from './world.ts';

export interface WatchedPartition extends PartitionImage {
  readonly topic: string;
  /** When a reassignment or its rollback was last observed, or -Infinity if never. */
  readonly movedAtMs: number;
}

export class PartitionWatch {
  readonly #world: FleetWorld;
  readonly #reference: Reference;
  #byKey = new Map<string, WatchedPartition>();
  #version = -1;
  partitions: readonly WatchedPartition[] = [];

  constructor(world: FleetWorld, reference: Reference) {
    this.#world = world;
    this.#reference = reference;
  }

  /** Returns whether the metadata has changed since the last call. */
  look(): boolean {
    const { image } = this.#reference;
    if (image.version === this.#version) return false;
    this.#version = image.version;
    const partitions = new Map<string, WatchedPartition>();
    for (const { topicId, name } of image.topics()) {
      for (const after of image.partitions(topicId)) {
        const key = `${topicId}/${after.partition}`;
        const before = this.#byKey.get(key);
        const isMoving = after.move !== undefined || before?.move !== undefined;
        const { nowMs } = this.#world.scheduler.time;
        const movedAtMs = isMoving ? nowMs : (before?.movedAtMs ?? Number.NEGATIVE_INFINITY);
        const watched = { ...after, topic: name, movedAtMs };
        partitions.set(key, watched);
        if (before !== undefined && before.partitionEpoch !== after.partitionEpoch) this.#note(before, watched);
      }
    }
    this.#byKey = partitions;
    this.partitions = [...partitions.values()];
    return true;
  }

  #note(before: PartitionImage, after: WatchedPartition): void {
    const { counts, trace } = this.#world;
    if (after.leaderId !== before.leaderId) {
      counts.add(after.leaderId === 0 ? 'partitions without a leader' : 'leaders elected');
    }
    const left = before.inSyncReplicas.filter((id) => !after.inSyncReplicas.includes(id)).length;
    const joined = after.inSyncReplicas.filter((id) => !before.inSyncReplicas.includes(id)).length;
    if (left > 0) counts.add('ISR shrinks');
    if (joined > 0) counts.add('ISR expands');
    if (after.move === undefined && before.move !== undefined) counts.add('partitions moved');
    trace.note(
      `partition ${partitionName(after)}`,
      [after.leaderId, after.leaderEpoch, ...after.inSyncReplicas],
      () => `of ${after.replicas}, eligible ${after.eligibleReplicas ?? 'none'}`,
    );
  }
}
