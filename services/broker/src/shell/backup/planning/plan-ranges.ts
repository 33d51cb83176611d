/**
 * Decides which offsets of each partition a restore reads, which of them it borrows (reads in place until they are
 * copied), and which the backup lacks.
 */
import { effectiveTopicConfig, isQueue, isTiered, normalizeTopicConfig, type TopicImage } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { afterRemote, keyOf, neverComplete, type Range, withNewestCopies } from '../../../domain/backup/position.ts';
import { sourceOf } from '../../../domain/backup/window.ts';
import { borrowedSpans } from '../../../domain/tiering/borrowing.ts';
import { type ReaderOptions, readRanges } from '../../store/range-reader.ts';
import { type ClusterBackup, formatTime, unreadable } from '../catalog.ts';
import type { Problems } from '../problems.ts';
import { borrowableRanges, missingAtEnds } from './borrowed-ranges.ts';
import type { NamedSource } from './cut-finder.ts';
import { listed, type PlannerOptions, type RestoreRequest, type TopicDraft } from './plan-request.ts';
import type { ChosenPoints } from './restore-points.ts';
import { type Retention, retainedRanges } from './retained-ranges.ts';

/** Returns the restorable offsets of each of the topic's partitions, given the two restore points around the time. */
export function sourcesOf(
  { topicId, name: topic, partitionCount }: TopicImage,
  { before, after, timeMs }: ChosenPoints,
): NamedSource[] {
  return Array.from({ length: partitionCount }, (_, partition) => keyOf({ topicId, partition })).flatMap((key) => {
    const earlier = { position: before?.positions.get(key), round: before?.round ?? 0 };
    const source = sourceOf(
      earlier,
      { position: after.positions.get(key), round: after.round },
      timeMs === Number.POSITIVE_INFINITY,
    );
    return source === undefined ? [] : [{ ...source, topic, decidedOffset: earlier.position?.endOffset ?? 0 }];
  });
}

/**
 * Replaces borrowed objects with the copies that the newest point has. For example, if cluster B was restored from A, an
 * early point of B still refers to A's objects. A restore to that point then works even if A's backup has been deleted.
 */
export async function withCopies(
  sources: readonly NamedSource[],
  { archive, newest }: ClusterBackup,
  signal: AbortSignal,
): Promise<readonly NamedSource[]> {
  if (sources.every(({ range }) => borrowedSpans(range.remote).length === 0)) return sources;
  const point = await archive.readPoint(newest, signal).catch(unreadable);
  if (point instanceof DomainError) return sources;
  return sources.map((source) => ({ ...source, range: withNewestCopies(source.range, point.positions) }));
}

/**
 * If the request sets a retention, leaves out the records that it would delete at once. With `retention.ms=86400000`,
 * for example, only about the last day is restored. The topic's own retention does not count, so by default nothing is
 * left out.
 */
export async function withinRetention(
  topics: readonly TopicDraft[],
  request: RestoreRequest,
  { image, nowMs }: PlannerOptions,
  notes: string[],
  reader: ReaderOptions & ClusterBackup,
): Promise<TopicDraft[]> {
  const requested = normalizeTopicConfig(request.config);
  const retentions = new Map<string, Retention>();
  const defaults = reader.metadata instanceof DomainError ? [] : Object.entries(reader.metadata.clusterConfig);
  const config = new Map([...(request.topic === '' ? defaults : []), ...image.cluster.config]);
  for (const topic of topics) {
    const { deletes, compacts, ...limits } = effectiveTopicConfig(topic, { config }, topic.replicationFactor);
    const bytes = (requested.has('retention.bytes') ? limits.retentionBytes : undefined) ?? Number.POSITIVE_INFINITY;
    const ageMs = (requested.has('retention.ms') ? limits.retentionMs : undefined) ?? Number.POSITIVE_INFINITY;
    if (deletes && !compacts && !isQueue(topic) && Number.isFinite(Math.min(bytes, ageMs)))
      retentions.set(topic.source.topicId, { bytes, oldestMs: nowMs - ageMs });
  }
  const all = topics.flatMap(({ ranges }) => ranges);
  const retained = await retainedRanges(all, ({ topicId }) => retentions.get(topicId), reader);
  const byTopic = Map.groupBy(retained, ({ topicId }) => topicId);
  const shortened = new Set(retained.filter((range, index) => range !== all[index]).map(({ topicId }) => topicId));
  const names = topics.filter(({ source }) => shortened.has(source.topicId)).map(({ name }) => name);
  if (names.length > 0)
    notes.push(
      `The oldest records of ${listed(names)} are left out, because the requested retention would delete them.`,
    );
  return topics.map((topic) => ({ ...topic, ranges: byTopic.get(topic.source.topicId) ?? [] }));
}

/** Returns the ranges to borrow. The restored topics read those remote logs in place until they have copied them. */
export async function chooseBorrowed(
  topics: readonly TopicDraft[],
  { own, localBytesMax = 0 }: PlannerOptions,
  notes: string[],
  reader: ReaderOptions,
): Promise<ReadonlySet<Range>> {
  if (own === undefined) return new Set();
  const tiered = topics.flatMap(({ config, ranges }) => (isTiered(config) ? ranges : []));
  const ranges = await borrowableRanges(tiered, reader);
  const bytes = ranges.reduce((sum, { remote }) => sum + (remote ? remote.endBytes - remote.startBytes : 0), 0);
  if (bytes === 0 || bytes > localBytesMax) return new Set(ranges);
  notes.push(
    `This cluster's backup is failing, so the old records of tiered topics are restored to the disks before the topics open. To open them sooner, first repair what "fleetmq backup status" names.`,
  );
  return new Set();
}

/** Adds a problem for the offsets whose objects are missing. It checks listings and indexes, and reads no records. */
export async function addMissing(
  topics: readonly TopicDraft[],
  borrowed: ReadonlySet<Range>,
  problems: Problems,
  reader: ReaderOptions,
): Promise<void> {
  const names = new Map<string, string>(topics.map(({ source }) => [source.topicId, source.name]));
  for await (const [{ topicId, partition }, missing] of missingAtEnds([...borrowed], reader))
    problems.add({ topic: names.get(topicId) ?? '', partition, ...missing });
  const all = topics.flatMap(({ ranges }) => ranges.map((range) => (borrowed.has(range) ? afterRemote(range) : range)));
  for await (const { range, missing } of readRanges(all, { ...reader, checkOnly: true, skipsUnreadable: true })) {
    if (missing) problems.add({ topic: names.get(range.topicId) ?? '', partition: range.partition, ...missing });
  }
}

/** Adds a problem for each partition whose upload had not caught up at the restore point. */
export function addLagging(sources: readonly NamedSource[], problems: Problems): void {
  const lagging = sources.filter(({ position }) => position.behindSinceMs !== 0);
  for (const {
    topic,
    position: { partition, endOffset, behindSinceMs },
  } of lagging) {
    const reason =
      behindSinceMs === neverComplete
        ? 'its first upload had not finished'
        : `it was last fully backed up at ${formatTime(behindSinceMs)}`;
    problems.add({ topic, partition, startOffset: endOffset, endOffset, reason });
  }
}
