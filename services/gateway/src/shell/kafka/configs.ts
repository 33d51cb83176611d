/** Reads and changes topic settings, and shows their cluster-wide defaults as the settings of the one broker. */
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
import { authorityOf, keepsSegments, replicationFactorOf, type TopicImage } from '@fleetmq/metadata';
import { DomainError, isTopicName } from '@fleetmq/shared';
import { createsAutomatically } from './auto-create.ts';
import type { Handler, KafkaCall, KafkaSession } from './session.ts';
import { describeSettings, listItems, type Setting, sources, toOwnSettings, valueTypes } from './topic-settings.ts';

type DescribedResource = DescribeConfigsRequest['resources'][number];

const resourceTypes = { topic: 2, broker: 4 };
const operations = { set: 0, delete: 1, append: 2, subtract: 3 };

/** The broker settings that tools read, by the topic setting whose cluster-wide default they are. */
const brokerNames: Readonly<Record<string, string>> = {
  'cleanup.policy': 'log.cleanup.policy',
  'max.compaction.lag.ms': 'log.cleaner.max.compaction.lag.ms',
  'max.message.bytes': 'message.max.bytes',
  'message.timestamp.type': 'log.message.timestamp.type',
  'min.insync.replicas': 'min.insync.replicas',
  'retention.bytes': 'log.retention.bytes',
  'retention.ms': 'log.retention.ms',
  'segment.bytes': 'log.segment.bytes',
};

const configErrors: ErrorTable = { UNAUTHORIZED: 'TOPIC_AUTHORIZATION_FAILED', DISK_FULL: 'KAFKA_STORAGE_ERROR' };

/** Returns a lookup that catches up once, because the settings may just have been changed through another gateway. */
function topicFinder(session: KafkaSession): (name: string) => Promise<TopicImage> {
  let caughtUp: Promise<unknown> | undefined;
  return async (name) => {
    caughtUp ??= session.node.latest.reach();
    await caughtUp;
    const topic = session.image.topicByName(name);
    if (topic !== undefined) return topic;
    throw new DomainError('TOPIC_NOT_FOUND', `topic ${name} does not exist`);
  };
}

function settingsOf({ image }: KafkaSession, topic: TopicImage): Setting[] {
  return describeSettings(topic, image.cluster, image.replicationFactor(topic.topicId));
}

export const describeConfigs: Handler<DescribeConfigsRequest, DescribeConfigsResponse> = async (
  request,
  { session, budget },
) => {
  const rights = session.rights(MetadataService.method.getTopicMetadata);
  const findTopic = topicFinder(session);
  // Most topics have the same settings as another, and then share their description.
  const described = new Map<string, Setting[]>();
  const once = (key: string, describe: () => Setting[]): Setting[] => {
    const settings = described.get(key) ?? budget.charge(describe().map((setting) => present(setting, request)));
    described.set(key, settings);
    return settings;
  };
  const describe = async ({ resourceType, resourceName: name }: DescribedResource): Promise<Setting[]> => {
    if (resourceType === resourceTypes.broker) return once(`broker ${name}`, () => describeBroker(session, name));
    if (resourceType !== resourceTypes.topic)
      throw new KafkaError('INVALID_REQUEST', 'only topics and the broker have settings');
    rights.require('DESCRIBE_CONFIGS', 'topic', name);
    if (!isTopicName(name)) throw new KafkaError('INVALID_TOPIC_EXCEPTION', 'invalid topic name');
    const topic = await findTopic(name);
    const key = JSON.stringify([session.image.replicationFactor(topic.topicId), ...topic.config]);
    budget.spend(key.length);
    return once(key, () => settingsOf(session, topic));
  };
  const results = [];
  for (const resource of request.resources) {
    const { resourceType, resourceName, configurationKeys } = resource;
    const errors: ErrorTable =
      resourceType === resourceTypes.broker ? { UNAUTHORIZED: 'CLUSTER_AUTHORIZATION_FAILED' } : configErrors;
    const { all = [], ...outcome } = await attempt(errors, async () => ({ all: await describe(resource) }));
    const wanted = new Set(configurationKeys);
    const configs = wanted.size === 0 ? all : all.filter(({ name }) => wanted.has(name));
    for (const setting of configs) budget.spend(encodedBytesOf(setting));
    results.push({ ...budget.charge({ resourceType, resourceName, ...outcome }), configs });
    await session.pace();
  }
  return { results };
};

function present({ documentation = null, ...setting }: Setting, request: DescribeConfigsRequest): Setting {
  const { name, value, configSource: source } = setting;
  return {
    ...setting,
    synonyms: request.includeSynonyms ? [{ name, value, source }] : [],
    documentation: request.includeDocumentation ? documentation : null,
  };
}

function encodedBytesOf({ name, value, synonyms = [], documentation }: Setting): number {
  const fixedBytes = 16;
  return (fixedBytes + name.length + value.length) * (1 + synonyms.length) + (documentation?.length ?? 0);
}

