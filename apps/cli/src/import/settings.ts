/**
 * Decides the settings of an imported topic. It gets the values that applied in Kafka, whether the topic or its brokers set
 * them, so that FleetMQ's own defaults delete nothing. Whatever cannot be kept gets a note.
 */
import { isTopicSettingName, normalizeTopicConfig, type TopicSetting, topicSettings } from '@fleetmq/metadata';
import { isDomainError } from '@fleetmq/shared';

export interface SourceSetting {
  readonly name: string;
  readonly value: string;
  /** `default` is Kafka's built-in value. */
  readonly source: 'topic' | 'broker' | 'default';
}

export interface TopicSettings {
  readonly config: Readonly<Record<string, string>>;
  readonly notes: readonly string[];
}

/** These are set even if FleetMQ's default is the same now, because a later default would delete records. */
const pinned = ['cleanup.policy', 'retention.ms', 'retention.bytes'];
/** They name Kafka's brokers. */
const dropped = ['leader.replication.throttled.replicas', 'follower.replication.throttled.replicas'];
/** Without its brokers' values for these, a tiered topic would stay on the disks. */
const inheritedWhenTiered = ['local.retention.ms', 'local.retention.bytes'];

/** `defaults` has FleetMQ's cluster-wide values. */
export function settingsFor(
  source: readonly SourceSetting[],
  replicationFactor: number,
  defaults: ReadonlyMap<string, string>,
): TopicSettings {
  const config: Record<string, string> = {};
  const notes: string[] = [];
  const isTiered = source.some(({ name, value }) => name === 'remote.storage.enable' && value === 'true');
  for (const setting of source) {
    const { name, value } = setting;
    const isOwn = setting.source === 'topic';
    const isInherited = isTopicSettingName(name) || (isTiered && inheritedWhenTiered.includes(name));
    if (dropped.includes(name) || (!isOwn && !isInherited)) {
      if (name === 'unclean.leader.election.enable' && value === 'true')
        notes.push(`${name}=true is not supported, and is left out`);
      continue;
    }
    if (name === 'min.insync.replicas' && setting.source === 'default') {
      const ours = Math.min(Number(defaults.get(name) ?? 1), replicationFactor);
      if (ours !== Number(value))
        notes.push(`${name} is ${ours}, FleetMQ's default, instead of Kafka's default of ${value}`);
      continue;
    }
    const ours = defaults.get(name) ?? (isTopicSettingName(name) ? topicSettings[name].defaultValue : undefined);
    const nearest = nearestValue(name, value, replicationFactor);
    const normal = normalValue(name, nearest);
    if (normal === undefined) notes.push(`${name}=${value} is not supported, and is left out`);
    else if (isOwn || pinned.includes(name) || normal !== ours) {
      config[name] = normal;
      if (nearest !== value) notes.push(`${name}=${value} becomes ${normal}`);
      else if (!isOwn && normal !== ours) notes.push(`the brokers' default ${name}=${value} becomes a topic setting`);
    }
  }
  // In Kafka, an empty policy deletes nothing.
  if (source.some(({ name, value }) => name === 'cleanup.policy' && value.trim() === ''))
    Object.assign(config, { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': '-1' });
  if (config['cleanup.policy'] === 'compact,delete') config['retention.granularity'] = 'segment';
  return { config, notes };
}

/** Returns the value itself if it is in FleetMQ's range, or is no number. */
function nearestValue(name: string, value: string, replicationFactor: number): string {
  const setting: TopicSetting | undefined = isTopicSettingName(name) ? topicSettings[name] : undefined;
  if (setting === undefined || setting.kind === 'choice' || !/^-?\d+$/.test(value)) return value;
  const number = Number(value);
  if (number < 0 && setting.unlimited !== undefined) return String(setting.unlimited);
  if (number > Number.MAX_SAFE_INTEGER && normalValue(name, value) !== undefined) return value;
  const max = name === 'min.insync.replicas' ? replicationFactor : setting.max;
  return String(Math.min(Math.max(number, setting.min), max));
}

function normalValue(name: string, value: string): string | undefined {
  // Kafka allows a policy to be listed twice.
  const distinct = name === 'cleanup.policy' ? [...new Set(value.split(/\s*,\s*/))].join() : value;
  try {
    return normalizeTopicConfig(new Map([[name, distinct]])).get(name);
  } catch (error) {
    if (isDomainError(error)) return undefined;
    throw error;
  }
}

/**
 * Returns the settings that differ from Kafka's, which may have changed since the topic was created. `current` has the copy's
 * effective values. Retention only grows, and tiering concerns this cluster's own disks, so neither is included.
 */
export function changedSettings(
  current: ReadonlyMap<string, string>,
  inKafka: TopicSettings['config'],
): Record<string, string> {
  const followed = Object.entries(inKafka).filter(([name]) => !/^(retention\.(ms|bytes)$|remote\.|local\.)/.test(name));
  return Object.fromEntries(followed.filter(([name, value]) => value !== current.get(name)));
}

/**
 * Returns the retention settings that must grow before a topic opens, because Kafka's have grown since the import began, or
 * because the copy is larger than its original.
 */
export function raisedRetention(
  current: ReadonlyMap<string, string>,
  inKafka: TopicSettings['config'],
  partitions: readonly { readonly sizeBytes: number; readonly excessBytes: number }[],
): Record<string, string> {
  const raised: Record<string, string> = {};
  if (!current.get('cleanup.policy')?.includes('delete')) return raised;
  const limitOf = (value = '-1'): number => (value === '-1' ? Number.POSITIVE_INFINITY : Number(value));
  for (const name of ['retention.ms', 'retention.bytes']) {
    const value = inKafka[name];
    if (value !== undefined && limitOf(value) > limitOf(current.get(name))) raised[name] = value;
  }
  const bytesMax = limitOf(raised['retention.bytes'] ?? current.get('retention.bytes'));
  if (partitions.some(({ excessBytes }) => excessBytes >= bytesMax))
    raised['retention.bytes'] = String(partitions.reduce((most, { sizeBytes }) => Math.max(most, sizeBytes + 1), 0));
  return raised;
}
