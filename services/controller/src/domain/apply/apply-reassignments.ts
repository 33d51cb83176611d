/**
 * Applies the commands that start, adjust and cancel reassignments. A reassignment of several partitions starts for all of them
 * or for none. `moves.ts` has the per-partition rules, which run again on every ISR change (`apply-partitions.ts`) and
 * broker change (`apply-brokers.ts`).
 */

import type { MetadataEvent, PartitionImage } from '@fleetmq/metadata';
import { DomainError, formatTopicPartition } from '@fleetmq/shared';
import type {
  AdjustReassignment,
  CancelledMoves,
  CancelReassignment,
  ReplicaMove,
  StartReassignment,
} from '../commands.ts';
import { changePartition, equalIds, type StateOf } from '../elect.ts';
import { arrived, broughtBack, counted, forgotten, MoveTally, sentOff, withoutTarget } from '../moves.ts';
import { recordCancellation, recordMoves } from '../servers/operator-choices.ts';
import type { Applied, ApplyContext, MetadataView } from '../view.ts';
import { statesOf } from './apply-brokers.ts';
import { requirePartition } from './apply-partitions.ts';

export function applyStartReassignment(
  view: MetadataView,
  command: StartReassignment,
  { timestampMs }: ApplyContext,
): Applied<undefined> {
  const { reassignmentId, moves, bytesPerSecondMax, chosenBy } = command;
  if (reassignmentId === '' || view.reassignment(reassignmentId) !== undefined) {
    throw new DomainError('INVALID_REQUEST', `reassignment ID "${reassignmentId}" is empty or already in use`);
  }
  if (moves.length === 0) throw new DomainError('INVALID_REQUEST', 'a reassignment needs at least one partition');
  const stateOf = statesOf(view);
  const seen = new Set<PartitionImage>();
  const events: MetadataEvent[] = [];
  let done = 0;
  for (const move of moves) {
    const before = checkMove(view, move);
    if (seen.has(before)) {
      throw new DomainError('INVALID_REQUEST', `partition ${move.topicId}/${move.partition} is listed twice`);
    }
    seen.add(before);
    const sent = sentOff(before, { reassignmentId, targetReplicas: move.targetReplicas }, stateOf);
    const partition = chosenBy === 'planner' ? withNewPreferredLeader(before, sent, stateOf) : sent;
    if (partition.move === undefined) done++;
    events.push({ kind: 'partition-changed', partition });
  }
  if (chosenBy === 'operator') events.push(...recordMoves(view, moves));
  const begun = {
    reassignmentId,
    startedAtMs: timestampMs,
    totalPartitions: moves.length,
    donePartitions: 0,
    cancelledPartitions: 0,
    endedAtMs: 0,
    ...(bytesPerSecondMax === undefined ? {} : { bytesPerSecondMax }),
    ...(chosenBy === 'planner' && { automatic: true as const }),
  };
  const reassignment = counted(begun, { done, cancelled: 0, nowMs: timestampMs });
  const started: MetadataEvent = { kind: 'reassignment-changed', reassignment };
  return { events: [...events, started, ...forgotten(view, [started])], result: undefined };
}

/**
 * The planner's choice of a preferred leader takes effect in the same step. A later step could not tell an election that
 * a crash has prevented from one that an operator has undone.
 */
function withNewPreferredLeader(before: PartitionImage, after: PartitionImage, stateOf: StateOf): PartitionImage {
  const [leaderId] = after.replicas;
  if (leaderId === undefined || leaderId === before.replicas[0] || leaderId === after.leaderId) return after;
  // All the replicas of a completed move are in sync.
  if (after.move !== undefined || stateOf(leaderId) !== 'active') return after;
  return changePartition(after, { leaderId });
}

export function applyAdjustReassignment(
  view: MetadataView,
  { reassignmentId, bytesPerSecondMax, abandonedId }: AdjustReassignment,
  { timestampMs }: ApplyContext,
): Applied<undefined> {
  const running = requireReassignment(view, reassignmentId);
  if (abandonedId === undefined) {
    const reassignment = { ...running, ...(bytesPerSecondMax !== undefined && { bytesPerSecondMax }) };
    return { events: [{ kind: 'reassignment-changed', reassignment }], result: undefined };
  }
  const tally = new MoveTally();
  const events: MetadataEvent[] = [];
  for (const before of view.movingPartitions()) {
    if (before.move?.reassignmentId !== reassignmentId) continue;
    const adjusted = withoutTarget(before, abandonedId);
    if (adjusted === before) continue;
    const partition = arrived(adjusted, statesOf(view));
    tally.note(adjusted, partition);
    events.push({ kind: 'partition-changed', partition });
  }
  return { events: [...events, ...tally.events(view, timestampMs)], result: undefined };
}

export function applyCancelReassignment(
  view: MetadataView,
  command: CancelReassignment,
  { timestampMs }: ApplyContext,
): Applied<CancelledMoves> {
  const { automatic } = requireReassignment(view, command.reassignmentId);
  const stateOf = statesOf(view);
  const tally = new MoveTally();
  const events: MetadataEvent[] = [];
  const reverted: PartitionImage[] = [];
  let remaining = 0;
  for (const before of view.movingPartitions()) {
    if (before.move?.reassignmentId !== command.reassignmentId) continue;
    const partition = broughtBack(before, stateOf);
    if (partition === undefined) {
      remaining++;
      continue;
    }
    reverted.push(partition);
    tally.note(before, partition);
    events.push({ kind: 'partition-changed', partition });
  }
  const result = { cancelled: events.length, remaining };
  if (automatic) events.push(...recordCancellation(view, reverted));
  return { events: [...events, ...tally.events(view, timestampMs)], result };
}

/** Throws REASSIGNMENT_NOT_FOUND. */
export function requireReassignment(view: MetadataView, reassignmentId: string) {
  const reassignment = view.reassignment(reassignmentId);
  if (reassignment !== undefined) return reassignment;
  throw new DomainError('REASSIGNMENT_NOT_FOUND', `reassignment "${reassignmentId.slice(0, 64)}" does not exist`);
}

function checkMove(view: MetadataView, move: ReplicaMove): PartitionImage {
  const { topic, partition } = requirePartition(view, move.topicId, move.partition);
  const name = formatTopicPartition(topic.name, partition.partition);
  refuseIfMoving(partition, name);
  if (!equalIds(partition.replicas, move.sourceReplicas)) {
    throw new DomainError(
      'STALE_EPOCH',
      `${name} has replicas ${partition.replicas.join(', ')}, not ${move.sourceReplicas.join(', ')}`,
    );
  }
  const { targetReplicas } = move;
  if (targetReplicas.length === 0 || new Set(targetReplicas).size !== targetReplicas.length) {
    throw new DomainError(
      'INVALID_REQUEST',
      `invalid replicas [${targetReplicas.join(', ')}] for ${name}: expected one or more distinct brokers`,
    );
  }
  const unknown = targetReplicas.find((brokerId) => view.broker(brokerId) === undefined);
  if (unknown !== undefined) throw new DomainError('BROKER_NOT_FOUND', `broker ${unknown} is not registered`);
  return partition;
}

/** Throws REASSIGNMENT_IN_PROGRESS if the partition is being reassigned. */
export function refuseIfMoving({ move }: PartitionImage, name: string): void {
  if (move === undefined) return;
  throw new DomainError(
    'REASSIGNMENT_IN_PROGRESS',
    `${name} is already being moved by reassignment ${move.reassignmentId}`,
  );
}
