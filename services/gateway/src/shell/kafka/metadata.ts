/** The requests with which Kafka clients discover the cluster, whose brokers they take the gateways for. */

import { MetadataService } from '@fleetmq/gen/client/metadata';
import {
  attempt,
  errorCodes,
  failureOf,
  type Init,
  KafkaError,
  noUuid,
  partitionErrors,
  success,
} from '@fleetmq/kafka';
import {
  type ApiVersionsRequest,
  type ApiVersionsResponse,
  apis,
  type DescribeClusterRequest,
  type DescribeClusterResponse,
  type FindCoordinatorRequest,
  type FindCoordinatorResponse,
  type MetadataRequest,
  type MetadataResponse,
  Produce,
} from '@fleetmq/kafka/messages';
import {
  groupsTopic,
  type PartitionImage,
  replicationFactorOf,
  type TopicImage,
  transactionsTopic,
} from '@fleetmq/metadata';
import type { Rights } from '@fleetmq/security';
import { isTopicName } from '@fleetmq/shared';
import type { KafkaBrokers } from '../../domain/kafka-brokers.ts';
import { locationOf } from '../routing/coordinator-calls.ts';
import { authorizedOperations } from './acls.ts';
import { autoCreate } from './auto-create.ts';
import { mapEntries } from './entries.ts';
import { topicNames, unknownTopicId } from './partitions.ts';
import type { Handler, KafkaSession } from './session.ts';

type TopicResult = Init<MetadataResponse['topics'][number]>;

/** librdkafka compresses only if Produce version 0 is advertised, although it never uses it. */
const apiKeys = Object.values(apis).map((api) => {
  return { apiKey: api.key, minVersion: api === Produce ? 0 : api.minVersion, maxVersion: api.maxVersion };
});
/** Clients that know KIP-890 then give each transaction its own epoch. */
const transactionVersion = { name: 'transaction.version', level: 2 };
const coordinatorKeyTypes = { group: 0, transaction: 1 };
const endpointTypes = { broker: 1, controller: 2 };

/** A request of a later version has no body, and the client retries with one of the listed versions. */
export const apiVersions: Handler<ApiVersionsRequest | undefined, ApiVersionsResponse> = (request) => {
  const { name, level } = transactionVersion;
  return {
    errorCode: request === undefined ? errorCodes.UNSUPPORTED_VERSION : errorCodes.NONE,
    apiKeys,
    supportedFeatures: [{ name, minVersion: level, maxVersion: level }],
    finalizedFeaturesEpoch: 0n,
    finalizedFeatures: [{ name, minVersionLevel: level, maxVersionLevel: level }],
  };
};

export const metadata: Handler<MetadataRequest, MetadataResponse> = async (request, { session, version, budget }) => {
  const { image } = session;
  const brokers = session.brokers();
  const rights = session.rights(MetadataService.method.getTopicMetadata);
  const describe = (topic: TopicImage): TopicResult =>
    budget.charge({
      name: topic.name,
      topicId: topic.topicId,
      isInternal: topic.internal,
      partitions: image.partitions(topic.topicId).map((each) => describePartition(topic.name, each, brokers)),
      topicAuthorizedOperations: request.includeTopicAuthorizedOperations
        ? authorizedOperations(rights, 'topic', topic.name)
        : undefined,
    });
  const wantsAll = request.topics === null || (version === 0 && request.topics.length === 0);
  const topics = wantsAll
    ? image
        .topics()
        .filter(({ name }) => rights.allows('DESCRIBE', 'topic', name))
        .map(describe)
    : await describeNamed(session, request, rights, describe);
  return {
    brokers: [...brokers.all],
    clusterId: image.cluster.clusterId,
    controllerId: brokers.controllerId,
    topics,
    clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
      ? authorizedOperations(rights, 'cluster', '*')
      : undefined,
  };
};

