/**
 * A position describes how far one partition is backed up. This file advances positions, and decides when a leader
 * writes a chunk or a new base. `ArchivePosition` and `ArchiveRange` in `proto/broker/archive.proto` describe the
 * fields.
 *
 * A frame is one record batch as the log stores it. A chunk is an object with consecutive frames of one partition.
 * Frames that do not fill a chunk yet go into a tail, an object shared by all of a broker's partitions, and are
 * uploaded again in the next chunk. A series is a sequence of uploads that continue each other. A base is a compacted
 * copy of the log, which replaces the chunks before its end. For example, with `chunkEndOffset` 100 and `endOffset`
 * 120, the offsets below 100 are in chunks, and 100 to 119 are only in tails.
 *
 * Invariants: `startOffset <= endOffset`, `chunkEndOffset <= endOffset`, and a base never ends after `chunkEndOffset`.
 */
import { type RemoteLog, type TopicConfig, wholeLogStart } from '@fleetmq/metadata';
import { assert } from '@fleetmq/shared';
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
  readonly rewrittenRound: number;
  readonly rewriteTimeMs: number;
  readonly rewriting: boolean;
  readonly cleanTimeMs: number;
  readonly erasedOffset: number;
  readonly thinningChecksum: number;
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
  readonly rewrittenRound: number;
  readonly remote?: RemoteLog;
}

/** Describes consecutive frames that have just been uploaded. */
export interface Uploaded {
  readonly endOffset: number;
  readonly bytes: number;
  readonly lastChecksum: number;
}

export interface ChunkLimits {
  readonly bytes: number;
  readonly ageMs: number;
}

/**
 * The value of `behindSinceMs` for a series that has never caught up with its log. A series that is caught up has 0.
 */
export const neverComplete = 1;

const noTail = { tailBytes: 0, tailRound: 0, tailTimeMs: 0 };
/** New chunks may come from a replica that has removed less, so the next pass of rewrite.ts must look at them. */
const notCompared = { erasedOffset: 0, thinningChecksum: 0 };
export const noNextBase = { nextBaseSeries: 0, nextBaseOffset: 0, nextBaseEndOffset: 0, nextChunkBytes: 0 };

export function keyOf({ topicId, partition }: PartitionRef): string {
  return `${topicId}:${partition}`;
}

/** Returns the position of a series for which nothing has been uploaded yet. */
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
    rewrittenRound: 0,
    rewriteTimeMs: 0,
    rewriting: false,
    cleanTimeMs: 0,
    ...notCompared,
    ...noTail,
    ...noNextBase,
  };
}

/** The smallest object that tiered topics try to write. A smaller one costs more in requests than in storage. */
export const smallObjectBytes: number = 512 * 1024;

/**
 * Returns the size and the age at which a partition's tails are turned into a chunk. Retention and compaction remove
 * only records that are in chunks, so the topic's own limits apply if they are lower than the broker's. For example, a
 * topic that keeps records for five minutes gets a chunk after five minutes instead of an hour. A topic that offloads
 * its segments ignores `segment.ms`, because offloading requests a chunk whenever it needs one.
 */
