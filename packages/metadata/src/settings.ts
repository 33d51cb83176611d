/**
 * The topic settings, as one table of kinds, defaults, ranges and descriptions. A value comes from the topic, then the
 * cluster-wide defaults, then this table. Controllers normalize and validate changes with it; brokers and describe
 * calls read through it. Names follow Kafka's topic configs where the meaning is the same, and kafka-settings.ts has
 * the rest of Kafka's.
 *
 * Invariants: values are stored only in normal form (plain decimal numbers and exact choices), which every release can
 * read. A topic's own min.insync.replicas never exceeds its replication factor, and a cluster-wide one is capped at it,
 * so that a topic with one replica stays writable.
 */

import {
  DomainError,
  isDomainError,
  isTopicName,
  jobDelayMaxMs,
  parseByteSize,
  parseCount,
  parseDuration,
  suggestion,
} from '@fleetmq/shared';
import { jobAttemptsMax, jobPriorityLevelsMax, longJobDelayMaxMs } from '@fleetmq/shared/internal';
import {
  applicationsLevel,
  backupExclusionLevel,
  erasureLevel,
  hasLevel,
  jobOptionsLevel,
  jobOrderLevel,
  jobStreamsLevel,
  jobUpdatesLevel,
  kafkaParityLevel,
  largeRecordsLevel,
  queuesLevel,
  schemasLevel,
} from './features.ts';
import { safeInternalValue } from './internal-settings.ts';
import { isInternalTopic } from './internal-topics.ts';
import { flushDemandOf, kafkaSettings, localRetentionOf, longMax } from './kafka-settings.ts';
import { isTiered } from './remote-log.ts';
import { granularityLevel, hasSegmentMarker, keepsSegments, recordExpiryLevel } from './retention-granularity.ts';
import type { ClusterImage, TopicImage } from './values.ts';

const quantities = {
  duration: { parse: parseDuration, unit: ' ms' },
  size: { parse: parseByteSize, unit: ' bytes' },
  count: { parse: parseCount, unit: '' },
};

interface IntegerSetting {
  readonly kind: keyof typeof quantities;
  readonly min: number;
  readonly max: number;
  /** The value that means "no limit", if the setting has one. */
  readonly unlimited?: -1;
  /** Whether a value above `max` is lowered to it instead of being refused. */
  readonly isCapped?: boolean;
}

interface ChoiceSetting {
  readonly kind: 'choice';
  readonly choices: readonly string[];
  /** Whether the name of any topic but an internal one is a choice too. */
  readonly namesTopic?: boolean;
}

export type TopicSetting = (IntegerSetting | ChoiceSetting) & {
  readonly defaultValue: string;
  /** The effect, unit and range, as shown to users. */
  readonly description: string;
  /** The `metadata.version` that introduced it. Default: 1. */
  readonly level?: number;
};

const kib = 1024;
const mib = 1024 * kib;
/** The highest `max.message.bytes` of a topic that cannot have large records. */
const ordinaryMessageBytesMax = 3 * mib;
const dayMs = 86_400_000;
const safeMax = Number.MAX_SAFE_INTEGER;

