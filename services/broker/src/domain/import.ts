/** The rules for an import's appends: which requests are valid, what a log does with one, and the frames that it gets. */
import type { MetadataImage, TopicImage } from '@fleetmq/metadata';
import { importIdOf, parseImportMark } from '@fleetmq/metadata';
import type { CheckedImport, Digest, ImportedBatch } from '@fleetmq/record';
import { sealFrame } from '@fleetmq/record';
import { type Checksum, concatBytes, DomainError, type TopicPartitionName } from '@fleetmq/shared';
import { gapFrames } from './backup/restamp.ts';

/** See `AppendImportRequest` in proto/client/import.proto. */
export interface ImportRange {
  readonly fromOffset: number;
  readonly toOffset: number;
  readonly batches: readonly ImportedBatch[];
  readonly digest: Digest;
  readonly gapTimeMs: number;
  readonly compareOnly: boolean;
}

export interface ImportedOffset extends TopicPartitionName {
  readonly offset: number;
  readonly metadata: string;
}

/** Each 2^35 offsets of a gap take a frame. */
const offsetMax = 2 ** 48;
/** Kafka's clients get a batch's offset deltas as 32-bit numbers. */
const batchOffsetsMax = 2 ** 31 - 1;
const offsetsPerCallMax = 1_000;
const reserveBytesMin = 8 * 1024 ** 2;
const reserveBytesMax = 4 * 1024 ** 3;
const metadataMax = 4_096;
const timestampMaxMs = 253_402_300_799_999;

/** Throws TOPIC_NOT_FOUND unless the import keeps the topic closed. */
export function requireImportTopic(importId: string, name: string, topic: TopicImage | undefined): TopicImage {
  if (topic !== undefined && importIdOf(topic) === importId) return topic;
  throw new DomainError('TOPIC_NOT_FOUND', `import ${importId} has no closed topic ${name.slice(0, 260)}`);
}

/** Throws TOPIC_NOT_FOUND unless the import has opened the topic, and has recorded where its copy ended. */
export function requireOpenedTopic(importId: string, name: string, topic: TopicImage | undefined): TopicImage {
  if (topic?.importPositions !== undefined && parseImportMark(topic.restoredBy)?.importId === importId) return topic;
  throw new DomainError('TOPIC_NOT_FOUND', `import ${importId} has recorded no ends for topic ${name.slice(0, 260)}`);
}

/**
 * Returns what imports may still write to a disk on which producers may write `spareBytes` more, and imports take `usedBytes`.
 * They leave a tenth of both to the other topics. Tiered logs are offloaded when a quarter is left, and so before this is 0.
 */
export function importFreeBytes(spareBytes: number, usedBytes: number): number {
  const reserveBytes = Math.min(Math.max((spareBytes + usedBytes) / 10, reserveBytesMin), reserveBytesMax);
  return Math.max(0, Math.floor(spareBytes - reserveBytes));
}

/** The idempotency key of a late batch, which stores in the log itself up to which offset the source has been copied. */
export function formatLateKey(importId: string, sourceOffset: number): string {
  return `${importId}/late/${sourceOffset}`;
}

/** Returns the source's offset, or undefined for any other key. */
export function parseLateKey(importId: string, key: string): number | undefined {
  const [, id, offset] = /^(.+)\/late\/(\d{1,15})$/.exec(key) ?? [];
  return id === importId ? Number(offset) : undefined;
}

/** Returns the range with its batches directly after each other, from `fromOffset` on. */
export function movedRange(range: ImportRange, fromOffset: number): ImportRange {
  let toOffset = fromOffset;
  const batches = range.batches.map((batch) => {
    const baseOffset = toOffset;
    toOffset += batch.endOffset - batch.baseOffset;
    return { ...batch, baseOffset, endOffset: toOffset };
  });
  return { ...range, fromOffset, toOffset, batches };
}