export function chunkLimitsOf(limits: ChunkLimits, topic: TopicConfig): ChunkLimits {
  const isOffloaded = (topic.localRetention?.ms ?? topic.localRetention?.bytes) !== undefined;
  const retentionMs = (topic.deletes ? topic.retentionMs : undefined) ?? Number.POSITIVE_INFINITY;
  const { maxCompactionLagMs: lagMs = Number.POSITIVE_INFINITY } = topic;
  const compactionLagMs = topic.compacts ? lagMs : Number.POSITIVE_INFINITY;
  // An erasure marker must already be in a chunk when compaction is due to apply it, so it gets half of the lag.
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

function isConsistent(position: Position): boolean {
  const { startOffset, endOffset, chunkEndOffset, baseEndOffset, nextBaseEndOffset } = position;
  const basesEnd = Math.max(baseEndOffset, nextBaseEndOffset);
  return startOffset <= endOffset && chunkEndOffset <= endOffset && basesEnd <= chunkEndOffset;
}

/** Applies a change, which must preserve the invariants. A position that came from the store may already violate them. */
function changed(position: Position, change: Partial<Position>): Position {
  const result = { ...position, ...change };
  assert(
    isConsistent(result) || !isConsistent(position),
    () => `an upload made the position of ${keyOf(position)} inconsistent`,
  );
  return result;
}

export function afterTail(position: Position, tail: Uploaded, round: number, nowMs: number): Position {
  const { endOffset, lastChecksum } = tail;
  const since = position.tailBytes === 0 && { tailRound: round, tailTimeMs: nowMs };
  return changed(position, { ...since, endOffset, lastChecksum, tailBytes: position.tailBytes + tail.bytes });
}

/** Returns the position after a chunk was written. That chunk must include all the frames that were only in tails. */
export function afterChunk(position: Position, { endOffset, bytes, lastChecksum }: Uploaded): Position {
  return changed(position, {
    ...noTail,
    endOffset,
    lastChecksum,
    chunkEndOffset: endOffset,
    chunkBytes: position.chunkBytes + bytes,
    nextChunkBytes: position.nextBaseSeries === 0 ? 0 : position.nextChunkBytes + bytes,
  });
}

/**
 * Returns whether the series lacks records that this log still has. For example, the series starts at offset 100 and
 * the log at 0. That happens if the last upload came from a copy of the cluster that had deleted or compacted those
 * records. It also happens if a leader deleted them, and failed before its followers did the same.
 */
export function lacksRecordsOf(
  { startOffset, baseSeries }: Position,
  log: { readonly startOffset: number; readonly compactedOffset: number },
  { remote, compacts }: { readonly remote: RemoteLog | undefined; readonly compacts: boolean },
): boolean {
  if (startOffset > Math.max(log.startOffset, remote?.endOffset ?? 0)) return true;
  return baseSeries !== 0 && !compacts && log.compactedOffset === 0;
}

/**
 * Returns whether the chunks of a compacted partition have grown to twice the size of its log, and fill at least one
 * chunk.
 */
export function needsBase({ chunkBytes }: Position, logBytes: number, limits: ChunkLimits): boolean {
  return chunkBytes >= Math.max(2 * logBytes, limits.bytes);
}

/** `logCleanTimeMs` is that of the leader's log, which may still have records that its predecessor removed from the chunks. */
export function withNextBase(position: Position, nextBaseSeries: number, logCleanTimeMs = 0): Position {
  const { startOffset: nextBaseOffset, chunkEndOffset: nextBaseEndOffset } = position;
  const cleanTimeMs = Math.min(position.cleanTimeMs, logCleanTimeMs);
  return { ...position, nextBaseSeries, nextBaseOffset, nextBaseEndOffset, nextChunkBytes: 0, cleanTimeMs };
}

/**
 * Returns the position after a chunk of the next base was written. The new base takes effect only with its last chunk.
 */
export function afterBaseChunk(position: Position, { endOffset, bytes }: Omit<Uploaded, 'lastChecksum'>): Position {
  const { nextBaseSeries: baseSeries, nextBaseEndOffset: baseEndOffset } = position;
  const chunkBytes = position.nextChunkBytes + bytes;
  if (endOffset < baseEndOffset) return { ...position, nextBaseOffset: endOffset, nextChunkBytes: chunkBytes };
  return changed(position, { ...noNextBase, ...notCompared, baseSeries, baseEndOffset, chunkBytes });
}

/**
 * Returns the first offset that a restore gets. For a tiered partition, it is in the remote log, before the series
 * starts.
 */
export function firstOffsetOf({ remote, startOffset, cutOffset }: Position): number {
  return Math.min(wholeLogStart(remote, startOffset), Math.max(startOffset, cutOffset));
}

/** Returns all the offsets that a position covers. `round` is the round of the position's restore point. */
export function rangeOf(position: Position, round: number): Range {
  const { topicId, partition, series, endOffset, baseSeries, baseEndOffset, chunkEndOffset, remote } = position;
  const startOffset = firstOffsetOf(position);
  const rounds = {
    firstRound: position.tailRound || round + 1,
    lastRound: round,
    rewrittenRound: position.rewrittenRound,
  };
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

/**
 * Redirects a range of an earlier point from borrowed objects to this cluster's copies of them, where the newest point
 * has copies. The borrowed originals may have expired since.
 */
export function withNewestCopies(range: Range, newest: ReadonlyMap<string, Position>): Range {
  const { remote } = range;
  return remote ? { ...range, remote: withLaterCopies(remote, newest.get(keyOf(range))?.remote) } : range;
}

/** Returns the part of a range that is in chunks and tails, and not in the remote log. */
export function withoutRemote({ remote, ...range }: Range): Range {
  return { ...range, startOffset: Math.max(range.startOffset, Math.min(remote?.endOffset ?? 0, range.endOffset)) };
}

/**
 * Returns the same offsets as `withoutRemote`, but keeps the `remote` field, which shows that the partition is tiered.
 */
export function afterRemote(range: Range): Range {
  return { ...range, startOffset: withoutRemote(range).startOffset };
}