async function describeNamed(
  session: KafkaSession,
  { topics, allowAutoTopicCreation }: MetadataRequest,
  rights: Rights,
  describe: (topic: TopicImage) => TopicResult,
): Promise<TopicResult[]> {
  const { image, node } = session;
  // A repeated topic is described once, or a small request could have a huge response.
  const wanted = [
    ...new Map(topics?.map((topic) => [topic.topicId === noUuid ? topic.name : `#${topic.topicId}`, topic])).values(),
  ];
  const names = await topicNames(session, wanted);
  const isMissing = (name: string | undefined): name is string =>
    name !== undefined &&
    isTopicName(name) &&
    image.topicByName(name) === undefined &&
    rights.allows('DESCRIBE', 'topic', name);
  // Without the controllers, waiting for a creation would only hold up the client's other topics.
  const canCreate = names.some(isMissing) && (await node.latest.reachUnlessDown());
  const failures = await autoCreate(session, allowAutoTopicCreation && canCreate ? names.filter(isMissing) : []);
  return wanted.map(({ name: given, topicId }, index): TopicResult => {
    const name = names[index];
    try {
      if (name === undefined) throw unknownTopicId(topicId);
      rights.require('DESCRIBE', 'topic', name);
      if (!isTopicName(name)) throw new KafkaError('INVALID_TOPIC_EXCEPTION', 'invalid topic name');
      const topic = image.topicByName(name);
      if (topic !== undefined) return describe(topic);
      return { name, errorCode: failures.get(name) ?? errorCodes.UNKNOWN_TOPIC_OR_PARTITION };
    } catch (error) {
      return { name: given, topicId, ...failureOf(error, partitionErrors) };
    }
  });
}

/**
 * A broker is listed for each replica, repeatedly if need be, so that tools show the true replication factor and find under-replicated
 * partitions. Without a leader epoch, clients do not try to detect truncation, which they could never observe.
 */
function describePartition(
  topic: string,
  partition: PartitionImage,
  brokers: KafkaBrokers,
): Init<MetadataResponse['topics'][number]['partitions'][number]> {
  const hasLeader = partition.leaderId !== 0;
  const replicas = brokers.replicasOf(topic, partition.partition, replicationFactorOf(partition));
  return {
    errorCode: hasLeader ? errorCodes.NONE : errorCodes.LEADER_NOT_AVAILABLE,
    partitionIndex: partition.partition,
    leaderId: hasLeader ? replicas[0] : -1,
    replicaNodes: replicas,
    isrNodes: replicas.slice(0, partition.inSyncReplicas.length),
  };
}

export const findCoordinator: Handler<FindCoordinatorRequest, FindCoordinatorResponse> = async (request, call) => {
  const { session } = call;
  const rights = session.rights(MetadataService.method.getBrokerList);
  const brokers = session.brokers();
  const nowhere = { nodeId: -1, host: '', port: -1 };
  const find = (key: string): Init<FindCoordinatorResponse['coordinators'][number]> => {
    const isGroup = request.keyType === coordinatorKeyTypes.group;
    if (!isGroup && request.keyType !== coordinatorKeyTypes.transaction) {
      return { key, ...nowhere, errorCode: errorCodes.INVALID_REQUEST, errorMessage: 'share groups are not supported' };
    }
    const denial = rights.denial('DESCRIBE', isGroup ? 'group' : 'transactional_id', key);
    if (denial === undefined) {
      const location = locationOf(session.node.upstreams, {
        topic: isGroup ? groupsTopic : transactionsTopic,
        id: key,
      });
      if (location?.kind !== 'none') return { key, ...brokers.brokerOf(key), ...success };
      const errorMessage = 'the coordinator partition has no leader';
      return { key, ...nowhere, errorCode: errorCodes.COORDINATOR_NOT_AVAILABLE, errorMessage };
    }
    const code = isGroup ? 'GROUP_AUTHORIZATION_FAILED' : 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED';
    return { key, ...nowhere, ...failureOf(denial, { UNAUTHORIZED: code }) };
  };
  // Versions before 4 have one key, and the others a list.
  if (request.coordinatorKeys.length === 0) return find(request.key);
  return { coordinators: await mapEntries(call, request.coordinatorKeys, async (key) => find(key)) };
};

export const describeCluster: Handler<DescribeClusterRequest, DescribeClusterResponse> = (request, { session }) =>
  attempt({}, () => {
    if (request.endpointType !== endpointTypes.broker) {
      throw new KafkaError(
        request.endpointType === endpointTypes.controller ? 'MISMATCHED_ENDPOINT_TYPE' : 'UNSUPPORTED_ENDPOINT_TYPE',
        "controllers do not serve Kafka's protocol: connect to a gateway as a broker",
      );
    }
    const rights = session.rights(MetadataService.method.getClusterMetadata);
    const { all, controllerId } = session.brokers();
    return {
      clusterId: session.image.cluster.clusterId,
      controllerId,
      brokers: all.map(({ nodeId, ...address }) => ({ brokerId: nodeId, ...address })),
      clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
        ? authorizedOperations(rights, 'cluster', '*')
        : undefined,
    };
  });
