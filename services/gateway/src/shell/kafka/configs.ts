/**
 * Reads and changes topic settings. Most have Kafka's names already. Of Kafka's other settings, a value is accepted only
 * if it describes what FleetMQ does anyway, and is refused by name otherwise.
 */
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { attempt, type ErrorTable, type Init, KafkaError } from '@fleetmq/kafka';
import type {
  AlterConfigsRequest,
  AlterConfigsResponse,
  DescribeConfigsRequest,
  DescribeConfigsResponse,
  IncrementalAlterConfigsRequest,
} from '@fleetmq/kafka/messages';
import {
  type ClusterImage,
  describeTopicConfig,
  isTopicSettingName,
  type TopicImage,
  type TopicSetting,
  topicSettingNames,
  topicSettings,
} from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { type Handler, type KafkaSession, nodeId } from './session.ts';

type Setting = Init<DescribeConfigsResponse['results'][number]['configs'][number]> & { name: string; value: string };

const resourceTypes = { topic: 2, broker: 4 };
const sources = { topic: 1, cluster: 3, static: 4, default: 5 };
const valueTypes = { string: 2, long: 5, list: 7 };
const operations = { set: 0, delete: 1, append: 2, subtract: 3 };
/** The response has about 2 KiB for each. */
const resourcesMax = 10_000;
/** Kafka's way to say "no limit". */
const longMax = '9223372036854775807';

const fixedSettings: ReadonlyMap<string, string> = new Map([
  ['compression.type', 'producer'],
  ['max.compaction.lag.ms', longMax],
  ['message.timestamp.type', 'CreateTime'],
  ['preallocate', 'false'],
  ['remote.storage.enable', 'false'],
  ['unclean.leader.election.enable', 'false'],
]);

/** The broker settings that tools read, by the topic setting whose cluster-wide default they are. */
const brokerNames: Readonly<Record<string, string>> = {
  'cleanup.policy': 'log.cleanup.policy',
  'max.message.bytes': 'message.max.bytes',
  'message.timestamp.type': 'log.message.timestamp.type',
  'min.insync.replicas': 'min.insync.replicas',
  'retention.bytes': 'log.retention.bytes',
  'retention.ms': 'log.retention.ms',
  'segment.bytes': 'log.segment.bytes',
};

const configErrors: ErrorTable = { UNAUTHORIZED: 'TOPIC_AUTHORIZATION_FAILED', DISK_FULL: 'KAFKA_STORAGE_ERROR' };

/** Returns the settings to store. Throws a KafkaError for one that FleetMQ does not have. */
export function toOwnSettings(
  settings: readonly { readonly name: string; readonly value: string | null }[],
): Map<string, string> {
  const own = new Map<string, string>();
  for (const { name, value } of settings) {
    if (value === null) throw new KafkaError('INVALID_CONFIG', `${name} has no value`);
    if (isTopicSettingName(name)) {
      own.set(name, value === longMax ? highestValue(topicSettings[name]) : value);
      continue;
    }
    const fixed = fixedSettings.get(name);
    if (fixed?.toLowerCase() === value.trim().toLowerCase()) continue;
    const reason =
      fixed === undefined ? `FleetMQ's topic settings are ${topicSettingNames.join(', ')}` : `it is always ${fixed}`;
    throw new KafkaError('INVALID_CONFIG', `${name}=${value} is not supported: ${reason}`);
  }
  return own;
}

function highestValue(setting: TopicSetting): string {
  return setting.kind === 'duration' || setting.kind === 'size'
    ? String(setting.unlimited ?? Number.MAX_SAFE_INTEGER)
    : longMax;
}

export function describeSettings(
  topic: Pick<TopicImage, 'config'>,
  cluster: ClusterImage,
  replicationFactor: number,
): Setting[] {
  const own = describeTopicConfig(topic, cluster, replicationFactor).map(({ name, value, source, description }) => {
    const choiceType = name === 'cleanup.policy' ? valueTypes.list : valueTypes.string;
    const configType = topicSettings[name].kind === 'choice' ? choiceType : valueTypes.long;
    return { name, value, configSource: sources[source], configType, documentation: description };
  });
  const fixed = [...fixedSettings].map(([name, value]) => {
    return { name, value, readOnly: true, configSource: sources.default, configType: valueTypes.string };
  });
  return [...own, ...fixed];
}

async function existingTopic({ image, node }: KafkaSession, name: string): Promise<TopicImage> {
  // The settings may just have been changed through another gateway.
  await node.latest.reach();
  const topic = image.topicByName(name);
  if (topic !== undefined) return topic;
  throw new DomainError('TOPIC_NOT_FOUND', `topic ${name} does not exist`);
}

export const describeConfigs: Handler<DescribeConfigsRequest, DescribeConfigsResponse> = async (
  request,
  { session },
) => {
  if (request.resources.length > resourcesMax) {
    throw new DomainError('REQUEST_TOO_LARGE', `DescribeConfigs has more than ${resourcesMax} resources`);
  }
  const results = request.resources.map(async ({ resourceType, resourceName, configurationKeys }) => {
    const isBroker = resourceType === resourceTypes.broker;
    const result = await attempt(
      isBroker ? { UNAUTHORIZED: 'CLUSTER_AUTHORIZATION_FAILED' } : configErrors,
      async () => {
        const all = isBroker
          ? describeBroker(session, resourceName)
          : await describeTopic(session, resourceType, resourceName);
        const configs = all
          .filter(({ name }) => !configurationKeys?.length || configurationKeys.includes(name))
          .map(({ documentation = null, ...setting }) => ({
            ...setting,
            synonyms: request.includeSynonyms
              ? [{ name: setting.name, value: setting.value, source: setting.configSource }]
              : [],
            documentation: request.includeDocumentation ? documentation : null,
          }));
        return { configs };
      },
    );
    return { resourceType, resourceName, ...result };
  });
  return { results: await Promise.all(results) };
};

