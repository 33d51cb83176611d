/** Creates, grows and deletes topics. The topics of a request are served one after another, and fail separately. */
import { AdminService } from '@fleetmq/gen/controller/admin';
import { attempt, type ErrorTable, KafkaError, noUuid } from '@fleetmq/kafka';
import type {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
  CreateTopicsRequest,
  CreateTopicsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
} from '@fleetmq/kafka/messages';
import { isTopicName } from '@fleetmq/shared';
import { noteRefusal } from './auto-create.ts';
import { topicNames, unknownTopicId } from './partitions.ts';
import type { Handler, KafkaSession } from './session.ts';
import { describeSettings, toOwnSettings } from './topic-settings.ts';

type NewTopic = CreateTopicsRequest['topics'][number];

const { method } = AdminService;

const topicErrors: ErrorTable = {
  UNAUTHORIZED: 'TOPIC_AUTHORIZATION_FAILED',
  TOPIC_ALREADY_EXISTS: 'TOPIC_ALREADY_EXISTS',
  INVALID_REPLICATION_FACTOR: 'INVALID_REPLICATION_FACTOR',
  LIMIT_EXCEEDED: 'POLICY_VIOLATION',
  DISK_FULL: 'KAFKA_STORAGE_ERROR',
};
/** After the checks here, the controllers find a request invalid only if it exceeds their limit on partitions. */
const creationErrors: ErrorTable = { ...topicErrors, INVALID_REQUEST: 'POLICY_VIOLATION' };

/** Yields the first entry for each topic, with a check that throws if the request has another. */
function* distinct<Entry>(entries: readonly Entry[], keyOf: (entry: Entry) => string): Generator<[Entry, () => void]> {
  for (const [key, group] of Map.groupBy(entries, keyOf)) {
    const assertListedOnce = (): void => {
      if (group.length > 1) throw new KafkaError('INVALID_REQUEST', `topic ${key} is listed twice`);
    };
    yield [group[0] as Entry, assertListedOnce];
  }
}

export const createTopics: Handler<CreateTopicsRequest, CreateTopicsResponse> = async (
  { topics, validateOnly },
  { session, budget },
) => {
  const results = [];
  for (const [topic, assertListedOnce] of distinct(topics, ({ name }) => name)) {
    const { name } = topic;
    const result = await attempt(creationErrors, async () => {
      session.admit(method.createTopic, { name });
      try {
        assertListedOnce();
        return await createTopic(session, topic, validateOnly);
      } catch (error) {
        if (!validateOnly) await noteRefusal(session, topic, error as Error);
        throw error;
      }
    });
    results.push(budget.charge({ name, configs: null, ...result }));
    await session.pace();
  }
  return { topics: results };
};

async function createTopic(session: KafkaSession, topic: NewTopic, validateOnly: boolean) {
  const { name, assignments } = topic;
  if (!isTopicName(name)) {
    throw new KafkaError('INVALID_TOPIC_EXCEPTION', 'a topic name has 1 to 249 characters from A-Z a-z 0-9 . _ and -');
  }
  assertKnownBrokers(session, assignments);
  const indexes = new Set(assignments.map(({ partitionIndex }) => partitionIndex));
  if (
    assignments.some(
      ({ brokerIds }, index) => !indexes.has(index) || brokerIds.length !== assignments[0]?.brokerIds.length,
    )
  ) {
    throw new KafkaError(
      'INVALID_REPLICA_ASSIGNMENT',
      'an assignment must list each partition from 0 once, with the same number of replicas',
    );
  }
  const partitionCount = assignments.length || topic.numPartitions;
  const replicas = assignments[0]?.brokerIds.length ?? topic.replicationFactor;
  if (partitionCount < -1 || partitionCount === 0)
    throw new KafkaError('INVALID_PARTITIONS', 'the number of partitions must be positive, or -1');
  if (replicas < -1 || replicas === 0)
    throw new KafkaError('INVALID_REPLICATION_FACTOR', 'the replication factor must be positive, or -1');
  const shape = {
    name,
    partitionCount: partitionCount === -1 ? session.node.config.kafka['num-partitions'] : partitionCount,
    replicationFactor: Math.max(0, replicas),
  };
  let replicaCount = shape.replicationFactor;
  if (replicas === -1 && topic.configs.some((each) => each.name === 'min.insync.replicas')) {
    // The setting is capped at the replication factor, which the controllers choose.
    const preview = await session.call(method.createTopic, { name, validateOnly: true });
    replicaCount = preview.topic?.partitions[0]?.replicas.length ?? 0;
  }
  const { cluster } = session.image;
  const settings = toOwnSettings(topic.configs, replicaCount);
  const created = await session.call(method.createTopic, {
    ...shape,
    config: Object.fromEntries(settings),
    validateOnly,
  });
  const { topicId, partitions = [], config = {} } = created.topic ?? {};
  const replicationFactor = partitions[0]?.replicas.length ?? 0;
  const configs = describeSettings({ config: new Map(Object.entries(config)) }, cluster, replicationFactor).map(
    ({ name, value, configSource }) => ({ name, value, configSource }),
  );
  return { topicId: topicId || undefined, numPartitions: partitions.length, replicationFactor, configs };
}

