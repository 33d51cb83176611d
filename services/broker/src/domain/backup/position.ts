/**
 * How far a partition is backed up, and when its leader writes a chunk or a new base. `ArchivePosition` and
 * `ArchiveRange` in `proto/broker/archive.proto` describe the fields.
 *
 * Invariants: `startOffset <= endOffset`, `chunkEndOffset <= endOffset`, and a base never ends after `chunkEndOffset`.
 */
import { type RemoteLog, type TopicConfig, wholeLogStart } from '@fleetmq/metadata';
import { withLaterCopies } from '../tiering/borrowing.ts';

export interface PartitionRef {
  readonly topicId: string;
  readonly partition: number;
}

export interface Position extends PartitionRef {
  readonly series: number;
  readonly startOffset: number;
  readonly cutOffset: number;
  readonly endOffset: number;
  readonly chunkEndOffset: number;
  readonly lastChecksum: number;
  readonly uncleanEpoch: number;
  readonly tailBytes: number;
  readonly tailRound: number;
  readonly tailTimeMs: number;
  readonly chunkBytes: number;
  readonly baseSeries: number;
  readonly baseEndOffset: number;
  readonly nextBaseSeries: number;
  readonly nextBaseOffset: number;
  readonly nextBaseEndOffset: number;
  readonly nextChunkBytes: number;
  readonly behindSinceMs: number;
  readonly remote?: RemoteLog;
}

export interface Range extends PartitionRef {
  readonly series: number;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly baseSeries: number;
  readonly baseEndOffset: number;
  readonly chunkEndOffset: number;
  readonly firstRound: number;
  readonly lastRound: number;
  readonly remote?: RemoteLog;
}

/** Consecutive frames that have been uploaded. */
export interface Uploaded {
  readonly endOffset: number;
  readonly bytes: number;
  readonly lastChecksum: number;
}

export interface ChunkLimits {
  readonly bytes: number;
  readonly ageMs: number;
}

/** The value of `behindSinceMs` for a series that has never been complete. */
export const neverComplete = 1;

const noTail = { tailBytes: 0, tailRound: 0, tailTimeMs: 0 };
export const noNextBase = { nextBaseSeries: 0, nextBaseOffset: 0, nextBaseEndOffset: 0, nextChunkBytes: 0 };

export function keyOf({ topicId, partition }: PartitionRef): string {
  return `${topicId}:${partition}`;
}

/** Returns the position of a series that has nothing yet. */
export function emptyPosition({ topicId, partition }: PartitionRef, series = 0, startOffset = 0): Position {
  return {
    topicId,
    partition,
    series,
    startOffset,
    cutOffset: startOffset,
    endOffset: startOffset,
    chunkEndOffset: startOffset,
    lastChecksum: 0,
    uncleanEpoch: 0,
    chunkBytes: 0,
    baseSeries: 0,
    baseEndOffset: 0,
    behindSinceMs: neverComplete,
    ...noTail,
    ...noNextBase,
  };
}

/** Below this size, a chunk or a remote object costs more in requests than in storage, so tiered topics avoid them. */
export const smallObjectBytes: number = 512 * 1024;

/**
 * Retention and compaction wait for chunks, so a topic's own limits apply if they are lower than the broker's. Offloading
 * instead requests chunks when it needs them.
 */
export function chunkLimitsOf(limits: ChunkLimits, topic: TopicConfig): ChunkLimits {
  const isOffloaded = (topic.localRetention?.ms ?? topic.localRetention?.bytes) !== undefined;
  const retentionMs = (topic.deletes ? topic.retentionMs : undefined) ?? Number.POSITIVE_INFINITY;
  const { maxCompactionLagMs: lagMs = Number.POSITIVE_INFINITY } = topic;
  const compactionLagMs = topic.compacts ? lagMs : Number.POSITIVE_INFINITY;
  // A marker must be in a chunk by the time that it is due.
  const erasureLagMs = topic.isErasable ? lagMs / 2 : Number.POSITIVE_INFINITY;
  return {
    bytes: Math.min(limits.bytes, Math.max(topic.segmentBytes, isOffloaded ? smallObjectBytes : 0)),
    ageMs: Math.min(
      limits.ageMs,
      isOffloaded ? limits.ageMs : topic.segmentMs,
      retentionMs,
      compactionLagMs,
      erasureLagMs,
    ),
  };
}