async function describeTopic(session: KafkaSession, resourceType: number, name: string): Promise<Setting[]> {
  if (resourceType !== resourceTypes.topic)
    throw new KafkaError('INVALID_REQUEST', 'only topics and the broker have settings');
  session.rights(MetadataService.method.getTopicMetadata).require('DESCRIBE', 'topic', name);
  const topic = await existingTopic(session, name);
  return describeSettings(topic, session.image.cluster, session.image.replicationFactor(topic.topicId));
}

/** An empty name asks for the cluster-wide defaults that have been set. */
function describeBroker(session: KafkaSession, name: string): Setting[] {
  session.admit(AdminService.method.describeClusterConfig);
  if (name !== '' && name !== String(nodeId))
    throw new KafkaError('INVALID_REQUEST', `Kafka clients see only broker ${nodeId}`);
  const defaults = describeSettings({ config: new Map() }, session.image.cluster, Number.POSITIVE_INFINITY)
    .filter((setting) => setting.name in brokerNames && (name !== '' || setting.configSource === sources.cluster))
    .map((setting) => ({ ...setting, name: brokerNames[setting.name] as string, readOnly: true }));
  return name === '' ? defaults : [describeListener(session), ...defaults];
}

/** Only the listener that the client is connected to. */
function describeListener({ address: { host, port }, node, socket }: KafkaSession): Setting {
  const sasl = node.config.security.mode === 'open' ? '' : 'SASL_';
  const transport = socket.connection.encrypted ? 'SSL' : 'PLAINTEXT';
  const value = `${sasl}${transport}://${host.includes(':') ? `[${host}]` : host}:${port}`;
  return {
    name: 'advertised.listeners',
    value,
    readOnly: true,
    configSource: sources.static,
    configType: valueTypes.list,
  };
}

interface Change {
  readonly set: ReadonlyMap<string, string>;
  readonly remove: readonly string[];
}

async function alter<Resource extends { readonly resourceType: number; readonly resourceName: string }>(
  session: KafkaSession,
  { resources, validateOnly }: { readonly resources: readonly Resource[]; readonly validateOnly: boolean },
  changeOf: (resource: Resource) => Change | Promise<Change>,
): Promise<Init<AlterConfigsResponse>> {
  const { alterTopicConfig } = AdminService.method;
  const responses = [];
  for (const resource of resources) {
    const { resourceType, resourceName: name } = resource;
    const { errorCode, errorMessage } = await attempt(configErrors, async () => {
      if (resourceType !== resourceTypes.topic) {
        throw new KafkaError(
          'INVALID_REQUEST',
          'only topic settings can be changed here: use "fleetmq cluster alter" for their defaults',
        );
      }
      session.admit(alterTopicConfig, { name });
      const { set, remove } = await changeOf(resource);
      if (set.size + remove.length === 0) return existingTopic(session, name);
      return session.call(alterTopicConfig, { name, set: Object.fromEntries(set), remove: [...remove], validateOnly });
    });
    responses.push({ resourceType, resourceName: name, errorCode, errorMessage });
  }
  return { responses };
}

/** Replaces all of a topic's settings. */
export const alterConfigs: Handler<AlterConfigsRequest, AlterConfigsResponse> = (request, { session }) =>
  alter(session, request, ({ configs }) => {
    const set = toOwnSettings(configs.filter(({ value }) => value !== null));
    return { set, remove: topicSettingNames.filter((name) => !set.has(name)) };
  });

export const incrementalAlterConfigs: Handler<IncrementalAlterConfigsRequest, AlterConfigsResponse> = (
  request,
  { session },
) =>
  alter(session, request, async ({ resourceName, configs }) => {
    const values = [];
    for (const { name, configOperation: operation, value } of configs) {
      if (operation === operations.set) values.push({ name, value });
      else if (operation !== operations.delete)
        values.push({ name, value: await editList(session, resourceName, { name, operation, value }) });
    }
    // A setting that FleetMQ does not have is never set, so there is nothing to delete.
    const remove = configs.filter(
      ({ name, configOperation }) => configOperation === operations.delete && isTopicSettingName(name),
    );
    return { set: toOwnSettings(values), remove: remove.map(({ name }) => name) };
  });

async function editList(
  session: KafkaSession,
  topic: string,
  { name, operation, value }: { name: string; operation: number; value: string | null },
): Promise<string> {
  if (name !== 'cleanup.policy' || (operation !== operations.append && operation !== operations.subtract)) {
    throw new KafkaError('INVALID_CONFIG', `operation ${operation} is not allowed for ${name}`);
  }
  const settings = await describeTopic(session, resourceTypes.topic, topic);
  const current = settings.find((setting) => setting.name === name)?.value.split(',') ?? [];
  const items = (value ?? '').split(',').map((item) => item.trim());
  const edited =
    operation === operations.append ? [...current, ...items] : current.filter((item) => !items.includes(item));
  return [...new Set(edited)].join(',');
}
