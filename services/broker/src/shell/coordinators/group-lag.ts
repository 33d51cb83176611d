/**
 * The one definition of consumer lag, which listings, descriptions and metrics all report. It covers the partitions in
 * which a group has committed, and new ones that it will read from the beginning, which count from offset 0. In records
 * it is the distance from that offset to the high watermark, less the erasure markers. Records that were deleted after a
 * committed offset count, so that a group never seems to catch up by losing them. In time it is the age of the oldest record that
 * is still stored. A topic that the group's members have left has no lag. A figure that would be missing a partition is undefined
 * instead, so it is never too low.
 */
import type { OffsetAnswer } from '@fleetmq/coordinator';
import { type DomainError, formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';

export interface Lag {
  readonly records: number | undefined;
  readonly ms: number | undefined;
}

export interface PartitionLag extends Lag {
  /** The high watermark, or the reason why it is unknown. */
  readonly end: number | DomainError;
  /** How many of `records` have been deleted. Absent if there are none. */
  readonly deletedCount?: number;
}

export interface GroupLag {
  /** Unknown if any topic's lag is unknown, or if the group has no partitions to measure. */
  readonly total: Lag;
  /** One entry per topic that has a measured partition and that the group has not left. */
  readonly byTopic: ReadonlyMap<string, Lag>;
  /** One entry per offset, in order. */
  readonly partitions: readonly PartitionLag[];
}

/** Where a group would resume in a partition. */
export interface ResumePoint {
  /** The committed offset, or the log start offset if the records before that were deleted. */
  readonly offset: number;
  /** The age of the first record at or after `offset`, or undefined if it is unknown. */
  readonly ageMs: number | undefined;
  /** The erasure markers from `offset` on. Default 0. */
  readonly markerCount?: number;
}

/** Each returns one result per entry, in order. */
export interface LagLookups {
  highWatermarks(partitions: readonly TopicPartitionName[]): Promise<readonly (number | DomainError)[]>;
  /** An entry is undefined if the partition's leader did not respond. */
  resumePoints(offsets: readonly OffsetAnswer[]): Promise<readonly (ResumePoint | undefined)[]>;
}

const noLag: Lag = { records: 0, ms: 0 };
const unknownLag: Lag = { records: undefined, ms: undefined };

/** Returns the lag of each group, in order. */
export async function measureLag(
  groups: readonly { readonly offsets: readonly OffsetAnswer[] }[],
  lookups: LagLookups,
): Promise<GroupLag[]> {
  const all = groups.flatMap(({ offsets }) => offsets);
  const lags = (await measurePartitions(all, lookups)).values();
  return groups.map(({ offsets }) => {
    const partitions = offsets.map(() => lags.next().value as PartitionLag);
    const byTopic = new Map<string, Lag>();
    for (const [index, { target, isUnsubscribed }] of offsets.entries()) {
      if (isUnsubscribed) continue;
      byTopic.set(target.topic, combine(byTopic.get(target.topic) ?? noLag, partitions[index] as Lag));
    }
    const total = offsets.length === 0 ? unknownLag : [...byTopic.values()].reduce(combine, noLag);
    return { total, byTopic, partitions };
  });
}

/** Returns the lag of each offset, in order. Each lookup is called once, and only offsets that lag need the second. */
async function measurePartitions(offsets: readonly OffsetAnswer[], lookups: LagLookups): Promise<PartitionLag[]> {
  const targets = offsets.map(({ target }) => target);
  const ends = await lookUpDistinct(targets, partitionKey, lookups.highWatermarks);
  // A client may commit an offset that is past the high watermark.
  const isLagging = ({ offset = 0, isUnsubscribed }: OffsetAnswer, index: number): boolean => {
    const end = ends[index];
    return !isUnsubscribed && typeof end === 'number' && offset < end;
  };
  const points = (await lookUpDistinct(offsets.filter(isLagging), offsetKey, lookups.resumePoints)).values();
  return offsets.map((committed, index) => {
    const end = ends[index] as number | DomainError;
    if (typeof end !== 'number') return { end, ...(committed.isUnsubscribed ? noLag : unknownLag) };
    if (!isLagging(committed, index)) return { end, ...noLag };
    const point = points.next().value;
    const resumeAt = Math.max(committed.offset ?? 0, point?.offset ?? 0);
    const storedCount = Math.max(0, end - resumeAt - (point?.markerCount ?? 0));
    // A Kafka client that has committed an impossible offset has no position that records could be deleted from.
    const deletedCount = committed.kafkaOffset === undefined ? resumeAt - (committed.offset ?? resumeAt) : 0;
    return { end, records: storedCount + deletedCount, ms: point?.ageMs, ...(deletedCount > 0 && { deletedCount }) };
  });
}

/** Looks up entries with the same key only once, since many groups read the same partitions. */
async function lookUpDistinct<Entry, Result>(
  entries: readonly Entry[],
  keyOf: (entry: Entry) => string,
  lookUp: (distinct: readonly Entry[]) => Promise<readonly Result[]>,
): Promise<Result[]> {
  const distinct: Entry[] = [];
  const indexByKey = new Map<string, number>();
  const indexes = entries.map((entry) => {
    const key = keyOf(entry);
    if (!indexByKey.has(key)) indexByKey.set(key, distinct.push(entry) - 1);
    return indexByKey.get(key) as number;
  });
  const results = await lookUp(distinct);
  return indexes.map((index) => results[index] as Result);
}

function combine(a: Lag, b: Lag): Lag {
  return {
    records: a.records === undefined || b.records === undefined ? undefined : a.records + b.records,
    ms: a.ms === undefined || b.ms === undefined ? undefined : Math.max(a.ms, b.ms),
  };
}

function partitionKey({ topic, partition }: TopicPartitionName): string {
  return formatTopicPartition(topic, partition);
}

function offsetKey({ target, offset }: OffsetAnswer): string {
  return `${partitionKey(target)} ${offset}`;
}
