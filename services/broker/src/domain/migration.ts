/**
 * Derives the stage of one partition's migration between two brokers from the metadata: not yet requested, in progress
 * or finished. The stage needs no memory of earlier calls, so repeating the request at any broker reports the same
 * progress.
 */
import type { MetadataImage, PartitionImage } from '@fleetmq/metadata';
import { type BrokerId, DomainError } from '@fleetmq/shared';

export interface Migration {
  /** The broker that loses the replica. */
  readonly sourceId: BrokerId;
  /** The broker that takes the source's position in the replica list. */
  readonly targetId: BrokerId;
}

export type MigrationStage =
  /** A reassignment to these replicas has yet to be requested. */
  | { readonly kind: 'to-start'; readonly replicas: readonly BrokerId[] }
  | { readonly kind: 'copying' }
  /** The target is in sync, but the source has not been removed yet. */
  | { readonly kind: 'swapping' }
  | { readonly kind: 'done' };

/** The stage as it is reported to the caller. */
export type MigrationPhase = 'copy' | 'catch_up' | 'swap' | 'done';

/** The bytes of the log that the target has, and the log's total size, both as the leader counts them. */
export interface Copied {
  readonly copiedBytes: number;
  readonly totalBytes: number;
}

/**
 * Throws BROKER_NOT_FOUND for an unregistered broker. The replica list alone cannot distinguish a source that was
 * removed from one that never existed.
 */
export function assertRegistered(image: Pick<MetadataImage, 'broker'>, { sourceId, targetId }: Migration): void {
  const unknown = [sourceId, targetId].find((brokerId) => image.broker(brokerId) === undefined);
  if (unknown !== undefined) throw new DomainError('BROKER_NOT_FOUND', `broker ${unknown} is not registered`);
}

/**
 * Derives the stage from the partition's metadata. Throws INVALID_REQUEST if the brokers are not a valid source and
 * target, and REASSIGNMENT_IN_PROGRESS during a different reassignment of the partition.
 */
export function migrationStage(partition: PartitionImage, { sourceId, targetId }: Migration): MigrationStage {
  if (sourceId === targetId)
    throw new DomainError('INVALID_REQUEST', `broker ${sourceId} is both the source and the target`);
  const { move, replicas, inSyncReplicas } = partition;
  const isMove = (before: readonly BrokerId[], after: readonly BrokerId[]): boolean =>
    before.includes(sourceId) && !before.includes(targetId) && after.includes(targetId) && !after.includes(sourceId);
  if (move !== undefined) {
    if (isMove(move.sourceReplicas, move.targetReplicas)) {
      return { kind: inSyncReplicas.includes(targetId) ? 'swapping' : 'copying' };
    }
    const text =
      `reassignment ${move.reassignmentId} is already moving the partition ` +
      `to brokers ${move.targetReplicas.join(', ')}`;
    throw new DomainError('REASSIGNMENT_IN_PROGRESS', text);
  }
  const after = replicas.map((brokerId) => (brokerId === sourceId ? targetId : brokerId));
  if (isMove(replicas, after)) return { kind: 'to-start', replicas: after };
  if (replicas.includes(targetId) && !replicas.includes(sourceId)) return { kind: 'done' };
  const text =
    `cannot move a replica from broker ${sourceId} to broker ${targetId}: ` +
    `the replicas are on brokers ${replicas.join(', ')}`;
  throw new DomainError('INVALID_REQUEST', text);
}

/**
 * Returns the phase to report after `before`, the last one reported to this caller. Once the target has had the whole
 * log, it stays in `catch_up`: under load the log grows between any two polls, and that does not restart the copy.
 */
export function migrationPhase(
  { kind }: MigrationStage,
  { copiedBytes, totalBytes }: Copied,
  before: MigrationPhase | undefined,
): MigrationPhase {
  if (kind === 'done') return 'done';
  if (kind === 'swapping') return 'swap';
  const wasCopied = before !== undefined && before !== 'copy';
  return wasCopied || (totalBytes > 0 && copiedBytes >= totalBytes) ? 'catch_up' : 'copy';
}

/** Estimates the remaining milliseconds from the copy rate so far. Returns undefined until there is progress. */
export function remainingMs(
  copied: { readonly bytes: number; readonly sinceBytes: number; readonly elapsedMs: number },
  totalBytes: number,
): number | undefined {
  const progress = copied.bytes - copied.sinceBytes;
  if (progress <= 0 || copied.elapsedMs <= 0) return undefined;
  return Math.ceil((Math.max(0, totalBytes - copied.bytes) * copied.elapsedMs) / progress);
}
