/**
 * Decides what a round of the backup uploads, and whether its restore point is complete.
 *
 * A round reads every leader's high watermark twice, and starts the second reading only after all of the first has
 * ended. If a record is below the first reading, every write that led to it is therefore below the second, and `cut.ts`
 * relies on that. For example, if the first reading of partition A includes a transaction's commit marker, the second
 * reading of partition B includes that transaction's writes.
 *
 * A deposed leader still reports a high watermark, which may be far behind its successor's. A reading therefore counts
 * only if every broker in service (not fenced) has responded, and none of them has newer metadata than the coordinator.
 * This rule needs no controller, so the backup continues while the controllers are down.
 */
import type { MetadataSnapshotImage } from '@fleetmq/metadata';
import { isBackedUp } from '@fleetmq/metadata';
import { emptyPosition, keyOf, type Position } from './position.ts';

export interface Watermark {
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  /** The number of idle records directly below the high watermark. An idle record is one that no restore needs. */
  readonly idleOffsets: number;
}

export interface Reading {
  /** Each responding broker's metadata version, by broker ID. */
  readonly versions: ReadonlyMap<number, number>;
  /** Each partition's watermark, by `keyOf`. If two brokers claim to lead a partition, the higher leader epoch wins. */
  readonly watermarks: ReadonlyMap<string, Watermark>;
}

/**
 * The work of one round for one partition. `cutOffset` comes from the first reading, and `targetOffset` from the
 * second.
 */
export interface Task {
  readonly position: Position;
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly cutOffset: number;
  /**
   * The offset to upload up to. It is undefined if the leader's high watermark is unknown, and nothing is uploaded
   * then.
   */
  readonly targetOffset: number | undefined;
  /** The reason why this round cannot complete the partition, even if its upload succeeds. */
  readonly problem: string | undefined;
}

/** A round is `behind` if nothing failed, but its time ran out before the leaders had uploaded everything. */
export type Outcome = 'complete' | 'behind' | 'failed';

/** A leader's result for one task. `problem` is empty if nothing has failed. */
export interface Progress {
  readonly position: Position;
  readonly problem: string;
}

export interface Settlement {
  readonly outcome: Outcome;
  readonly positions: Map<string, Position>;
  /**
   * The partitions that the round did not complete. Each lacks the offsets from the end of its position to `endOffset`.
   */
  readonly lagging: readonly { readonly position: Position; readonly endOffset: number; readonly reason: string }[];
}

/**
 * Returns a task for each partition. It leaves out those that are being restored or have `backup.enable=false`, and those
 * known to have nothing to back up yet. A partition without a task loses its position, so its next upload starts a new series.
 */
export function planRound(
  metadata: MetadataSnapshotImage,
  positions: ReadonlyMap<string, Position>,
  first: Reading,
  second: Reading,
): Task[] {
  const doubt = doubtAbout(metadata, first) ?? doubtAbout(metadata, second);
  const leftOut = new Set(
    metadata.topics.flatMap((topic) => (topic.restoreId || !isBackedUp(topic) ? topic.topicId : [])),
  );
  return metadata.partitions.flatMap((partition): Task[] => {
    if (leftOut.has(partition.topicId)) return [];
    const { leaderId, leaderEpoch } = partition;
    const key = keyOf(partition);
    const position = positions.get(key) ?? emptyPosition(partition);
    const [cut, target] = [first, second].map(({ watermarks }) => {
      const watermark = watermarks.get(key);
      return watermark?.leaderEpoch === leaderEpoch && leaderId !== 0 ? neededEnd(watermark, position) : undefined;
    });
    const problem = cut === undefined || target === undefined ? 'it has no leader that can serve it' : doubt;
    if (problem === undefined && target === 0 && position.endOffset === 0) return [];
    return [{ position, leaderId, leaderEpoch, cutOffset: cut ?? position.cutOffset, targetOffset: target, problem }];
  });
}

/**
 * Returns the offset up to which the backup needs a partition. That is the high watermark, unless the backup lacks only
 * idle records. For example, suppose that the high watermark is 10, and offsets 7 to 9 are idle records that a queue
 * coordinator wrote only to confirm its leadership. A backup that ends at 7 or 8 is left as it is, but one that ends at
 * 6 is continued up to 10.
 */
function neededEnd({ highWatermark, idleOffsets }: Watermark, { endOffset }: Position): number {
  return endOffset >= highWatermark - idleOffsets ? Math.min(endOffset, highWatermark) : highWatermark;
}

function doubtAbout({ brokers, version }: MetadataSnapshotImage, { versions }: Reading): string | undefined {
  for (const { brokerId, state } of brokers) {
    const known = versions.get(brokerId);
    if (known === undefined && state !== 'fenced') return `broker ${brokerId} does not respond`;
    if (known !== undefined && known > version) return `broker ${brokerId} has newer metadata than the coordinator`;
  }
  return undefined;
}

/**
 * Returns the position to store in the point, given the leader's `uploaded` position. If the partition has just fallen
 * behind, its `behindSinceMs` becomes `previousMs`, the time of the previous round.
 */
function settle(task: Task, uploaded: Position, hasFailed: boolean, previousMs: number): Position {
  const { startOffset, endOffset, behindSinceMs } = uploaded;
  const isComplete = !hasFailed && task.problem === undefined && endOffset >= (task.targetOffset ?? 0);
  return {
    ...uploaded,
    cutOffset: Math.min(Math.max(task.cutOffset, startOffset), endOffset),
    behindSinceMs: isComplete ? 0 : behindSinceMs || previousMs,
  };
}

/** Combines the leaders' results into the round's outcome. A task without a result keeps its position. */
export function settleRound(
  tasks: readonly Task[],
  progress: ReadonlyMap<Task, Progress>,
  previousMs: number,
): Settlement {
  const positions = new Map<string, Position>();
  const lagging: Settlement['lagging'][number][] = [];
  let outcome: Outcome = 'complete';
  for (const task of tasks) {
    const { position: uploaded = task.position, problem = '' } = progress.get(task) ?? {};
    const position = settle(task, uploaded, problem !== '', previousMs);
    positions.set(keyOf(position), position);
    if (position.behindSinceMs === 0) continue;
    const reason = task.problem ?? problem;
    if (outcome !== 'failed') outcome = reason === '' ? 'behind' : 'failed';
    const endOffset = Math.max(position.endOffset, task.targetOffset ?? 0);
    lagging.push({ position, endOffset, reason: reason || 'they are being uploaded' });
  }
  return { outcome, positions, lagging };
}

/** Returns the IDs of the leaders whose records may not all be covered by the `saved` positions. */
export function unsavedLeaders(tasks: readonly Task[], saved: ReadonlyMap<string, Position> | undefined): Set<number> {
  const isSaved = ({ position, targetOffset }: Task): boolean =>
    targetOffset === (saved?.get(keyOf(position))?.endOffset ?? 0);
  return new Set(tasks.filter((task) => !isSaved(task)).map(({ leaderId }) => leaderId));
}
