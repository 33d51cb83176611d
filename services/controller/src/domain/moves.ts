/**
 * The rules for reassigning one partition (KIP-455), as functions from a partition to its next value. During a
 * reassignment, the replica list is the target replicas followed by the source replicas that will be removed, and all
 * of them replicate normally. The reassignment completes once every target replica is in sync and one of them can lead.
 * The old replicas are removed in that same step.
 *
 * Invariants: no step empties the ISR, so at least one member always has the committed records; a cancellation either
 * keeps an in-sync source replica or is rejected; a partition belongs to one reassignment at a time.
 *
 * A `ReassignmentImage` only keeps counts, and ends when its last partition does.
 */
import { type MetadataEvent, noBroker, type PartitionImage, type ReassignmentImage } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import { changePartition, chooseLeader, equalIds, type StateOf } from './elect.ts';
import type { MetadataView } from './view.ts';

/** The number of finished reassignments that the metadata retains. */
const endedMax = 100;

/** Starts moving the partition to `targetReplicas`. The move completes at once if they are all in sync. */
export function sentOff(
  partition: PartitionImage,
  { reassignmentId, targetReplicas }: { readonly reassignmentId: string; readonly targetReplicas: readonly BrokerId[] },
  stateOf: StateOf,
): PartitionImage {
  const sourceReplicas = partition.replicas;
  const leaving = sourceReplicas.filter((brokerId) => !targetReplicas.includes(brokerId));
  const moving = changePartition(partition, {
    replicas: [...targetReplicas, ...leaving],
    move: { reassignmentId, sourceReplicas, targetReplicas },
  });
  return arrived(moving, stateOf);
}

/** Completes the partition's reassignment if its target replicas are ready. Otherwise returns it unchanged. */
export function arrived(partition: PartitionImage, stateOf: StateOf): PartitionImage {
  const { move, inSyncReplicas } = partition;
  if (move === undefined || !move.targetReplicas.every((brokerId) => inSyncReplicas.includes(brokerId))) {
    return partition;
  }
  return placedOn(partition, move.targetReplicas, stateOf) ?? partition;
}

/**
 * Reverts the partition to its source replicas. Returns undefined if none of them is in sync, or if none could take
 * over from the current leader.
 */
export function broughtBack(partition: PartitionImage, stateOf: StateOf): PartitionImage | undefined {
  const { move, leaderId } = partition;
  if (move === undefined) return partition;
  const { sourceReplicas: replicas } = move;
  if (leaderId !== noBroker) return placedOn(partition, replicas, stateOf);
  // A leaderless partition stays leaderless. A reassignment does not decide which replica leads it, or when.
  const inSyncReplicas = replicas.filter((brokerId) => partition.inSyncReplicas.includes(brokerId));
  return inSyncReplicas.length === 0
    ? undefined
    : changePartition(partition, { replicas, inSyncReplicas, move: 'none' });
}

/**
 * Stops a reassignment from waiting for a broker that is out of sync and will not return. An in-sync replica that was to be
 * removed takes its place, if there is one. Unlike a cancellation, this works after the source replicas have been lost.
 */
export function withoutTarget(partition: PartitionImage, abandonedId: BrokerId): PartitionImage {
  const { move, leaderId, inSyncReplicas } = partition;
  if (!move?.targetReplicas.includes(abandonedId)) return partition;
  if (leaderId === noBroker || inSyncReplicas.includes(abandonedId)) return partition;
  const substitutes = inSyncReplicas.filter((brokerId) => !move.targetReplicas.includes(brokerId)).slice(0, 1);
  const targetReplicas = [...move.targetReplicas.filter((brokerId) => brokerId !== abandonedId), ...substitutes];
  const leaving = move.sourceReplicas.filter((brokerId) => !targetReplicas.includes(brokerId));
  return changePartition(partition, { replicas: [...targetReplicas, ...leaving], move: { ...move, targetReplicas } });
}

function placedOn(
  partition: PartitionImage,
  replicas: readonly BrokerId[],
  stateOf: StateOf,
): PartitionImage | undefined {
  const inSyncReplicas = replicas.filter((brokerId) => partition.inSyncReplicas.includes(brokerId));
  const leaderId = replicas.includes(partition.leaderId)
    ? partition.leaderId
    : chooseLeader({ replicas, inSyncReplicas }, stateOf);
  if (leaderId === noBroker) return undefined;
  return changePartition(partition, { replicas, inSyncReplicas, leaderId, move: 'none' });
}

/** Counts the partitions that one command completes or cancels, per reassignment. */
export class MoveTally {
  readonly #counts = new Map<string, { done: number; cancelled: number }>();

  /** Compares a partition before and after the command. `after` is undefined if the partition was deleted. */
  note(before: PartitionImage, after: PartitionImage | undefined): void {
    if (before.move === undefined || after?.move !== undefined) return;
    const { reassignmentId, targetReplicas } = before.move;
    const counts = this.#counts.getOrInsertComputed(reassignmentId, () => ({ done: 0, cancelled: 0 }));
    counts[after !== undefined && equalIds(after.replicas, targetReplicas) ? 'done' : 'cancelled']++;
  }

  events(view: MetadataView, nowMs: number): MetadataEvent[] {
    const events: MetadataEvent[] = [];
    for (const [reassignmentId, { done, cancelled }] of this.#counts) {
      const before = view.reassignment(reassignmentId);
      if (before === undefined) continue;
      const reassignment = counted(before, { done, cancelled, nowMs });
      events.push({ kind: 'reassignment-changed', reassignment });
    }
    return [...events, ...forgotten(view, events)];
  }
}

/** Returns the events of a command that changes one partition, which may also end that partition's reassignment. */
export function eventsOfChange(
  view: MetadataView,
  before: PartitionImage,
  after: PartitionImage,
  nowMs: number,
): MetadataEvent[] {
  const tally = new MoveTally();
  tally.note(before, after);
  return [{ kind: 'partition-changed', partition: after }, ...tally.events(view, nowMs)];
}

/** Adds completed and canceled partitions to the counts, and ends the reassignment if they were the last. */
export function counted(
  before: ReassignmentImage,
  { done, cancelled, nowMs }: { readonly done: number; readonly cancelled: number; readonly nowMs: number },
): ReassignmentImage {
  const donePartitions = before.donePartitions + done;
  const cancelledPartitions = before.cancelledPartitions + cancelled;
  const hasEnded = donePartitions + cancelledPartitions >= before.totalPartitions;
  // The clock may have moved backward, but the end time must not precede the start time.
  const endedAtMs = hasEnded ? Math.max(nowMs, before.startedAtMs, 1) : 0;
  return { ...before, donePartitions, cancelledPartitions, endedAtMs };
}

/** Removes the oldest finished reassignments, so that at most `endedMax` remain. */
export function forgotten(view: MetadataView, changes: readonly MetadataEvent[]): MetadataEvent[] {
  const ending = changes.filter((event) => event.kind === 'reassignment-changed' && event.reassignment.endedAtMs > 0);
  if (ending.length === 0) return [];
  const ended = view.reassignments().filter(({ endedAtMs }) => endedAtMs > 0);
  const surplus = Math.max(0, ended.length + ending.length - endedMax);
  return ended.slice(0, surplus).map(({ reassignmentId }) => ({ kind: 'reassignment-removed', reassignmentId }));
}