export const topicSettings = {
  'cleanup.policy': {
    kind: 'choice',
    choices: ['delete', 'compact', 'compact,delete', 'queue'],
    defaultValue: 'delete',
    description:
      'delete removes old segments by retention.ms and retention.bytes, compact keeps the newest record per key, and compact,delete does both. queue makes the topic a job queue, whose records are deleted once they are finished; it can only be set at creation.',
  },
  'delete.retention.ms': {
    kind: 'duration',
    min: 0,
    max: safeMax,
    defaultValue: String(dayMs),
    description: 'How long compaction keeps a tombstone after the records it deletes are gone, in milliseconds.',
  },
  'min.compaction.lag.ms': {
    kind: 'duration',
    min: 0,
    max: safeMax,
    defaultValue: '0',
    description: 'Minimum time between appending a record and compacting it, in milliseconds.',
  },
  'max.compaction.lag.ms': {
    kind: 'duration',
    min: 1,
    max: safeMax,
    unlimited: -1,
    defaultValue: '-1',
    level: kafkaParityLevel.level,
    description:
      'Compaction starts once a record has waited this many milliseconds for it, even in the active segment. It also limits how long erased records stay on disk. -1 is unlimited, or 1 day with erasable=true.',
  },
  erasable: {
    kind: 'choice',
    choices: ['false', 'true'],
    defaultValue: 'false',
    level: erasureLevel.level,
    description:
      'If true, records can be erased by key. It cannot be turned off again, and does not apply to queues or with tiered storage.',
  },
  'backup.enable': {
    kind: 'choice',
    choices: ['true', 'false'],
    defaultValue: 'true',
    level: backupExclusionLevel.level,
    description:
      "If false, the backup leaves out the topic's records, and a restore creates the topic empty. That is refused for queues and with tiered storage.",
  },
  'retention.ms': {
    kind: 'duration',
    min: 1,
    max: safeMax,
    unlimited: -1,
    defaultValue: String(7 * dayMs),
    description:
      'Deletes a segment, even the active one, when its newest record is older than this many milliseconds. For compact,delete, see also retention.granularity. -1 is unlimited.',
  },
  'retention.granularity': {
    kind: 'choice',
    choices: ['record', 'segment'],
    defaultValue: 'record',
    level: granularityLevel.level,
    description:
      'Applies only to compact,delete. With record, each record expires retention.ms after its append. With segment, it stays until its whole segment has expired.',
  },
  'retention.bytes': {
    kind: 'size',
    min: 1,
    max: safeMax,
    unlimited: -1,
    defaultValue: '-1',
    description:
      'Deletes the oldest sealed segments while a partition is larger than this many bytes. -1 is unlimited.',
  },
  'segment.bytes': {
    kind: 'size',
    min: 4 * kib,
    max: 1024 * mib,
    defaultValue: String(256 * mib),
    description: 'Maximum size of a segment in bytes, from 4 KiB to 1 GiB.',
  },
  'segment.ms': {
    kind: 'duration',
    min: 1_000,
    max: safeMax,
    defaultValue: String(7 * dayMs),
    description: 'Rolls a segment this many milliseconds after its first record. At least 1,000.',
  },
  'max.message.bytes': {
    kind: 'size',
    min: kib,
    max: 15 * mib,
    isCapped: true,
    defaultValue: String(mib),
    description:
      'Largest accepted batch in bytes, after compression, from 1 KiB to 15 MiB. A larger value is lowered to that, or to 3 MiB for a queue and below metadata.version 24.',
  },
  'min.insync.replicas': {
    kind: 'count',
    min: 1,
    max: 100,
    defaultValue: '2',
    description:
      'With fewer in-sync replicas, ACK_MAJORITY, ACK_ALL and ACK_CUSTOM writes are rejected. From 1 to the replication factor.',
  },
  'flush.policy': {
    kind: 'choice',
    choices: ['fsync', 'unsafe-interval', 'unsafe-os-cache'],
    defaultValue: 'fsync',
    description:
      'fsync syncs to disk before acknowledging. The others can lose acknowledged records in a power failure: unsafe-interval those of the last flush.interval.ms, and unsafe-os-cache any that the operating system has not written.',
  },
  'flush.interval.ms': {
    kind: 'duration',
    min: 10,
    max: 3_600_000,
    defaultValue: '1000',
    description:
      'Sync interval in milliseconds for flush.policy=unsafe-interval, from 10 to 3,600,000. Other policies ignore it.',
  },
  'message.timestamp.type': {
    kind: 'choice',
    choices: ['CreateTime', 'LogAppendTime'],
    defaultValue: 'CreateTime',
    level: kafkaParityLevel.level,
    description:
      "CreateTime keeps the timestamps that producers set. LogAppendTime gives new records the leader's time instead.",
  },
  'message.timestamp.before.max.ms': {
    kind: 'duration',
    min: 1_000,
    max: safeMax,
    unlimited: -1,
    defaultValue: '-1',
    description:
      "Rejects a batch whose newest timestamp is this many milliseconds behind the broker's clock. -1 is unlimited.",
  },
  'message.timestamp.after.max.ms': {
    kind: 'duration',
    min: 1_000,
    max: safeMax,
    unlimited: -1,
    defaultValue: String(60 * 60_000),
    description:
      "Rejects a batch whose newest timestamp is this many milliseconds ahead of the broker's clock. -1 is unlimited.",
  },
  'schema.compatibility': {
    kind: 'choice',
    choices: ['full', 'backward'],
    defaultValue: 'full',
    level: applicationsLevel.level,
    description:
      'With full, a new version of a JSON Schema may only add optional properties. With backward, it may also accept more, such as a new enum value.',
  },
  'schema.enforce': {
    kind: 'choice',
    choices: ['false', 'true'],
    defaultValue: 'false',
    level: schemasLevel.level,
    description:
      "If true, the leader refuses records that do not match the topic's schema, and all records while the topic has none.",
  },
  'queue.attempts': {
    kind: 'count',
    min: 1,
    max: jobAttemptsMax,
    defaultValue: '3',
    level: queuesLevel.level,
    description: 'How many times a job may fail before it is dead.',
  },
  'queue.backoff.ms': {
    kind: 'duration',
    min: 0,
    max: jobDelayMaxMs,
    defaultValue: '1000',
    level: queuesLevel.level,
    description: "The delay before a job's first retry, in milliseconds. It doubles with each further failure.",
  },
  'queue.backoff.max.ms': {
    kind: 'duration',
    min: 0,
    max: jobDelayMaxMs,
    defaultValue: String(60 * 60_000),
    level: queuesLevel.level,
    description: 'The backoff stops doubling at this many milliseconds. It is never shorter than queue.backoff.ms.',
  },
  'queue.lease.ms': {
    kind: 'duration',
    min: 1_000,
    max: dayMs,
    defaultValue: '20000',
    level: queuesLevel.level,
    description: 'A job is delivered again if its worker is silent for this many milliseconds. From 1 second to 1 day.',
  },
  'queue.deduplication.ms': {
    kind: 'duration',
    min: 0,
    max: jobDelayMaxMs,
    defaultValue: String(dayMs),
    level: queuesLevel.level,
    description: "How long a job's ID is remembered after the job has completed, in milliseconds.",
  },
  'queue.rate.max': {
    kind: 'count',
    min: 0,
    max: 1_000_000_000,
    defaultValue: '0',
    level: applicationsLevel.level,
    description: 'How many attempts all workers together may start within queue.rate.ms. 0 means no limit.',
  },
  'queue.rate.ms': {
    kind: 'duration',
    min: 1,
    max: jobDelayMaxMs,
    defaultValue: '1000',
    level: applicationsLevel.level,
    description: 'The sliding window of queue.rate.max, in milliseconds.',
  },
  'queue.results.ms': {
    kind: 'duration',
    min: 0,
    max: jobDelayMaxMs,
    defaultValue: '0',
    level: applicationsLevel.level,
    description: "How long a finished job's result is kept, in milliseconds. 0 keeps none.",
  },
  'queue.dead.ms': {
    kind: 'duration',
    min: 0,
    max: longJobDelayMaxMs,
    unlimited: -1,
    defaultValue: '-1',
    level: jobOptionsLevel.level,
    description: 'A dead job is removed after this many milliseconds. -1 keeps it until it is retried or discarded.',
  },
  'queue.dead.max': {
    kind: 'count',
    min: 0,
    max: 100_000_000,
    unlimited: -1,
    defaultValue: '-1',
    level: jobUpdatesLevel.level,
    description: 'Only this many dead jobs are kept, and the oldest are removed. -1 keeps any number.',
  },
  'queue.priority.levels': {
    kind: 'count',
    min: 1,
    max: jobPriorityLevelsMax,
    defaultValue: '1',
    level: jobOptionsLevel.level,
    description: 'How many priorities jobs can have, up to 8. Priority 1 runs first, and a job without one runs last.',
  },
  'queue.running.max': {
    kind: 'count',
    min: 0,
    max: 100_000,
    defaultValue: '0',
    level: jobOptionsLevel.level,
    description: 'How many jobs all workers together may run at once. 0 means no limit.',
  },
  'queue.order': {
    kind: 'choice',
    choices: ['due', 'added'],
    defaultValue: 'due',
    level: jobOrderLevel.level,
    description:
      'Whether due jobs start by their due times, or in the order of adding. Jobs that were already read keep their turns.',
  },
  'queue.stream.topic': {
    kind: 'choice',
    choices: [''],
    namesTopic: true,
    defaultValue: '',
    level: jobStreamsLevel.level,
    description: 'The topic to which running jobs write their output in chunks. Empty means none.',
  },
  'queue.paused': {
    kind: 'choice',
    choices: ['false', 'true'],
    defaultValue: 'false',
    level: queuesLevel.level,
    description: 'While true, no job is leased. Jobs can still be added, and running ones finish.',
  },
} as const satisfies Record<string, TopicSetting>;

