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
import { normalizeTopicConfig } from '@fleetmq/metadata';
import { isTopicName } from '@fleetmq/shared';
import { describeSettings, toOwnSettings } from './configs.ts';
import { topicNames, unknownTopicId } from './partitions.ts';
import { type Handler, type KafkaSession, nodeId } from './session.ts';

const { method } = AdminService;

const topicErrors: ErrorTable = {
  UNAUTHORIZED: 'TOPIC_AUTHORIZATION_FAILED',
  TOPIC_ALREADY_EXISTS: 'TOPIC_ALREADY_EXISTS',
  INVALID_REPLICATION_FACTOR: 'INVALID_REPLICATION_FACTOR',
  LIMIT_EXCEEDED: 'POLICY_VIOLATION',
  DISK_FULL: 'KAFKA_STORAGE_ERROR',
};

export const createTopics: Handler<CreateTopicsRequest, CreateTopicsResponse> = async (
  { topics, validateOnly },
  { session },
) => {
  const results = [];
  for (const [name, [topic, ...repeated]] of Map.groupBy(topics, (each) => each.name)) {
    const result = await attempt(topicErrors, () => {
      if (topic === undefined || repeated.length > 0)
        throw new KafkaError('INVALID_REQUEST', `topic ${name} is listed twice`);
      return createTopic(session, topic, validateOnly);
    });
    results.push({ name, configs: null, ...result });
  }
  return { topics: results };
};

async function createTopic(session: KafkaSession, topic: CreateTopicsRequest['topics'][number], validateOnly: boolean) {
  const { name, assignments } = topic;
  if (!isTopicName(name)) {
    throw new KafkaError('INVALID_TOPIC_EXCEPTION', 'a topic name has 1 to 249 characters from A-Z a-z 0-9 . _ and -');
  }
  assertOwnBroker(assignments);
  const partitionCount = assignments.length || topic.numPartitions;
  const replicas = assignments[0]?.brokerIds.length ?? topic.replicationFactor;
  if (partitionCount < -1 || partitionCount === 0)
    throw new KafkaError('INVALID_PARTITIONS', 'the number of partitions must be positive, or -1');
  if (replicas < -1 || replicas === 0)
    throw new KafkaError('INVALID_REPLICATION_FACTOR', 'the replication factor must be positive, or -1');
  const config = toOwnSettings(topic.configs);
  const created = await session.call(method.createTopic, {
    name,
    partitionCount: Math.max(0, partitionCount),
    replicationFactor: Math.max(0, replicas),
    config: Object.fromEntries(config),
    validateOnly,
  });
  const { topicId, partitions = [] } = created.topic ?? {};
  const replicationFactor = partitions[0]?.replicas.length ?? 0;
  const configs = describeSettings({ config: normalizeTopicConfig(config) }, session.image.cluster, replicationFactor);
  return { topicId: topicId || undefined, numPartitions: partitions.length, replicationFactor, configs };
}

function assertOwnBroker(assignments: readonly { readonly brokerIds: readonly number[] }[] | null): void {
  if (assignments?.every(({ brokerIds }) => brokerIds.every((id) => id === nodeId)) ?? true) return;
  const text = `Kafka clients see only broker ${nodeId}: leave out the assignment, and place replicas with "fleetmq partition move"`;
  throw new KafkaError('INVALID_REPLICA_ASSIGNMENT', text);
}

export const createPartitions: Handler<CreatePartitionsRequest, CreatePartitionsResponse> = async (
  { topics, validateOnly },
  { session },
) => {
  const results = [];
  for (const { name, count, assignments } of topics) {
    const result = await attempt({ ...topicErrors, INVALID_REQUEST: 'INVALID_PARTITIONS' }, async () => {
      assertOwnBroker(assignments);
      session.admit(method.addPartitions, { name });
      await session.node.upstreams.lookFor([{ topic: name, partition: 0 }]);
      const current = session.image.topicByName(name)?.partitionCount ?? 0;
      if (count <= current)
        throw new KafkaError('INVALID_PARTITIONS', `topic ${name} already has ${current} partitions`);
      await session.call(method.addPartitions, { name, totalCount: count, validateOnly });
      return {};
    });
    results.push({ name, ...result });
  }
  return { results };
};

export const deleteTopics: Handler<DeleteTopicsRequest, DeleteTopicsResponse> = async (request, { session }) => {
  const topics = [...request.topics, ...request.topicNames.map((name) => ({ name, topicId: noUuid }))];
  const names = await topicNames(session, topics);
  const responses = [];
  for (const [index, topic] of topics.entries()) {
    const name = names[index];
    const result = await attempt(topicErrors, async () => {
      if (name === undefined) throw unknownTopicId(topic.topicId);
      await session.call(method.deleteTopic, { name, topicId: topic.topicId === noUuid ? '' : topic.topicId });
      return { name };
    });
    responses.push({ ...topic, ...result });
  }
  return { responses };
};
