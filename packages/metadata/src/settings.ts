/**
 * The rules of topic settings: which value applies, and which combinations a topic or the cluster may have. A value comes from
 * the topic, then the cluster-wide defaults, then the setting's declaration. Controllers normalize and validate changes with
 * these rules; brokers and describe calls read through them.
 *
 * Invariants: values are stored only in normal form (plain decimal numbers and exact choices), which every release can
 * read. A topic's own min.insync.replicas never exceeds its replication factor, and a cluster-wide one is capped at it,
 * so that a topic with one replica stays writable.
 */

import { safeInternalValue } from './internal-settings.ts';
import { isInternalTopic } from './internal-topics.ts';
import { flushDemandOf, kafkaSettings, localRetentionOf } from './kafka-settings.ts';
import { isTiered } from './remote-log.ts';
import { hasSegmentMarker, keepsSegments } from './retention-granularity.ts';
import { dayMs, mib, safeMax } from './setting-declaration.ts';
import { settingNamed, type TopicSettingName, topicSettingNames, topicSettings } from './setting-table.ts';
import { invalid, normalizeValue } from './setting-values.ts';
import type { ClusterImage, TopicImage } from './values.ts';

/** The highest `max.message.bytes` of a topic that cannot have large records. */
const ordinaryMessageBytesMax = 3 * mib;

type FlushPolicy = (typeof topicSettings)['flush.policy']['choices'][number];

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

type ConfiguredCluster = Pick<ClusterImage, 'config'>;

/** A setting's value and where it was set. */
export interface TopicConfigEntry<Name = TopicSettingName> {
  readonly name: Name;
  readonly value: string;
  readonly source: 'default' | 'cluster' | 'topic';
  readonly description: string;
  /** Present if the value may not do what its author expects. */
  readonly note?: string;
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
  return settingNamed(name)?.isPerTopic === true;
}

/** Whether only a queue can have this setting. Such settings have no cluster-wide default. */
function isOfQueue(name: string, value?: string): boolean {
  return name.startsWith('queue.') || (name === 'cleanup.policy' && value === 'queue');
}

/**
 * Converts settings as people write them (`7d`, `64 MiB`, `delete, compact`) to the form in which they are stored.
 * Throws INVALID_CONFIG for the first one that is unknown, malformed or out of range. `max.message.bytes` is lowered to what the
 * topic may have with these changes.
 */
export function normalizeTopicConfig(
  changes: ReadonlyMap<string, string>,
  topic: ConfiguredTopic = { config: new Map() },
): Map<string, string> {
  const normal = new Map([...changes].map(([name, value]) => [name, normalizeValue(name, value)]));
  if (Number(normal.get('max.message.bytes') ?? 0) <= ordinaryMessageBytesMax) return normal;
  const changed = { ...topic, config: new Map([...topic.config, ...normal]) };
  if (!mayHaveLargeRecords(changed)) normal.set('max.message.bytes', String(ordinaryMessageBytesMax));
  return normal;
}

/** Coordinators keep the records of queues and internal topics in memory. */
function mayHaveLargeRecords(topic: ConfiguredTopic): boolean {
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
    ...(mayHaveLargeRecords(topic) && { mayHaveLargeRecords: true }),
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
    const cap = mayHaveLargeRecords(topic) ? topicSettings['max.message.bytes'].max : ordinaryMessageBytesMax;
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
  const value = shared ?? topicSettings[name].defaultValue;
  const capped = name === 'min.insync.replicas' && Number(value) > replicationFactor;
  return { value: capped ? String(replicationFactor) : value, source: shared === undefined ? 'default' : 'cluster' };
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

function limitOf(text: string): number | undefined {
  const value = Number(text);
  return value === -1 ? undefined : value;
}