export type TopicSettingName = keyof typeof topicSettings;
type FlushPolicy = (typeof topicSettings)['flush.policy']['choices'][number];

/** Every setting's name, sorted. */
export const topicSettingNames: readonly TopicSettingName[] = (Object.keys(topicSettings) as TopicSettingName[]).sort();

/** The settings as brokers use them. An absent limit means that there is none. */
export interface TopicConfig {
  /** Whether retention by time and size applies. */
  readonly deletes: boolean;
  readonly compacts: boolean;
  readonly deleteRetentionMs: number;
  readonly minCompactionLagMs: number;
  readonly maxCompactionLagMs?: number | undefined;
  readonly retentionMs: number | undefined;
  readonly retentionBytes: number | undefined;
  readonly segmentBytes: number;
  readonly segmentMs: number;
  readonly maxMessageBytes: number;
  /** Whether records may have over 1,000 headers, and `maxMessageBytes` may exceed 3 MiB. */
  readonly mayHaveLargeRecords?: boolean;
  /** Between 1 and the replication factor. */
  readonly minInsyncReplicas: number;
  readonly flushPolicy: FlushPolicy;
  readonly flushIntervalMs: number;
  /** Whether `message.timestamp.type` is LogAppendTime. */
  readonly usesAppendTime?: boolean;
  readonly timestampBeforeMaxMs: number | undefined;
  readonly timestampAfterMaxMs: number | undefined;
  readonly enforcesSchema: boolean;
  readonly isQueue?: boolean;
  /** If it is set, so is `maxCompactionLagMs`. */
  readonly isErasable?: boolean;
  /** Whether each record expires at `retentionMs`, instead of with its segment. */
  readonly expiresRecords?: boolean;
  /** Present if the topic asks for tiered storage. */
  readonly localRetention?: { readonly ms: number | undefined; readonly bytes: number | undefined };
}