export function afterTail(position: Position, tail: Uploaded, round: number, nowMs: number): Position {
  const { endOffset, lastChecksum } = tail;
  const since = position.tailBytes === 0 && { tailRound: round, tailTimeMs: nowMs };
  return { ...position, ...since, endOffset, lastChecksum, tailBytes: position.tailBytes + tail.bytes };
}

/** The chunk must include everything that was only in tails. */
export function afterChunk(position: Position, { endOffset, bytes, lastChecksum }: Uploaded): Position {
  return {
    ...position,
    ...noTail,
    endOffset,
    lastChecksum,
    chunkEndOffset: endOffset,
    chunkBytes: position.chunkBytes + bytes,
    nextChunkBytes: position.nextBaseSeries === 0 ? 0 : position.nextChunkBytes + bytes,
  };
}

/**
 * Whether a series has given up records that this log still has. That happens when the last upload came from a copy of
 * the cluster that deleted or compacted them, or from a leader that failed before its followers had deleted them too.
 */
export function lacksRecordsOf(
  { startOffset, baseSeries }: Position,
  log: { readonly startOffset: number; readonly compactedOffset: number },
  { remote, compacts }: { readonly remote: RemoteLog | undefined; readonly compacts: boolean },
): boolean {
  if (startOffset > Math.max(log.startOffset, remote?.endOffset ?? 0)) return true;
  return baseSeries !== 0 && !compacts && log.compactedOffset === 0;
}

/** Whether the chunks of a compacted partition have grown to twice the size of its log. */
export function needsBase({ chunkBytes }: Position, logBytes: number, limits: ChunkLimits): boolean {
  return chunkBytes >= Math.max(2 * logBytes, limits.bytes);
}

export function withNextBase(position: Position, nextBaseSeries: number): Position {
  const { startOffset: nextBaseOffset, chunkEndOffset: nextBaseEndOffset } = position;
  return { ...position, nextBaseSeries, nextBaseOffset, nextBaseEndOffset, nextChunkBytes: 0 };
}

/** The next base takes effect only once it is whole. */
export function afterBaseChunk(position: Position, { endOffset, bytes }: Omit<Uploaded, 'lastChecksum'>): Position {
  const { nextBaseSeries: baseSeries, nextBaseEndOffset: baseEndOffset } = position;
  const chunkBytes = position.nextChunkBytes + bytes;
  if (endOffset < baseEndOffset) return { ...position, nextBaseOffset: endOffset, nextChunkBytes: chunkBytes };
  return { ...position, ...noNextBase, baseSeries, baseEndOffset, chunkBytes };
}

/** Returns the first offset that a restore gets, which is before the series if the partition is tiered. */
export function firstOffsetOf({ remote, startOffset, cutOffset }: Position): number {
  return Math.min(wholeLogStart(remote, startOffset), Math.max(startOffset, cutOffset));
}

/** Returns all that the store held of a partition at a point in this round. */
export function rangeOf(position: Position, round: number): Range {
  const { topicId, partition, series, endOffset, baseSeries, baseEndOffset, chunkEndOffset, remote } = position;
  const startOffset = firstOffsetOf(position);
  const rounds = { firstRound: position.tailRound || round + 1, lastRound: round };
  return {
    topicId,
    partition,
    series,
    startOffset,
    endOffset,
    baseSeries,
    baseEndOffset,
    chunkEndOffset,
    ...rounds,
    ...(remote && { remote }),
  };
}

/** Has a range of an earlier point read the copies of borrowed objects that the newest point has. */
export function withNewestCopies(range: Range, newest: ReadonlyMap<string, Position>): Range {
  const { remote } = range;
  return remote ? { ...range, remote: withLaterCopies(remote, newest.get(keyOf(range))?.remote) } : range;
}

/** Returns the part of a range that is in chunks and tails. */
export function withoutRemote({ remote, ...range }: Range): Range {
  return { ...range, startOffset: Math.max(range.startOffset, Math.min(remote?.endOffset ?? 0, range.endOffset)) };
}

/** Like `withoutRemote`, but the result is still known to be tiered. */
export function afterRemote(range: Range): Range {
  return { ...range, startOffset: withoutRemote(range).startOffset };
}
