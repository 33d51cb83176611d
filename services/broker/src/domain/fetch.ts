/**
 * The limits of a fetch: its size, its wait and its start offset. Nothing at or above the high watermark is ever served
 * (P8). A new leader that does not know its high watermark yet returns NOT_AVAILABLE instead of an older one (P9).
 */
import { DomainError } from '@fleetmq/shared';
import type { LeaderState } from './leader.ts';

export interface FetchBounds {
  /** The response size in bytes if the request does not specify one. Default 1 MiB. */
  readonly bytesDefault: number;
  /** The maximum response size in bytes. Default 3 MiB on client listeners and 15 MiB between nodes. */
  readonly bytesMax: number;
  /** The longest wait for `min_bytes`. Default 30 s. */
  readonly waitMaxMs: number;
  /** The maximum number of partitions in one call. Default 1,000. */
  readonly partitionsMax: number;
}

export const clientFetchBounds: FetchBounds = {
  bytesDefault: 1024 * 1024,
  bytesMax: 3 * 1024 * 1024,
  waitMaxMs: 30_000,
  partitionsMax: 1_000,
};

export const internalFetchBounds: FetchBounds = { ...clientFetchBounds, bytesMax: 15 * 1024 * 1024 };

export interface FetchParams {
  readonly maxBytes: number;
  readonly minBytes: number;
  readonly maxWaitMs: number;
}

/** Clamps the request's parameters to the limits. `callMs` is the time left until the call's deadline. */
export function boundFetch(ask: FetchParams, callMs: number | undefined, bounds: FetchBounds): FetchParams {
  const maxBytes = ask.maxBytes === 0 ? bounds.bytesDefault : Math.min(ask.maxBytes, bounds.bytesMax);
  const call = callMs === undefined ? Number.POSITIVE_INFINITY : Math.max(0, callMs - Math.min(100, callMs / 10));
  return {
    maxBytes,
    minBytes: Math.min(Math.max(1, ask.minBytes), maxBytes),
    maxWaitMs: Math.min(Math.max(0, ask.maxWaitMs), bounds.waitMaxMs, call),
  };
}

/** Throws INVALID_REQUEST unless there are 1 to `max` partitions. */
export function assertPartitionCount(count: number, max: number): void {
  if (count >= 1 && count <= max) return;
  throw new DomainError('INVALID_REQUEST', `${count} partitions in one call; 1 to ${max} are allowed`);
}

/** Throws UNAUTHORIZED (gRPC PERMISSION_DENIED) for a replica, because replicas use ReplicateStream. */
export function assertConsumer(replicaId: number): void {
  // Consumers that follow Kafka's convention send -1.
  if (replicaId === 0 || replicaId === 0xffff_ffff) return;
  throw new DomainError(
    'UNAUTHORIZED',
    `replica_id ${replicaId} is not allowed: Fetch serves only consumers, which must leave it 0`,
  );
}

/** Throws NOT_AVAILABLE while the leader does not know its high watermark yet. */
export function assertServable(leader: LeaderState): void {
  if (leader.servable) return;
  throw new DomainError(
    'NOT_AVAILABLE',
    `leader epoch ${leader.leaderEpoch} has just begun, and the in-sync replicas have not confirmed its high watermark yet`,
    { retryAfterMs: 50 },
  );
}

/** Throws STALE_EPOCH if the reader knows a newer leader epoch than this broker does. */
export function assertReaderEpoch(readerEpoch: number, leaderEpoch: number): void {
  if (readerEpoch <= leaderEpoch) return;
  throw new DomainError(
    'STALE_EPOCH',
    `the request has leader epoch ${readerEpoch}, but this broker is still at ${leaderEpoch}`,
  );
}

/**
 * OFFSET_OUT_OF_RANGE for an offset past the end of the leader's log. The error is correct only if no newer leader has
 * been elected.
 */
export class BehindEnd extends DomainError {
  readonly leaderEpoch: number;

  constructor(message: string, leaderEpoch: number) {
    super('OFFSET_OUT_OF_RANGE', message);
    this.leaderEpoch = leaderEpoch;
  }
}

/**
 * Returns where a fetch at `offset` starts reading: at `offset`, or at the log start if no deleted record is between
 * the two. Throws `BehindEnd` past the end of the log, and OFFSET_OUT_OF_RANGE if a requested record was deleted. An offset
 * past the high watermark may have been acknowledged by the leader alone, so its reader waits for replication.
 */
export function readableFrom(
  offset: number,
  {
    startOffset,
    deletedEndOffset,
    endOffset,
  }: Readonly<Record<'startOffset' | 'deletedEndOffset' | 'endOffset', number>>,
  { highWatermark, leaderEpoch }: Pick<LeaderState, 'highWatermark' | 'leaderEpoch'>,
): number {
  if (offset >= deletedEndOffset && offset <= endOffset) return Math.max(offset, startOffset);
  const text = `offset ${offset} is outside ${startOffset}..${highWatermark}`;
  throw offset > highWatermark ? new BehindEnd(text, leaderEpoch) : new DomainError('OFFSET_OUT_OF_RANGE', text);
}

/** Clamps an offset to the readable range. */
export function clampOffset(offset: number, startOffset: number, highWatermark: number): number {
  return Math.min(Math.max(offset, startOffset), highWatermark);
}

const topicsMax = 100;

/** Throws INVALID_REQUEST unless a FetchBatch names 1 to 100 topics. */
export function assertTopicCount(count: number): void {
  if (count >= 1 && count <= topicsMax) return;
  throw new DomainError('INVALID_REQUEST', `${count} topics in one call; 1 to ${topicsMax} are allowed`);
}