/** Without a name, it counts as an ordinary topic. */
type ConfiguredTopic = Pick<TopicImage, 'config'> & { readonly name?: string };

/** Without features, it counts as being at the highest levels, but without large records. */
type ConfiguredCluster = Pick<ClusterImage, 'config'> & Partial<Pick<ClusterImage, 'features'>>;

/** A setting's value and where it was set. */
export interface TopicConfigEntry<Name = TopicSettingName> {
  readonly name: Name;
  readonly value: string;
  readonly source: 'default' | 'cluster' | 'topic';
  readonly description: string;
  /** Present if the value may not do what its author expects. */
  readonly note?: string;
}

export function isTopicSettingName(name: string): name is TopicSettingName {
  return Object.hasOwn(topicSettings, name);
}

/** Whether a topic with these settings of its own is a job queue. */
export function isQueue({ config }: Pick<TopicImage, 'config'>): boolean {
  return config.get('cleanup.policy') === 'queue';
}

/** Whether the backup takes the records of a topic with these settings of its own. */
export function isBackedUp({ config }: Pick<TopicImage, 'config'>): boolean {
  return config.get('backup.enable') !== 'false';
}

/** Whether a setting of ordinary topics has no cluster-wide default. */
function isPerTopic(name: string): boolean {
  return name === 'schema.enforce' || name === 'erasable' || name === 'backup.enable';
}

/** Whether only a queue can have this setting. Such settings have no cluster-wide default. */
function isOfQueue(name: string, value?: string): boolean {
  return name.startsWith('queue.') || (name === 'cleanup.policy' && value === 'queue');
}

/** The `metadata.version` from which a setting may be stored. An unknown name has 1, and fails validation instead. */
export function topicSettingLevel(name: string, value?: string): number {
  if (name === 'cleanup.policy' && value === 'queue') return queuesLevel.level;
  if (name === 'max.message.bytes' && Number(value) > ordinaryMessageBytesMax) return largeRecordsLevel.level;
  if (kafkaSettings.has(name)) return kafkaParityLevel.level;
  const setting: TopicSetting | undefined = isTopicSettingName(name) ? topicSettings[name] : undefined;
  return setting?.level ?? 1;
}

/**
 * Converts settings as people write them (`7d`, `64 MiB`, `delete, compact`) to the form in which they are stored.
 * Throws INVALID_CONFIG for the first one that is unknown, malformed or out of range. The result is valid for any topic at any
 * `metadata.version`, so `max.message.bytes` is at most 3 MiB.
 */
