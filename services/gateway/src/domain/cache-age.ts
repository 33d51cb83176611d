/**
 * Decides how long a gateway may serve records that it has read for one reader to another.
 *
 * A copy from before a compaction may have a value whose tombstone a later read lacks. Compaction keeps a tombstone for
 * `delete.retention.ms` after removing that value, so copies are used for half of that time, and the reader has the other half.
 * A copy from before an erasure has the erased record, so it is used no longer than the log may keep that.
 */
import type { MetadataImage } from '@fleetmq/metadata';
import { configOf } from './topic-config.ts';

/** Returns Infinity unless the topic is compacted or erasable. */
export function cacheAgeMaxMs(image: MetadataImage, topic: string): number {
  const found = image.topicByName(topic);
  const config = found && configOf(found, image.cluster);
  const compactedMs = config?.compacts ? config.deleteRetentionMs / 2 : Number.POSITIVE_INFINITY;
  return config?.isErasable ? Math.min(compactedMs, config.maxCompactionLagMs ?? compactedMs) : compactedMs;
}

/** A cached value is served for at most this long after compaction or erasing may have removed it. */
const removedValueMs = 10_000;

/** Returns Infinity unless the topic is compacted or erasable. */
export function valueAgeMaxMs(image: MetadataImage, topic: string): number {
  const ageMaxMs = cacheAgeMaxMs(image, topic);
  return ageMaxMs === Number.POSITIVE_INFINITY ? ageMaxMs : Math.min(ageMaxMs, removedValueMs);
}

/** Pull's cache applies no markers, so it must soon ask the leader again. */
const erasableRunMs = 1_000;

/** Returns until when Pull may serve the records of a fetch. The times are monotonic. */
export function runExpiryMs(image: MetadataImage, topic: string, sentAtMs: number, receivedAtMs: number): number {
  const expiryMs = sentAtMs + cacheAgeMaxMs(image, topic);
  return isErasable(image, topic) ? Math.min(expiryMs, receivedAtMs + erasableRunMs) : expiryMs;
}

export function isErasable(image: MetadataImage, topic: string): boolean {
  const found = image.topicByName(topic);
  return found !== undefined && configOf(found, image.cluster).isErasable === true;
}
