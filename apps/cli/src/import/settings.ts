/**
 * Decides the settings of an imported topic. It gets the values that applied in Kafka, whether the topic or its brokers set
 * them, so that FleetMQ's own defaults delete nothing. Whatever cannot be kept is reported as a difference.
 *
 * Invariant: a value that is missing or not understood is replaced by the one that keeps the most data.
 */
import assert from 'node:assert/strict';
import {
  isTopicSettingName,
  kafkaSettings,
  normalizeTopicConfig,
  type TopicSetting,
  topicSettings,
} from '@fleetmq/metadata';
import { isDomainError } from '@fleetmq/shared';
import { alterTopic, type Effect, forever, isOff } from './difference-table.ts';
import { type Difference, rowOf, unknown } from './differences.ts';

export interface SourceSetting {
  readonly name: string;
  readonly value: string;
  /** `default` is Kafka's built-in value. */
  readonly source: 'topic' | 'broker' | 'default';
}

export interface TopicSettings {
  readonly config: Readonly<Record<string, string>>;
  readonly differences: readonly Difference[];
}

/** These are set even if FleetMQ's default is the same now, because a later default would delete records. */
const pinned = ['cleanup.policy', 'retention.ms', 'retention.bytes'];
/** They name Kafka's brokers. */
const dropped = ['leader.replication.throttled.replicas', 'follower.replication.throttled.replicas'];
/** Without its brokers' values for these, a tiered topic would stay on the disks. */
const inheritedWhenTiered = ['local.retention.ms', 'local.retention.bytes'];
const timestampLimits = ['message.timestamp.after.max.ms', 'message.timestamp.before.max.ms'];
/** An unknown setting with such a name may be all that keeps the source from deleting records. */
const mayKeepData = /retention|retain|cleanup|compact|delet|tombstone|expir|(\b|_)(ttl|hold|keep)/i;

type Config = Record<string, string>;

/** `defaults` has FleetMQ's cluster-wide values. */
export function settingsFor(
  reported: readonly SourceSetting[],
  replicationFactor: number,
  defaults: ReadonlyMap<string, string>,
): TopicSettings {
  const source = withTimestampLimits(reported);
  const { config, effects } = translateSettings(source, replicationFactor, defaults);
  config['cleanup.policy'] ??= 'delete';
  const differences: Difference[] = [];
  const needed = ['retention.ms', 'retention.bytes', 'message.timestamp.after.max.ms'];
  if (config['cleanup.policy'].includes('compact')) needed.push('delete.retention.ms');
  for (const name of needed) {
    if (name in config || source.some((each) => each.name === name)) continue;
    const row = rowOf('topic', name);
    assert(row?.safest !== undefined, 'every needed setting has a safest value');
    config[name] = row.safest;
    const effect = row.differs?.(row.safest, config);
    if (effect !== undefined) differences.push({ scope: 'topic', setting: `${name}=${row.safest}`, ...effect });
    differences.push({ scope: 'topic', setting: name, ...replaced(name, 'is not reported, and is unlimited here') });
  }
  for (const { name, value } of source) {
    const row = rowOf('topic', name);
    const effect = row?.differs?.(value, config) ?? effects.get(name) ?? (row ? undefined : unknown);
    if (effect !== undefined) differences.push({ scope: 'topic', setting: `${name}=${value}`, ...effect });
  }
  return { config, differences };
}

/** Before Kafka 3.6, one setting limited timestamps in both directions. Until 4.0, it was the default of its two successors. */
export function withTimestampLimits(source: readonly SourceSetting[]): readonly SourceSetting[] {
  const both = source.find(({ name }) => name === 'message.timestamp.difference.max.ms');
  if (both === undefined) return source;
  const kept = source.filter(({ name, source }) => !timestampLimits.includes(name) || source !== 'default');
  const missing = timestampLimits.filter((limit) => !kept.some(({ name }) => name === limit));
  return [...kept, ...missing.map((name) => ({ ...both, name }))];
}

/** Returns the settings to store, and by name what that changes. */
export function translateSettings(
  source: readonly SourceSetting[],
  replicationFactor: number,
  defaults: ReadonlyMap<string, string>,
): { config: Config; effects: Map<string, Effect> } {
  const config: Config = {};
  const effects = new Map<string, Effect>();
  const isTiered = source.some(({ name, value }) => name === 'remote.storage.enable' && value === 'true');
  for (const setting of source.filter((each) => isCopied(each, isTiered))) {
    const { name } = setting;
    const ours = defaults.get(name) ?? (isTopicSettingName(name) ? topicSettings[name].defaultValue : undefined);
    const { value, effect } = translate(setting, ours, replicationFactor);
    if (value !== undefined) config[name] = value;
    if (effect !== undefined) effects.set(name, effect);
  }
  for (const setting of source) {
    const effect = suspensionBy(setting);
    if (effect === undefined) continue;
    effects.set(setting.name, effect);
    config['cleanup.policy'] ??= 'delete';
    Object.assign(config, { 'retention.ms': '-1', 'retention.bytes': '-1' });
    // The policy stays, because Kafka Connect and schema registries check it.
    if (config['cleanup.policy'].includes('compact')) config['min.compaction.lag.ms'] = forever;
  }
  if (config['min.compaction.lag.ms'] === forever) config['max.compaction.lag.ms'] = '-1';
  if (config['cleanup.policy'] === 'compact,delete') config['retention.granularity'] = 'segment';
  return { config, effects };
}