export function normalizeTopicConfig(config: ReadonlyMap<string, string>): Map<string, string> {
  return normalizeTopicConfigFor(config, { config: new Map() }, {});
}

/** Like `normalizeTopicConfig`, but keeps a larger `max.message.bytes` if this topic, with these changes, may have it. */
export function normalizeTopicConfigFor(
  changes: ReadonlyMap<string, string>,
  topic: ConfiguredTopic,
  cluster: Pick<ConfiguredCluster, 'features'>,
): Map<string, string> {
  const normal = new Map([...changes].map(([name, value]) => [name, normalizeValue(name, value)]));
  if (Number(normal.get('max.message.bytes') ?? 0) <= ordinaryMessageBytesMax) return normal;
  const changed = { ...topic, config: new Map([...topic.config, ...normal]) };
  if (!mayHaveLargeRecords(changed, cluster)) normal.set('max.message.bytes', String(ordinaryMessageBytesMax));
  return normal;
}

/** Coordinators keep the records of queues and internal topics in memory. */
function mayHaveLargeRecords(topic: ConfiguredTopic, { features }: Pick<ConfiguredCluster, 'features'>): boolean {
  if (features === undefined || !hasLevel(features, largeRecordsLevel)) return false;
  return !isQueue(topic) && !isInternalTopic(topic.name ?? '');
}

/** Throws INVALID_CONFIG if a cluster-wide default for topics is invalid. */
export function validateClusterConfig(config: ReadonlyMap<string, string>): void {
  for (const [name, value] of normalizeTopicConfig(config)) {
    if (isOfQueue(name, value)) throw invalid(name, value, 'cannot be a cluster-wide default: set it on each queue');
    if (isPerTopic(name) || kafkaSettings.has(name))
      throw invalid(name, value, 'cannot be a cluster-wide default: set it on each topic');
  }
}

/**
 * Throws INVALID_CONFIG if a topic's own settings are invalid or do not apply to its kind, or its min.insync.replicas exceeds its
 * replication factor.
 */
export function validateTopicConfig(config: ReadonlyMap<string, string>, replicationFactor: number): void {
  const normal = normalizeTopicConfig(config);
  for (const [name, value] of isQueue({ config: normal }) ? [] : normal) {
    if (isOfQueue(name)) throw invalid(name, value, 'applies only to a queue, which has cleanup.policy=queue');
  }
  if (!isBackedUp({ config: normal })) {
    if (isQueue({ config: normal }))
      throw invalid('backup.enable', 'false', "does not apply to a queue, because the backup has its jobs' state");
    if (isTiered(normal))
      throw invalid('backup.enable', 'false', 'conflicts with remote.storage.enable=true, which needs the backup');
  }
  const minInsync = normal.get('min.insync.replicas');
  if (minInsync !== undefined && Number(minInsync) > replicationFactor) {
    throw invalid('min.insync.replicas', minInsync, `is above the replication factor ${replicationFactor}`);
  }
}

export function unknownTopicSetting(name: string): DomainError {
  const shown = name.slice(0, 100);
  const hint =
    suggestion(shown, [...topicSettingNames, ...kafkaSettings.keys()]) ||
    `; expected one of ${topicSettingNames.join(', ')}`;
  return new DomainError('INVALID_CONFIG', `there is no setting ${shown}${hint}`);
}

/** Returns all of a topic's settings as typed values. The `config` values must already have been validated. */
export function effectiveTopicConfig(
  topic: ConfiguredTopic,
  cluster: ConfiguredCluster,
  replicationFactor: number,
): TopicConfig {
  const text = (name: TopicSettingName): string => lookUp(name, topic, cluster, replicationFactor).value;
  const cleanup = text('cleanup.policy').split(',');
  return {
    deletes: cleanup.includes('delete'),
    compacts: cleanup.includes('compact'),
    deleteRetentionMs: Number(text('delete.retention.ms')),
    minCompactionLagMs: Number(text('min.compaction.lag.ms')),
    maxCompactionLagMs: limitOf(text('max.compaction.lag.ms')),
    retentionMs: limitOf(text('retention.ms')),
    retentionBytes: limitOf(text('retention.bytes')),
    segmentBytes: Number(text('segment.bytes')),
    segmentMs: Number(text('segment.ms')),
    maxMessageBytes: Number(text('max.message.bytes')),
    minInsyncReplicas: Number(text('min.insync.replicas')),
    flushPolicy: text('flush.policy') as FlushPolicy,
    flushIntervalMs: Number(text('flush.interval.ms')),
    usesAppendTime: text('message.timestamp.type') === 'LogAppendTime',
    timestampBeforeMaxMs: limitOf(text('message.timestamp.before.max.ms')),
    timestampAfterMaxMs: limitOf(text('message.timestamp.after.max.ms')),
    enforcesSchema: text('schema.enforce') === 'true',
    ...(text('cleanup.policy') === 'queue' && { isQueue: true }),
    ...(mayHaveLargeRecords(topic, cluster) && { mayHaveLargeRecords: true }),
    ...(text('erasable') === 'true' && { isErasable: true }),
    ...(text('cleanup.policy') === 'compact,delete' &&
      text('retention.granularity') === 'record' && { expiresRecords: true }),
    ...(isTiered(topic.config) && { localRetention: localRetentionOf(topic.config) }),
  };
}