/** Throws INVALID_REQUEST. */
export function checkImportRange({ fromOffset, toOffset, batches }: ImportRange): void {
  if (fromOffset >= toOffset || toOffset > offsetMax)
    throw invalid(`offsets ${fromOffset} to ${toOffset} are not a range below ${offsetMax}`);
  let nextOffset = fromOffset;
  for (const { baseOffset, endOffset, logAppendTimeMs = 0 } of batches) {
    if (baseOffset < nextOffset || endOffset <= baseOffset || endOffset > toOffset)
      throw invalid(`the batch from offset ${baseOffset} to ${endOffset} is not within ${nextOffset} to ${toOffset}`);
    if (endOffset - baseOffset > batchOffsetsMax)
      throw invalid(`the batch at offset ${baseOffset} spans more than ${batchOffsetsMax} offsets`);
    if (logAppendTimeMs > timestampMaxMs) throw invalid(`log_append_time_ms ${logAppendTimeMs} is after the year 9999`);
    nextOffset = endOffset;
  }
}

/** Throws TOPIC_NOT_FOUND, PARTITION_NOT_FOUND or INVALID_REQUEST. */
export function checkImportedOffsets(
  importId: string,
  offsets: readonly ImportedOffset[],
  image: Pick<MetadataImage, 'topicByName'>,
): void {
  if (offsets.length > offsetsPerCallMax)
    throw invalid(`${offsets.length} offsets exceed the limit of ${offsetsPerCallMax}`);
  for (const { topic, partition, metadata } of offsets) {
    if (partition >= requireImportTopic(importId, topic, image.topicByName(topic)).partitionCount)
      throw new DomainError('PARTITION_NOT_FOUND', `topic ${topic} has no partition ${partition}`);
    if (metadata.length > metadataMax)
      throw invalid(`the metadata for ${topic}-${partition} exceeds ${metadataMax} characters`);
  }
}

/** Returns false if the log already has the range, and throws OFFSET_CONFLICT if the range does not continue it. */
export function needsAppend(
  { fromOffset, toOffset, compareOnly }: Pick<ImportRange, 'fromOffset' | 'toOffset' | 'compareOnly'>,
  log: { readonly startOffset: number; readonly endOffset: number },
): boolean {
  if (fromOffset >= log.startOffset && toOffset <= log.endOffset) return false;
  if (fromOffset === log.endOffset && !compareOnly) return true;
  const text = `offsets ${fromOffset} to ${toOffset} do not fit the log, which has ${log.startOffset} to ${log.endOffset}`;
  throw new DomainError('OFFSET_CONFLICT', text);
}

/** Returns frames for every offset of the range. `checked` has the result for each of its batches. */
export function importFrames(
  range: ImportRange,
  checked: readonly CheckedImport[],
  {
    leaderEpoch,
    nowMs,
    checksum,
  }: { readonly leaderEpoch: number; readonly nowMs: number; readonly checksum: Checksum },
): Uint8Array {
  // With the current time, a gap would make its segment look new to searches by time.
  const gapTimeMs = Math.min(range.gapTimeMs || nowMs, nowMs);
  const gap = (baseOffset: number, endOffset: number): Uint8Array =>
    gapFrames({ baseOffset, leaderEpoch, appendTimeMs: gapTimeMs }, endOffset, checksum);
  const pieces: Uint8Array[] = [];
  let nextOffset = range.fromOffset;
  for (const [index, { baseOffset, endOffset, logAppendTimeMs }] of range.batches.entries()) {
    const fields = { baseOffset, leaderEpoch, appendTimeMs: logAppendTimeMs ?? nowMs };
    const { head, body, trailer } = sealFrame(checked[index] as CheckedImport, fields, checksum);
    pieces.push(gap(nextOffset, baseOffset), head, body, trailer);
    nextOffset = endOffset;
  }
  pieces.push(gap(nextOffset, range.toOffset));
  return concatBytes(pieces);
}

function invalid(message: string): DomainError {
  return new DomainError('INVALID_REQUEST', message);
}
