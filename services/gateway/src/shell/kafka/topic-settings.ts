/**
 * Translates topic settings between Kafka's values and FleetMQ's. A number that Kafka accepts but that is outside
 * FleetMQ's range becomes the nearest one inside it, and responses report the value that applies.
 *
 * Invariant: no translation lets FleetMQ delete or lose a record that Kafka would keep.
 */
import { type Init, KafkaError } from '@fleetmq/kafka';
import type { DescribeConfigsResponse } from '@fleetmq/kafka/messages';
import {
  type ClusterImage,
  describeTopicConfig,
  isTopicSettingName,
  kafkaSettings,
  longMax,
  type TopicImage,
  type TopicSetting,
  topicSettings,
} from '@fleetmq/metadata';

export type Setting = Init<DescribeConfigsResponse['results'][number]['configs'][number]> & {
  name: string;
  value: string;
};

export const sources = { topic: 1, cluster: 3, static: 4, default: 5 };
export const valueTypes = { boolean: 1, string: 2, int: 3, long: 5, double: 6, list: 7 };

const listLengthMax = 64 * 1024;
const maxima = { int: 2n ** 31n - 1n, long: BigInt(longMax) };

/** The widest ranges that Kafka 3 or 4 accepts. */
const kafkaRanges: ReadonlyMap<string, { readonly type: 'int' | 'long'; readonly min: bigint }> = new Map([
  ['delete.retention.ms', { type: 'long', min: 0n }],
  ['max.compaction.lag.ms', { type: 'long', min: 1n }],
  ['max.message.bytes', { type: 'int', min: 0n }],
  ['message.timestamp.after.max.ms', { type: 'long', min: 0n }],
  ['message.timestamp.before.max.ms', { type: 'long', min: 0n }],
  ['min.compaction.lag.ms', { type: 'long', min: 0n }],
  ['min.insync.replicas', { type: 'int', min: 1n }],
  ['retention.bytes', { type: 'long', min: -(2n ** 63n) }],
  ['retention.ms', { type: 'long', min: -1n }],
  ['segment.bytes', { type: 'int', min: 14n }],
  ['segment.ms', { type: 'long', min: 1n }],
]);

/** These allow a broker to do something that FleetMQ never does, so they are stored as false. */
const unusedPermissions: ReadonlySet<string> = new Set([
  'errors.deadletterqueue.group.enable',
  'unclean.leader.election.enable',
]);

/** With an empty `cleanup.policy`, Kafka keeps every record, whatever the topic's retention. */
const keepEveryRecord = { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': '-1' };

/** Returns the settings to store, which the controllers then validate. Throws a KafkaError. */
export function toOwnSettings(
  settings: readonly { readonly name: string; readonly value: string | null }[],
  replicationFactor: number,
): Map<string, string> {
  const own = new Map<string, string>();
  for (const { name, value: given } of settings) {
    if (given === null) throw new KafkaError('INVALID_CONFIG', `${name} has no value`);
    const value = name === 'cleanup.policy' ? toOwnPolicy(given) : toOwnValue(name, given.trim(), replicationFactor);
    own.set(name, value);
  }
  return own.get('cleanup.policy') === '' ? new Map([...own, ...Object.entries(keepEveryRecord)]) : own;
}

function toOwnPolicy(value: string): string {
  const policies = new Set(listItems(value));
  return policies.has('') ? value : [...policies].join(',');
}

export function listItems(value: string): string[] {
  if (value.length > listLengthMax)
    throw new KafkaError('INVALID_CONFIG', `a list has more than ${listLengthMax} characters`);
  return value.trim() === '' ? [] : value.split(',').map((item) => item.trim());
}

function toOwnValue(name: string, value: string, replicationFactor: number): string {
  if (unusedPermissions.has(name) && value.toLowerCase() === 'true') return 'false';
  const range = kafkaRanges.get(name);
  if (range === undefined || !isTopicSettingName(name) || !/^[+-]?\d{1,19}$/.test(value)) return value;
  const setting: TopicSetting = topicSettings[name];
  const number = BigInt(value);
  if (setting.kind === 'choice' || number < range.min || number > maxima[range.type]) return value;
  // Kafka also caps min.insync.replicas at the number of replicas, although it reports the value that was set.
  const max = name === 'min.insync.replicas' ? replicationFactor : setting.max;
  return String(number < 0 || number > max ? (setting.unlimited ?? max) : Math.max(Number(number), setting.min));
}

function toKafkaValue(name: string, value: string): string {
  const range = kafkaRanges.get(name);
  const isUnlimited = range !== undefined && (Number(value) < range.min || Number(value) === Number.MAX_SAFE_INTEGER);
  return isUnlimited ? longMax : value;
}

export function describeSettings(
  topic: Pick<TopicImage, 'config'>,
  cluster: ClusterImage,
  replicationFactor: number,
): Setting[] {
  const own = describeTopicConfig(topic, cluster, replicationFactor).map(({ name, value, source, description }) => {
    const choiceType = name === 'cleanup.policy' ? 'list' : 'string';
    const type = topicSettings[name].kind === 'choice' ? choiceType : (kafkaRanges.get(name)?.type ?? 'long');
    // Tools copy a topic's own settings, and Kafka would refuse one that another setting merely implies, such as flush.policy.
    const isImplied = source === 'topic' && !topic.config.has(name);
    return {
      name,
      value: toKafkaValue(name, value),
      configSource: isImplied ? sources.default : sources[source],
      configType: valueTypes[type],
      documentation: description,
    };
  });
  const ofKafka = [...kafkaSettings].flatMap(([name, { type, defaultValue, note }]) => {
    const value = topic.config.get(name) ?? defaultValue;
    const configSource = topic.config.has(name) ? sources.topic : sources.default;
    return value === undefined ? [] : { name, value, configSource, configType: valueTypes[type], documentation: note };
  });
  return [...own, ...ofKafka];
}
