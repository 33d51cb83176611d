/**
 * Derives the stage of one partition's migration between two brokers from the metadata: not yet requested, in progress
 * or finished. The stage needs no memory of earlier calls, so repeating the request at any broker reports the same
 * progress.
 */
import type { MetadataImage, PartitionImage } from '@fleetmq/metadata';
import { type BrokerId, DomainError } from '@fleetmq/shared';

export interface Migration {
  /** Gives the partition up. */
  readonly sourceId: BrokerId;
  /** Gets it, in the source's place among the replicas. */
  readonly targetId: BrokerId;
}

export type MigrationStage =
  /** It has to be asked for, with these replicas. */
  | { readonly kind: 'to-start'; readonly replicas: readonly BrokerId[] }
  | { readonly kind: 'copying' }
  /** The target is in sync; the source has not gone yet. */
  | { readonly kind: 'swapping' }
  | { readonly kind: 'done' };

/** What a caller is told of a stage. */
export type MigrationPhase = 'copy' | 'catch_up' | 'swap' | 'done';

/** What the target has of the log, and the size of the log, as its leader counts them. */
export interface Copied {
  readonly copiedBytes: number;
  readonly totalBytes: number;
}

/** BROKER_NOT_FOUND. The replicas alone do not tell a source that has gone from one that never was. */
export function assertRegistered(image: Pick<MetadataImage, 'broker'>, { sourceId, targetId }: Migration): void {
  const unknown = [sourceId, targetId].find((brokerId) => image.broker(brokerId) === undefined);
  if (unknown !== undefined) throw new DomainError('BROKER_NOT_FOUND', `broker ${unknown} is not registered`);
}

/**
 * INVALID_REQUEST when these two are no such pair of brokers, REASSIGNMENT_IN_PROGRESS while the partition moves otherwise.
 * `partition` is as the metadata has it.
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
 * The phase to report after `before`, the last one that this caller was told. A target that has had the whole log once is catching
 * up from then on: under load the log grows between any two looks, and that does not begin the copy anew.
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

/** Milliseconds until the rest is copied at the pace so far; undefined as long as there is none. */
export function remainingMs(
  copied: { readonly bytes: number; readonly sinceBytes: number; readonly elapsedMs: number },
  totalBytes: number,
): number | undefined {
  const progress = copied.bytes - copied.sinceBytes;
  if (progress <= 0 || copied.elapsedMs <= 0) return undefined;
  return Math.ceil((Math.max(0, totalBytes - copied.bytes) * copied.elapsedMs) / progress);
}