/**
 * An empty name asks for the cluster-wide defaults that have been set. `min.insync.replicas` never exceeds the number of listed
 * brokers, because health checks such as Micronaut's compare the two. Topics report the value that applies to them.
 */
function describeBroker(session: KafkaSession, name: string): Setting[] {
  session.admit(AdminService.method.describeClusterConfig);
  const brokers = session.brokers();
  if (name !== '' && !(/^\d+$/.test(name) && brokers.has(Number(name))))
    throw new KafkaError('INVALID_REQUEST', brokers.description);
  const defaults = describeSettings({ config: new Map() }, session.image.cluster, brokers.all.length)
    .filter((setting) => setting.name in brokerNames && (name !== '' || setting.configSource === sources.cluster))
    .map((setting) => ({ ...setting, name: brokerNames[setting.name] as string, readOnly: true }));
  return name === '' ? defaults : [...describeGateway(session), ...defaults];
}

/** The only listener shown is the one that the client is connected to. */
function describeGateway({ address: { host, port }, node, socket }: KafkaSession): Setting[] {
  const sasl = node.config.security.mode === 'open' ? '' : 'SASL_';
  const transport = socket.connection.encrypted ? 'SSL' : 'PLAINTEXT';
  const value = `${sasl}${transport}://${authorityOf({ host, port })}`;
  return [
    { name: 'advertised.listeners', value, configType: valueTypes.list },
    {
      name: 'auto.create.topics.enable',
      value: String(createsAutomatically(node.config)),
      configType: valueTypes.boolean,
    },
    { name: 'num.partitions', value: String(node.config.kafka['num-partitions']), configType: valueTypes.int },
  ].map((setting) => ({ ...setting, readOnly: true, configSource: sources.static }));
}

type AlteredResource = AlterConfigsRequest['resources'][number];

interface Change {
  readonly set: AlteredResource['configs'];
  readonly remove: readonly string[];
}

async function alter<Resource extends AlteredResource>(
  { session, budget }: KafkaCall,
  { resources, validateOnly }: { readonly resources: readonly Resource[]; readonly validateOnly: boolean },
  changeOf: (resource: Resource, topic: TopicImage) => Change,
): Promise<Init<AlterConfigsResponse>> {
  const { alterTopicConfig } = AdminService.method;
  const findTopic = topicFinder(session);
  const responses = [];
  // Kafka refuses a repeated topic or setting. Earlier releases applied them in order, so that must keep working.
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
      const topic = await findTopic(name);
      const change = changeOf(resource, topic);
      const set = toOwnSettings(change.set, fewestReplicas(session, topic));
      const remove = change.remove.filter((each) => topic.config.has(each) && !set.has(each));
      if (set.size + remove.length === 0) return {};
      return session.call(alterTopicConfig, { name, set: Object.fromEntries(set), remove, validateOnly });
    });
    responses.push(budget.charge({ resourceType, resourceName: name, errorCode, errorMessage }));
    await session.pace();
  }
  return { responses };
}

function fewestReplicas({ image }: KafkaSession, { topicId }: TopicImage): number {
  return image
    .partitions(topicId)
    .reduce((fewest, each) => Math.min(fewest, replicationFactorOf(each)), Number.POSITIVE_INFINITY);
}

/** Replaces all of a topic's settings, except the retention rule that an upgrade added without the caller's knowledge. */
export const alterConfigs: Handler<AlterConfigsRequest, AlterConfigsResponse> = (request, call) =>
  alter(call, request, ({ configs }, topic) => ({
    set: configs.filter(({ value }) => value !== null),
    remove: [...topic.config].filter((setting) => !keepsSegments(setting)).map(([name]) => name),
  }));

export const incrementalAlterConfigs: Handler<IncrementalAlterConfigsRequest, AlterConfigsResponse> = (request, call) =>
  alter(call, request, ({ configs }, topic) => {
    const set = [];
    const remove = [];
    for (const { name, configOperation: operation, value } of configs) {
      if (operation === operations.delete) remove.push(name);
      else if (value === null) throw new KafkaError('INVALID_REQUEST', `${name} has no value`);
      else if (operation === operations.set) set.push({ name, value });
      else set.push({ name, value: editList(settingsOf(call.session, topic), name, operation, value) });
    }
    return { set, remove };
  });

function editList(settings: readonly Setting[], name: string, operation: number, value: string): string {
  const setting = settings.find((each) => each.name === name);
  if (
    setting?.configType !== valueTypes.list ||
    (operation !== operations.append && operation !== operations.subtract)
  ) {
    throw new KafkaError('INVALID_CONFIG', `operation ${operation} is not allowed for ${name}`);
  }
  const items = new Set(listItems(setting.value));
  for (const item of listItems(value)) {
    if (operation === operations.append) items.add(item);
    else items.delete(item);
  }
  return [...items].join(',');
}