function assertKnownBrokers(
  session: KafkaSession,
  assignments: readonly { readonly brokerIds: readonly number[] }[] | null,
): void {
  const brokers = session.brokers();
  if (assignments?.every(({ brokerIds }) => brokerIds.every((id) => brokers.has(id))) ?? true) return;
  const text = `${brokers.description}: leave out the assignment, and place replicas with "fleetmq partition move"`;
  throw new KafkaError('INVALID_REPLICA_ASSIGNMENT', text);
}

export const createPartitions: Handler<CreatePartitionsRequest, CreatePartitionsResponse> = async (
  { topics, validateOnly },
  { session, budget },
) => {
  const results = [];
  for (const [{ name, count, assignments }, assertListedOnce] of distinct(topics, (each) => each.name)) {
    const result = await attempt({ ...topicErrors, INVALID_REQUEST: 'INVALID_PARTITIONS' }, async () => {
      session.admit(method.addPartitions, { name });
      assertListedOnce();
      assertKnownBrokers(session, assignments);
      await session.node.upstreams.lookFor([{ topic: name, partition: 0 }]);
      const current = session.image.topicByName(name)?.partitionCount ?? 0;
      if (count <= current)
        throw new KafkaError('INVALID_PARTITIONS', `topic ${name} already has ${current} partitions`);
      await session.call(method.addPartitions, { name, totalCount: count, validateOnly });
      return {};
    });
    results.push(budget.charge({ name, ...result }));
    await session.pace();
  }
  return { results };
};

export const deleteTopics: Handler<DeleteTopicsRequest, DeleteTopicsResponse> = async (
  request,
  { session, budget },
) => {
  const topics = [...request.topics, ...request.topicNames.map((name) => ({ name, topicId: noUuid }))];
  const names = await topicNames(session, topics);
  const responses = [];
  const rights = session.rights(method.deleteTopic);
  const entries = topics.map((topic, index) => ({ topic, name: names[index] }));
  for (const [{ topic, name }, assertListedOnce] of distinct(entries, ({ topic }) => topic.name ?? topic.topicId)) {
    const result = await attempt(topicErrors, async () => {
      assertListedOnce();
      if (topic.name === null && topic.topicId === noUuid)
        throw new KafkaError('INVALID_REQUEST', 'a topic needs a name or an ID');
      if (name === undefined) throw unknownTopicId(topic.topicId);
      // The usual denial would reveal the name of a topic that the client gave by its ID.
      if (topic.topicId !== noUuid && rights.denial('DELETE', 'topic', name) !== undefined) {
        throw new KafkaError(
          'TOPIC_AUTHORIZATION_FAILED',
          `not allowed to delete the topic with the ID ${topic.topicId}`,
        );
      }
      const { topicId } = session.image.topicByName(name) ?? topic;
      await session.call(method.deleteTopic, { name, topicId: topic.topicId === noUuid ? '' : topic.topicId });
      return { name, topicId };
    });
    responses.push(budget.charge({ ...topic, ...result }));
    await session.pace();
  }
  return { responses };
};