export function schemaCompatibilityOf(
  topic: Pick<TopicImage, 'config'>,
  cluster: ConfiguredCluster,
): 'full' | 'backward' {
  return lookUp('schema.compatibility', topic, cluster, 1).value === 'backward' ? 'backward' : 'full';
}

/** Returns all the settings that apply to a topic with their sources, sorted by name. */
export function describeTopicConfig(
  topic: ConfiguredTopic,
  cluster: ConfiguredCluster,
  replicationFactor: number,
): TopicConfigEntry[] {
  const names = topicSettingNames.filter((name) => isQueue(topic) || !isOfQueue(name));
  return names.map((name) => {
    const { description } = topicSettings[name];
    const entry = { name, ...lookUp(name, topic, cluster, replicationFactor), description };
    const cap = mayHaveLargeRecords(topic, cluster) ? topicSettings['max.message.bytes'].max : ordinaryMessageBytesMax;
    const isAtCap = name === 'max.message.bytes' && Number(entry.value) === cap;
    return isAtCap ? { note: 'the maximum, to which any larger value is lowered', ...entry } : entry;
  });
}

/** Returns those of the `kafkaSettings` that the topic has set. */
export function describeKafkaSettings({ config }: Pick<TopicImage, 'config'>): TopicConfigEntry<string>[] {
  return [...kafkaSettings].flatMap(([name, { note: ownNote, description }]) => {
    const value = config.get(name);
    if (value === undefined) return [];
    let note = ownNote;
    if (name.startsWith('local.retention.') && !isTiered(config)) note = 'no effect: remote.storage.enable is not true';
    if (keepsSegments([name, value])) note = 'this value makes segment the default of retention.granularity';
    return {
      name,
      value,
      source: 'topic',
      description: description ?? `Accepted for Kafka; ${note}.`,
      ...(note && { note }),
    };
  });
}

/** Returns the cluster-wide defaults with their sources, sorted by name. */
export function describeClusterConfig(cluster: ConfiguredCluster): TopicConfigEntry[] {
  const entries = describeTopicConfig({ config: new Map() }, cluster, Number.POSITIVE_INFINITY);
  return entries.filter(({ name }) => !isPerTopic(name));
}

function lookUp(
  name: TopicSettingName,
  topic: ConfiguredTopic,
  cluster: ConfiguredCluster,
  replicationFactor: number,
): Pick<TopicConfigEntry, 'value' | 'source' | 'note'> {
  const stored = lookUpStored(name, topic, cluster, replicationFactor);
  if (name === 'max.compaction.lag.ms' && stored.value === '-1' && topic.config.get('erasable') === 'true')
    return { ...stored, value: String(dayMs), note: 'instead of -1, because erased records must leave the disk' };
  if (name === 'max.message.bytes' && isQueue(topic) && Number(stored.value) > ordinaryMessageBytesMax)
    return {
      ...stored,
      value: String(ordinaryMessageBytesMax),
      note: `instead of ${stored.value}, which is too large for a queue`,
    };
  const value = isInternalTopic(topic.name ?? '') ? safeInternalValue(name, stored.value) : stored.value;
  if (value === stored.value) return stored;
  return { ...stored, value, note: `instead of ${stored.value}, which is not safe for an internal topic` };
}

