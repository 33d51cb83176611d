/**
 * Decides what a round of the backup uploads, and whether its restore point is complete.
 *
 * A round reads every leader's high watermark twice. The second readings all start after the first have all ended, so
 * whatever caused a record below a first reading is below a second one. `cut.ts` relies on that.
 *
 * A deposed leader's high watermark is committed but stale. A reading therefore counts only if every broker in service
 * has responded, and none of them knows a newer leader. That needs no controller, so the backup continues without them.
 */
import type { MetadataSnapshotImage } from '@fleetmq/metadata';
import { emptyPosition, keyOf, type Position } from './position.ts';

export interface Watermark {
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  /** The number of records directly below the high watermark that no restore needs. */
  readonly idleOffsets: number;
}

export interface Reading {
  /** The metadata version of each broker that responded. */
  readonly versions: ReadonlyMap<number, number>;
  /** Keyed by `keyOf`. If two brokers claim a partition, it has the newer leader's. */
  readonly watermarks: ReadonlyMap<string, Watermark>;
}

/** One partition's part in a round. */
export interface Task {
  readonly position: Position;
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly cutOffset: number;
  /** Undefined if the leader's high watermark is unknown, and nothing can be uploaded. */
  readonly targetOffset: number | undefined;
  /** Why the partition cannot be complete in this round. */
  readonly problem: string | undefined;
}

/** `behind` means that the round made progress without reaching the end. */
export type Outcome = 'complete' | 'behind' | 'failed';

/** What a leader reports of a task. `problem` is empty if nothing has failed. */
export interface Progress {
  readonly position: Position;
  readonly problem: string;
}

export interface Settlement {
  readonly outcome: Outcome;
  readonly positions: Map<string, Position>;
  /** The partitions that the round did not complete, with the offsets that are not uploaded. */
  readonly lagging: readonly { readonly position: Position; readonly endOffset: number; readonly reason: string }[];
}

/** Returns a task for each partition, except those that are known to be empty and those that are being restored. */
export function planRound(
  metadata: MetadataSnapshotImage,
  positions: ReadonlyMap<string, Position>,
  first: Reading,
  second: Reading,
): Task[] {
  const doubt = doubtAbout(metadata, first) ?? doubtAbout(metadata, second);
  const restoring = new Set(metadata.topics.flatMap(({ topicId, restoreId }) => (restoreId ? [topicId] : [])));
  return metadata.partitions.flatMap((partition): Task[] => {
    if (restoring.has(partition.topicId)) return [];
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
 * idle records. For example, if offsets 7 to 9 are a queue coordinator's proofs of leadership, a backup that ends at 7 or 8
 * is left as it is, and one that ends at 6 is continued up to 10.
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
 * Returns the position to store after the leader has reached `uploaded`. `previousMs` is the time of the previous round,
 * at which a partition that was not behind was last complete.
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

/** Settles all tasks. One without progress keeps its position. */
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

/** Returns the brokers that lead a partition with records that a point with these positions may lack. */
export function unsavedLeaders(tasks: readonly Task[], saved: ReadonlyMap<string, Position> | undefined): Set<number> {
  const isSaved = ({ position, targetOffset }: Task): boolean =>
    targetOffset === (saved?.get(keyOf(position))?.endOffset ?? 0);
  return new Set(tasks.filter((task) => !isSaved(task)).map(({ leaderId }) => leaderId));
}