function isCopied({ name, source }: SourceSetting, isTiered: boolean): boolean {
  if (isTopicSettingName(name) || (isTiered && inheritedWhenTiered.includes(name))) return true;
  return source === 'topic' && kafkaSettings.has(name) && !dropped.includes(name);
}

/** Returns no value if the topic inherits `ours`. */
function translate(
  { name, value, source }: SourceSetting,
  ours: string | undefined,
  replicationFactor: number,
): { value?: string; effect?: Effect } {
  if (name === 'min.insync.replicas' && source === 'default') {
    const inherited = String(Math.min(Number(ours), replicationFactor));
    const consequence = `is Kafka's default, and becomes FleetMQ's, so writes need ${inherited} replicas in sync`;
    return inherited === value
      ? {}
      : { effect: { kind: 'different', consequence, remedy: alterTopic(`${name}=${value}`) } };
  }
  const nearest = nearestValue(name, value, replicationFactor);
  const normal = normalValue(name, nearest);
  if (normal === undefined) {
    const safest = rowOf('topic', name)?.safest;
    if (safest === undefined) return { effect: replaced(name, 'is not supported, and is left out') };
    return { value: safest, effect: replaced(name, `becomes ${safest}, which keeps the most data`) };
  }
  if (nearest !== value)
    return {
      value: normal,
      effect: { kind: 'different', consequence: `becomes ${normal}, the nearest that FleetMQ allows` },
    };
  if (source !== 'topic' && normal !== ours)
    return {
      value: normal,
      effect: { kind: 'different', isInherited: true, consequence: 'becomes a topic setting' },
    };
  return source === 'topic' || pinned.includes(name) ? { value: normal } : {};
}

function replaced(name: string, consequence: string): Effect {
  return { kind: 'different', consequence, remedy: `to change that, ${alterTopic(`${name}=VALUE`)}` };
}

/** Returns an effect if the copy must delete nothing because of this setting. Kafka's empty policy and Redpanda's `none` ask for that. */
function suspensionBy({ name, value, source }: SourceSetting): Effect | undefined {
  if (name === 'cleanup.policy' && normalValue(name, value) === undefined)
    return replaced('retention.ms', 'is left out, and retention is unlimited so that nothing is deleted');
  if (source === 'default' || isOff(value) || !mayKeepData.test(name) || rowOf('topic', name) !== undefined)
    return undefined;
  return {
    kind: 'unknown',
    consequence: 'is unknown and may keep records, so the copy neither expires nor compacts any',
    remedy: `if it does not, ${alterTopic('retention.ms=VALUE', 'retention.bytes=VALUE', 'min.compaction.lag.ms=0')}`,
  };
}

/** Returns how long the source keeps a tombstone, or 0 if that is unknown. Redpanda's -1 keeps it permanently. */
export function tombstoneMsOf(source: readonly SourceSetting[]): number {
  const value = source.find(({ name }) => name === 'delete.retention.ms')?.value ?? '';
  return /^(-1|\d+)$/.test(value) ? limitOf(value) : 0;
}

export function limitOf(value = '-1'): number {
  return value === '-1' ? Number.POSITIVE_INFINITY : Number(value);
}

/** Returns the value itself if it is in FleetMQ's range, or is no quantity. A negative number is a code, and not a small amount. */
function nearestValue(name: string, value: string, replicationFactor: number): string {
  const setting: TopicSetting | undefined = isTopicSettingName(name) ? topicSettings[name] : undefined;
  if (setting === undefined || setting.kind === 'choice' || !/^\d+$/.test(value)) return value;
  const number = Number(value);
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
  for (const name of ['retention.ms', 'retention.bytes']) {
    const value = inKafka[name];
    if (value !== undefined && limitOf(value) > limitOf(current.get(name))) raised[name] = value;
  }
  const bytesMax = limitOf(raised['retention.bytes'] ?? current.get('retention.bytes'));
  if (partitions.some(({ excessBytes }) => excessBytes >= bytesMax))
    raised['retention.bytes'] = String(partitions.reduce((most, { sizeBytes }) => Math.max(most, sizeBytes + 1), 0));
  return raised;
}