function lookUpStored(
  name: TopicSettingName,
  topic: ConfiguredTopic,
  cluster: ConfiguredCluster,
  replicationFactor: number,
): Pick<TopicConfigEntry, 'value' | 'source'> {
  const own = topic.config.get(name) ?? impliedValue(name, topic.config);
  if (own !== undefined) return { value: own, source: 'topic' };
  const shared = cluster.config.get(name);
  const value = shared ?? defaultOf(name, cluster);
  const capped = name === 'min.insync.replicas' && Number(value) > replicationFactor;
  return { value: capped ? String(replicationFactor) : value, source: shared === undefined ? 'default' : 'cluster' };
}

function defaultOf(name: TopicSettingName, { features }: ConfiguredCluster): string {
  const isBySegment =
    name === 'retention.granularity' && features !== undefined && !hasLevel(features, recordExpiryLevel);
  return isBySegment ? 'segment' : topicSettings[name].defaultValue;
}

/** Returns the value that follows from one of the topic's `kafkaSettings`. */
function impliedValue(name: TopicSettingName, config: TopicImage['config']): string | undefined {
  // A later cluster-wide default must not compact a topic whose records are in the store.
  if (name === 'cleanup.policy') return isTiered(config) ? 'delete' : undefined;
  if (name === 'retention.granularity') return hasSegmentMarker(config) ? 'segment' : undefined;
  if (name === 'flush.policy') return flushDemandOf(config) && 'fsync';
  if (name !== 'message.timestamp.before.max.ms' && name !== 'message.timestamp.after.max.ms') return undefined;
  const difference = config.get('message.timestamp.difference.max.ms');
  if (difference === undefined) return undefined;
  return String(Number(difference) > safeMax ? -1 : Math.max(Number(difference), topicSettings[name].min));
}

function normalizeValue(name: string, value: string): string {
  const ofKafka = kafkaSettings.get(name);
  if (ofKafka !== undefined) {
    const normal = ofKafka.normalize(value.trim());
    if (normal === undefined) throw invalid(name, value, `must be ${ofKafka.expected}`);
    return normal;
  }
  if (!isTopicSettingName(name)) throw unknownTopicSetting(name);
  const setting: TopicSetting = topicSettings[name];
  if (setting.kind !== 'choice') return String(parseInteger(name, value, setting));
  return setting.namesTopic ? parseTopicName(name, value.trim()) : parseChoice(name, value, setting);
}

function parseTopicName(name: string, value: string): string {
  if (isInternalTopic(value)) throw invalid(name, value, 'is an internal topic');
  if (value === '' || isTopicName(value)) return value;
  throw invalid(name, value, 'is not a valid topic name: use 1 to 249 characters from A-Z a-z 0-9 . _ -');
}

/** A choice of several words is a list, in any order and with or without the brackets that Kafka's tools require. */
function parseChoice(name: string, value: string, { choices }: ChoiceSetting): string {
  const words = value.toLowerCase().match(/[^\s,"'[\]]+/g) ?? [];
  const wanted = words.sort().join(',');
  const choice = choices.find((each) => each.toLowerCase() === wanted);
  if (choice !== undefined) return choice;
  throw invalid(name, value, `must be one of ${choices.map((each) => `"${each}"`).join(', ')}`);
}

function parseInteger(name: string, value: string, { kind, min, max, unlimited, isCapped }: IntegerSetting): number {
  if (max === safeMax && value.trim() === longMax) return unlimited ?? max;
  if (unlimited !== undefined && /^(-1|unlimited|infinite)$/i.test(value.trim())) return unlimited;
  const { parse, unit } = quantities[kind];
  try {
    const number = value.trim().startsWith('-') ? Number.NaN : parse(value);
    if (number >= min && (number <= max || isCapped)) return Math.min(number, max);
  } catch (error) {
    throw isDomainError(error) ? new DomainError('INVALID_CONFIG', `${name}: ${error.message}`) : error;
  }
  const range = max === safeMax ? `at least ${min}${unit}` : `between ${min} and ${max}${unit}`;
  throw invalid(name, value, `must be ${range}${unlimited === undefined ? '' : `, or ${unlimited} for no limit`}`);
}

function limitOf(text: string): number | undefined {
  const value = Number(text);
  return value === -1 ? undefined : value;
}

function invalid(name: string, value: string, why: string): DomainError {
  const shown = value.length > 100 ? `${value.slice(0, 100)}...` : value;
  return new DomainError('INVALID_CONFIG', `${name} = ${JSON.stringify(shown)} ${why}`);
}
