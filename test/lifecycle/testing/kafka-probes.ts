/** Calls every API of Kafka's protocol. Requests are filled by the names of their fields, like those of the RPCs. */
import { apis } from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { connectWire, errorOf } from '../../kafka/testing/wire-client.ts';
import type { HeldCluster } from './held-cluster.ts';
import { absent, fixtures, type Outcome, objectsIn, type Probe } from './probe.ts';
import type { ClusterFacts } from './rpc-requests.ts';

const { topic, group } = fixtures;

/** Clients also retry UNKNOWN_TOPIC_OR_PARTITION, but it would be a wrong statement about the cluster. */
const retriableCodes = new Set([
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'REQUEST_TIMED_OUT',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR',
  'NOT_ENOUGH_REPLICAS',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'KAFKA_STORAGE_ERROR',
]);

/** Every list of structures gets one entry, unless it is given here. */
const commonFields = {
  clientSoftwareName: 'walk',
  clientSoftwareVersion: '1',
  name: topic,
  topic,
  partitionIndexes: [0],
  groupId: absent,
  memberId: absent,
  transactionalId: absent,
  timeoutMs: 1_000,
  validateOnly: true,
  assignments: [],
  configs: [],
  forgottenTopicsData: [],
  resourceType: 2,
  resourceName: topic,
  resourceTypeFilter: 2,
  resourceNameFilter: absent,
  patternTypeFilter: 3,
  operation: 3,
  permissionType: 3,
  principalFilter: null,
  hostFilter: null,
};

/** The fields that differ, at any depth. */
const variants = {
  SaslHandshake: { mechanism: 'PLAIN' },
  Produce: { transactionalId: null, acks: -1, records: kafkaBatch([{ value: '{}' }]) },
  Fetch: { partitionMaxBytes: 1_000 },
  ListOffsets: { timestamp: -1n },
  FindCoordinator: { coordinatorKeys: [group] },
  JoinGroup: { sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 1_000, protocolType: 'other' },
  OffsetCommit: { groupId: group, memberId: '' },
  OffsetFetch: { groupId: group, memberId: null },
  DescribeGroups: { groups: [group] },
  DeleteGroups: { groupsNames: [absent] },
  ConsumerGroupHeartbeat: { memberEpoch: 1 },
  ConsumerGroupDescribe: { groupIds: [absent] },
  InitProducerId: { transactionalId: 'kafka', transactionTimeoutMs: 60_000 },
  AddPartitionsToTxn: { v3AndBelowTransactionalId: absent, partitions: [0] },
  DescribeTransactions: { transactionalIds: [absent] },
  CreateTopics: { name: 'new', numPartitions: 1, replicationFactor: 1 },
  DeleteTopics: { name: absent, topicId: undefined },
  CreatePartitions: { count: 2, assignments: null },
  AlterConfigs: { configs: [{ name: 'erasable', value: 'true' }] },
  DescribeLogDirs: { partitions: [0] },
  CreateAcls: { resourcePatternType: 3, principal: 'User:other', host: '*' },
};

/** See `Probe.expectedCodes`. The connections have already logged in, with a certificate if at all. */
const expectedErrors = {
  GROUP_ID_NOT_FOUND: ['OffsetDelete', 'DeleteGroups', 'ConsumerGroupDescribe'],
  ILLEGAL_SASL_STATE: ['SaslHandshake', 'SaslAuthenticate'],
  INVALID_PRODUCER_ID_MAPPING: ['AddPartitionsToTxn', 'AddOffsetsToTxn', 'TxnOffsetCommit', 'EndTxn'],
  TRANSACTIONAL_ID_NOT_FOUND: ['DescribeTransactions'],
  UNKNOWN_MEMBER_ID: ['JoinGroup', 'SyncGroup', 'Heartbeat', 'LeaveGroup', 'ConsumerGroupHeartbeat'],
  UNKNOWN_TOPIC_OR_PARTITION: ['DeleteTopics'],
};

export async function kafkaProbes({ urls, security }: HeldCluster, { topicId }: ClusterFacts): Promise<Probe[]> {
  const tls = security && { ca: security.ca, ...(await security.issue({ client: 'kafka' })) };
  return Object.values(apis).map((api) => {
    const expectedCodes = Object.keys(expectedErrors).filter((code) => expectedErrors[code].includes(api.name));
    const request = fill(api.request.fields, { ...commonFields, topicId, ...variants[api.name] });
    const open = async (signal: AbortSignal) => {
      const wire = await connectWire(urls.gateway, tls);
      // The listener recognizes the protocol by the first request.
      await outcomeOf(wire, apis.ApiVersions, commonFields);
      return async () => {
        using _closing = wire;
        signal.addEventListener('abort', () => wire.socket.destroy());
        return await outcomeOf(wire, api, request);
      };
    };
    return { name: `Kafka.${api.name}`, listener: 'gateway', expectedCodes, open };
  });
}

function fill(fields, values: object): object {
  const message = {};
  for (const { name, type, isArray } of fields) {
    if (name in values) message[name] = values[name];
    else if (isArray && typeof type !== 'string') message[name] = [fill(type, values)];
  }
  return message;
}

async function outcomeOf(wire, api, request: object): Promise<Outcome> {
  try {
    const response = await wire.call(api, request);
    const errors = [...objectsIn(response)].flatMap(({ errorCode, partitionErrorCode = 0, errorMessage: message }) => {
      const code = errorOf({ errorCode: errorCode ?? partitionErrorCode });
      return code === 'NONE' ? [] : { code, message, retriable: retriableCodes.has(code) };
    });
    return {
      errors,
      response: JSON.stringify(response, (_, value) => (typeof value === 'bigint' ? `${value}` : value)),
    };
  } catch (error) {
    if (!wire.socket.closed) throw error;
    return { errors: [{ code: 'NETWORK_EXCEPTION', retriable: true }] };
  }
}
