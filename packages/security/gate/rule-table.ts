/**
 * The rule of every RPC. Operations follow Kafka's table of operations and resources wherever Kafka has an equivalent
 * call. docs/reference/rpcs.md is generated from this table, and test/contract/permissions.test.ts pins each rule.
 */

import type { DescMethod } from '@bufbuild/protobuf';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import { HealthService } from '@fleetmq/gen/broker/health';
import { IdleMemberService } from '@fleetmq/gen/broker/idle_members';
import { KafkaGroupService, KafkaTransactionService } from '@fleetmq/gen/broker/kafka';
import { KeyIndexService } from '@fleetmq/gen/broker/keys';
import { PartitionManagementService } from '@fleetmq/gen/broker/partition';
import { ProducerStateService } from '@fleetmq/gen/broker/producer_state';
import { QueuePeerService } from '@fleetmq/gen/broker/queue';
import { BrokerReplicationService } from '@fleetmq/gen/broker/replication';
import { SuspicionService } from '@fleetmq/gen/broker/suspicion';
import { TransactionService } from '@fleetmq/gen/broker/transaction';
import { AuthService } from '@fleetmq/gen/client/auth';
import { BackupService } from '@fleetmq/gen/client/backup';
import { CallService } from '@fleetmq/gen/client/calls';
import { ConditionService } from '@fleetmq/gen/client/conditions';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ErasureService } from '@fleetmq/gen/client/erasure';
import { FeedService } from '@fleetmq/gen/client/feeds';
import { ImportService } from '@fleetmq/gen/client/import';
import { KeyService } from '@fleetmq/gen/client/keys';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { MonitoringService } from '@fleetmq/gen/client/monitoring';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { QueueService } from '@fleetmq/gen/client/queue';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { GatewayDirectoryService } from '@fleetmq/gen/controller/gateways';
import { NodeConditionService } from '@fleetmq/gen/controller/node_conditions';
import { ControllerRaftService, type RaftEnvelope } from '@fleetmq/gen/controller/raft';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { Health } from '@fleetmq/gen/grpc/health/v1/health';
import { ServerReflection } from '@fleetmq/gen/grpc/reflection/v1/reflection';
import { ServerReflection as AlphaReflection } from '@fleetmq/gen/grpc/reflection/v1alpha/reflection';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import type { AclOperation } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { type Need, type Permission, type Rule, rulesOf } from './rule.ts';

const allNodes = ['controller', 'broker', 'gateway'] as const;
const describeTopics: readonly Permission[] = [['DESCRIBE', 'topic']];
const readTopics: readonly Permission[] = [['READ', 'topic']];

const anyone: Rule = { clients: 'anyone' };
const authenticated: Rule = { clients: 'authenticated' };
const needs = <Request>(...all: Need<Request>[]): Rule<Request> => ({ ...authenticated, needs: all });

const erasesInPartition = {
  ...needs<{ topicPartition?: { topic: string } | undefined }>([
    'DELETE',
    'topic',
    (r) => r.topicPartition?.topic ?? '',
  ]),
  endUsers: 'refuse',
} as const;

/** An empty name means that the request does not use such a resource. */
const ifSet = (name: string): string[] => (name === '' ? [] : [name]);
const onGroup = (operation: AclOperation) => needs<{ groupId: string }>([operation, 'group', (r) => r.groupId]);
const onQueue = (operation: AclOperation) => needs<{ queue: string }>([operation, 'topic', (r) => r.queue]);
const onTransaction = (operation: AclOperation) =>
  needs<{ transactionalId: string }>([operation, 'transactional_id', (r) => r.transactionalId]);

const produce: Rule = {
  ...authenticated,
  each: [
    ['WRITE', 'topic'],
    ['WRITE', 'transactional_id'],
  ],
  traffic: 'produce',
};
/** A gateway may also read on its own behalf, because it checks its callers' access to topics itself. */
const fetch: Rule = { ...authenticated, each: readTopics, nodes: ['gateway'], traffic: 'consume' };
/** Gateways keep the checkpoints of bulk loads in groups, so that a load needs only WRITE on its topic. */
const forCheckpoints = { nodes: ['gateway'] } as const;
const byKeyGrant = { endUsers: 'describe' } as const;
const readKeys: Rule = { ...authenticated, each: readTopics, endUsers: 'filter', traffic: 'consume' };
const metadata: Rule = { ...authenticated, nodes: allNodes };
const commitOffsets: Rule<{ groupId: string; transactionalId: string }> = {
  ...authenticated,
  needs: [
    ['READ', 'group', (r) => r.groupId],
    ['WRITE', 'transactional_id', (r) => ifSet(r.transactionalId)],
  ],
  each: readTopics,
};
const deleteOffsets = needs<{ groupId: string; topic: string; partitions?: number[] }>(
  ['DELETE', 'group', (r) => r.groupId],
  ['READ', 'topic', (r) => r.topic, (r) => r.partitions],
);

const ownTokens: Rule = needs(['CREATE', 'token', (_, user) => user]);
const administrator: Rule = needs(['ALTER', 'cluster']);

const clientRules = [
  ...rulesOf(AuthService, {
    authenticate: anyone,
    listLoginMethods: anyone,
    logout: authenticated,
    whoAmI: authenticated,
    createToken: ownTokens,
    revokeTokens: ownTokens,
  }),
  ...rulesOf(ProducerService, {
    produce,
    // A gateway writes the heartbeats of the pages that it has allowed to enter a room.
    produceBatch: { ...produce, nodes: ['gateway'] },
    produceStream: produce,
    append: { ...produce, each: [['WRITE', 'topic']], endUsers: 'filter' },
    initTransaction: {
      ...authenticated,
      needs: [['WRITE', 'transactional_id', (r) => ifSet(r.transactionalId)]],
      vetoes({ transactionalId }, rights) {
        const { restriction } = rights;
        if (transactionalId === '' && restriction?.authorizer.withholdsProducerId(restriction.subject))
          rights.require('IDEMPOTENT_WRITE', 'cluster', '*');
      },
      endUsers: 'refuse',
    },
    commitTransaction: onTransaction('WRITE'),
    abortTransaction: onTransaction('WRITE'),
    forceAbortTransaction: onTransaction('WRITE'),
    describeTransaction: { ...onTransaction('DESCRIBE'), filters: [...describeTopics, ['DESCRIBE', 'group']] },
    listTransactions: { ...authenticated, filters: [['DESCRIBE', 'transactional_id']] },
  }),
  ...rulesOf(ConsumerService, {
    fetch,
    fetchBatch: fetch,
    subscribe: { ...fetch, needs: [['READ', 'group', (r) => ifSet(r.groupId)]] },
    listOffsets: { ...authenticated, each: describeTopics, nodes: ['broker', 'gateway'], ...byKeyGrant },
    deleteRecords: { ...authenticated, each: [['DELETE', 'topic']] },
    eraseRecords: erasesInPartition,
    repairPartition: administrator,
    joinGroup: {
      ...authenticated,
      needs: [
        ['READ', 'group', (r) => r.groupId],
        ['READ', 'topic', (r) => r.topics],
      ],
      filters: readTopics,
      ...forCheckpoints,
    },
    groupHeartbeat: needs(['READ', 'group', (r) => r.groupId], ['READ', 'topic', (r) => r.topics]),
    leaveGroup: onGroup('READ'),
    commitOffsets: { ...commitOffsets, ...forCheckpoints },
    resetOffsets: { ...onGroup('READ'), each: readTopics, filters: describeTopics },
    fetchOffsets: { ...onGroup('DESCRIBE'), each: describeTopics, filters: describeTopics, ...forCheckpoints },
    describeGroup: { ...onGroup('DESCRIBE'), filters: describeTopics },
    deleteGroup: onGroup('DELETE'),
    removeMember: { ...onGroup('DELETE'), isAudited: true },
    deleteOffsets,
    listGroups: {
      ...authenticated,
      filters: [['DESCRIBE', 'group'], ...describeTopics],
      nodes: ['broker'],
      isForwardedByBrokers: true,
    },
  }),
  ...rulesOf(KeyService, { subscribeKeys: readKeys, findLast: readKeys, history: readKeys }),
  // Each call on the stream is admitted by its own rule.
  ...rulesOf(FeedService, { openFeeds: authenticated }),
  ...rulesOf(MessageService, {
    publish: { ...produce, each: [['WRITE', 'topic']], endUsers: 'filter' },
    pull: {
      ...authenticated,
      needs: [
        ['READ', 'topic', (r) => r.topic],
        ['READ', 'group', (r) => ifSet(r.group)],
      ],
      traffic: 'consume',
    },
    work: { ...onQueue('READ'), traffic: 'consume' },
    createToken: ownTokens,
    revokeTokens: ownTokens,
    watch: { ...readKeys, each: [...readTopics, ['WRITE', 'topic']] },
    // The added feeds run with the rights of their Watch, which only the same credentials can change.
    updateWatch: { ...authenticated, endUsers: 'filter' },
    history: readKeys,
    getJob: readKeys,
    cancelJob: { ...readKeys, each: [...readTopics, ['DELETE', 'topic']] },
    setPresence: { ...produce, each: [['WRITE', 'topic']], endUsers: 'filter' },
  }),
  ...rulesOf(QueueService, {
    pollJobs: { ...onQueue('READ'), traffic: 'consume' },
    listQueues: { ...authenticated, filters: describeTopics },
    describeQueue: onQueue('DESCRIBE'),
    listJobs: { ...onQueue('READ'), traffic: 'consume' },
    retryJobs: onQueue('WRITE'),
    discardJobs: { ...onQueue('DELETE'), endUsers: 'filter' },
    drainQueue: onQueue('DELETE'),
    forgetJobIds: onQueue('DELETE'),
    eraseJobs: onQueue('DELETE'),
    getJob: { ...onQueue('READ'), endUsers: 'filter', traffic: 'consume' },
    // A gateway waits for the jobs of all its end users in a few calls of its own.
    awaitJobs: { ...onQueue('READ'), endUsers: 'filter', nodes: ['gateway'], traffic: 'consume' },
    setSchedule: { ...onQueue('WRITE'), endUsers: 'refuse' },
    listSchedules: { ...onQueue('READ'), traffic: 'consume' },
    deleteSchedule: onQueue('WRITE'),
    pollQueues: { ...authenticated, each: readTopics, endUsers: 'refuse', traffic: 'consume' },
    shareWaits: { ...authenticated, each: readTopics, endUsers: 'refuse', traffic: 'consume' },
  }),
  ...rulesOf(KafkaGroupService, {
    joinClassicGroup: onGroup('READ'),
    syncClassicGroup: onGroup('READ'),
    heartbeatClassicGroup: onGroup('READ'),
    leaveClassicGroup: onGroup('READ'),
    commitClassicOffsets: commitOffsets,
    deleteClassicOffsets: deleteOffsets,
    describeClassicGroup: { ...onGroup('DESCRIBE'), filters: describeTopics },
    fetchKafkaOffsets: { ...onGroup('DESCRIBE'), each: describeTopics, filters: describeTopics },
    heartbeatConsumerGroup: {
      ...authenticated,
      needs: [
        ['READ', 'group', (r) => r.groupId],
        ['DESCRIBE', 'topic', (r) => r.subscription?.topics ?? []],
      ],
      filters: readTopics,
    },
    describeConsumerGroup: { ...onGroup('DESCRIBE'), filters: describeTopics },
  }),
  ...rulesOf(KafkaTransactionService, {
    resolveTransaction: onTransaction('WRITE'),
    endResolvedTransaction: onTransaction('WRITE'),
  }),
  ...rulesOf(ProducerStateService, {
    describeProducers: needs<{ topic: string; partition: number }>([
      'READ',
      'topic',
      (r) => r.topic,
      (r) => r.partition,
    ]),
  }),
  ...rulesOf(MetadataService, {
    getTopicMetadata: { ...metadata, ...byKeyGrant, each: describeTopics, filters: describeTopics },
    getPartitionLeader: { ...metadata, each: describeTopics },
    listTopics: { ...metadata, filters: describeTopics },
    getSchema: { ...needs<{ name: string }>(['DESCRIBE', 'topic', (r) => r.name]), ...byKeyGrant },
    getBrokerList: metadata,
    getClusterMetadata: metadata,
  }),
  ...rulesOf(MonitoringService, {
    getThroughput: needs(['DESCRIBE', 'cluster']),
    listTopicUsage: { ...authenticated, filters: describeTopics },
  }),
  ...rulesOf(ConditionService, {
    listConditions: {
      ...authenticated,
      filters: [['DESCRIBE', 'cluster'], ...describeTopics, ['DESCRIBE', 'group'], ['DESCRIBE', 'transactional_id']],
    },
  }),
  ...rulesOf(BackupService, {
    getBackupStatus: needs(['DESCRIBE', 'cluster']),
    syncBackup: administrator,
    resumeBackup: { ...administrator, isAudited: true },
    listBackups: administrator,
    verifyBackup: administrator,
    planRestore: administrator,
    startRestore: { ...administrator, isAudited: true },
    getRestore: administrator,
    getErasureStatus: { ...needs<{ topic: string }>(['DELETE', 'topic', (r) => r.topic]), endUsers: 'refuse' },
  }),
  ...rulesOf(ErasureService, { eraseSelected: erasesInPartition }),
  ...rulesOf(ImportService, {
    listImports: administrator,
    createImportTopic: { ...administrator, isAudited: true },
    syncImport: administrator,
    appendImport: administrator,
    importOffsets: administrator,
    finishImport: { ...administrator, isAudited: true },
  }),
  ...rulesOf(StreamingService, {
    interactiveQuery: {
      ...authenticated,
      needs: [
        [
          'READ',
          'topic',
          ({ action }) => (action.case === 'start' ? action.value.topics : []),
          ({ action }) => (action.case === 'start' ? action.value.partitions : []),
        ],
      ],
      traffic: 'consume',
    },
    openQuery: {
      ...authenticated,
      needs: [['READ', 'topic', (r) => r.query?.topics ?? [], (r) => r.query?.partitions]],
      traffic: 'consume',
    },
    // These name only a query, so their handlers must check that the same principal opened it.
    updateQuery: authenticated,
    closeQuery: authenticated,
    subscribe: {
      ...authenticated,
      needs: [
        ['READ', 'topic', (r) => r.topics, (r) => r.partitions],
        ['DESCRIBE', 'cluster', (r) => (r.clusterEvents.length > 0 ? '*' : [])],
      ],
      filters: [...describeTopics, ['DESCRIBE', 'group']],
      traffic: 'consume',
    },
    bulkLoad: {
      ...authenticated,
      needs: [
        [
          'WRITE',
          'topic',
          ({ part }) => (part.case === 'header' ? part.value.topic : []),
          ({ part }) => (part.case === 'header' ? part.value.partition : []),
        ],
      ],
      traffic: 'produce',
    },
    loadChunk: {
      ...authenticated,
      needs: [['WRITE', 'topic', (r) => r.header?.topic ?? '', (r) => r.header?.partition]],
      traffic: 'produce',
    },
  }),
];

/** A controller's certificate allows every admin call, which is the way back in for a locked-out operator. */
function admin<Request>(need: Need<Request>): Rule<Request> {
  return { ...needs(need), nodes: ['controller'], isAudited: !need[0].startsWith('DESCRIBE') };
}
const onTopic = (operation: AclOperation) => admin<{ name: string }>([operation, 'topic', (r) => r.name]);
const onUser = (operation: AclOperation) => admin<{ name: string }>([operation, 'user', (r) => r.name]);
const describeCluster = admin(['DESCRIBE', 'cluster']);
const alterCluster = admin(['ALTER', 'cluster']);

const adminRules = rulesOf(AdminService, {
  // Brokers create the internal topics, and start reassignments for MigratePartition.
  createTopic: { ...onTopic('CREATE'), nodes: ['controller', 'broker'] },
  startReassignment: { ...alterCluster, nodes: ['controller', 'broker'] },
  deleteTopic: onTopic('DELETE'),
  describeTopic: {
    ...onTopic('DESCRIBE'),
    vetoes: ({ name }, rights) => rights.require('DESCRIBE_CONFIGS', 'topic', name),
  },
  alterTopicConfig: onTopic('ALTER_CONFIGS'),
  addPartitions: onTopic('ALTER'),
  setSchema: onTopic('ALTER'),
  checkSchema: onTopic('DESCRIBE'),
  deleteSchema: onTopic('ALTER'),
  upsertScramUser: onUser('ALTER'),
  rotatePassword: onUser('ALTER'),
  revokePreviousPassword: onUser('ALTER'),
  deleteScramUser: onUser('DELETE'),
  describeCluster,
  describeClusterConfig: admin(['DESCRIBE_CONFIGS', 'cluster']),
  listReassignments: describeCluster,
  listScramUsers: describeCluster,
  listAcls: describeCluster,
  evaluateAcl: describeCluster,
  listQuotas: describeCluster,
  listControllers: describeCluster,
  listFeatures: describeCluster,
  alterClusterConfig: admin(['ALTER_CONFIGS', 'cluster']),
  drainBroker: alterCluster,
  unregisterBroker: alterCluster,
  createAcls: alterCluster,
  deleteAcls: alterCluster,
  setQuotas: alterCluster,
  addController: alterCluster,
  removeController: alterCluster,
  transferController: alterCluster,
  replaceController: alterCluster,
  cancelReassignment: alterCluster,
  updateFeatures: alterCluster,
  electLeaders: alterCluster,
  listServers: describeCluster,
  removeServer: alterCluster,
  revokeInvitation: alterCluster,
  inviteServer: {
    ...alterCluster,
    // A server receives the CA's key, which would outlast the token and exceed its scope.
    vetoes(_request, { restriction }) {
      if (restriction?.subject.scope === undefined) return;
      throw new DomainError('UNAUTHORIZED', 'a scoped token cannot invite a server: log in as an administrator');
    },
  },
});

const anyNode: Rule = { nodes: allNodes };
const brokers: Rule = { nodes: ['broker'] };
const gateways: Rule = { nodes: ['gateway'] };
const controllers: Rule = { nodes: ['controller'] };
const controllersAndBrokers: Rule = { nodes: ['controller', 'broker'] };
const controllerChange: Rule = { ...controllers, isAudited: true };
const fromBroker: Rule<{ brokerId: number }> = { ...brokers, sender: (r) => r.brokerId };
const fromLeader: Rule<{ leaderId: number }> = { ...brokers, sender: (r) => r.leaderId };
const raft: Rule<{ envelope?: RaftEnvelope | undefined }> = { ...controllers, sender: (r) => r.envelope?.senderId };

const nodeRules = [
  ...rulesOf(ControllerRaftService, {
    requestVote: raft,
    preVote: raft,
    appendEntries: raft,
    timeoutNow: raft,
    readIndex: raft,
    installSnapshot: {
      ...controllers,
      sender: ({ part }) => (part.case === 'header' ? part.value.envelope?.senderId : undefined),
    },
    getConfiguration: controllers,
    addPeer: controllerChange,
    removePeer: controllerChange,
    transferControllerLeadership: controllerChange,
  }),
  ...rulesOf(ControllerBrokerService, {
    registerBroker: fromBroker,
    unregisterBroker: fromBroker,
    heartbeatBroker: fromBroker,
    allocateProducerIds: fromBroker,
    // The metadata includes credentials and token keys, which no client may ever receive.
    watchMetadata: anyNode,
    getClusterConfig: anyNode,
    revokeSession: { nodes: ['broker', 'gateway'] },
    revokeSubject: { nodes: ['broker', 'gateway'] },
    restoreMetadata: brokers,
    finishRestore: brokers,
    alterRemoteLog: brokers,
    createPartitions: controllerChange,
    deletePartitions: controllerChange,
    reassignPartitions: controllerChange,
    updateClusterConfig: controllerChange,
  }),
  ...rulesOf(BackupPeerService, {
    readWatermarks: brokers,
    listDiskHolders: brokers,
    uploadPartitions: fromBroker,
    restorePartitions: brokers,
    restoreOffsets: brokers,
    restoreQueue: brokers,
    readBackupFile: brokers,
    copyBackupFile: fromBroker,
    flushBackup: fromBroker,
  }),
  ...rulesOf(BrokerReplicationService, {
    replicateData: fromLeader,
    replicateStream: fromLeader,
    sendHeartbeat: fromBroker,
    updateISR: fromBroker,
    getLeaderEpoch: brokers,
    getISR: controllersAndBrokers,
    transferLeadership: controllersAndBrokers,
  }),
  ...rulesOf(PartitionManagementService, {
    assignPartition: controllers,
    removePartition: controllers,
    updatePartitionConfig: controllers,
    migratePartition: controllers,
    getPartitionState: controllersAndBrokers,
    verifyReplica: brokers,
    readReplica: brokers,
    repairReplica: brokers,
  }),
  ...rulesOf(TransactionService, {
    enlistInTransaction: brokers,
    endTransaction: brokers,
    findNamedTransaction: brokers,
  }),
  ...rulesOf(QueuePeerService, {
    readJobs: brokers,
    trimJobs: brokers,
    retainJobs: brokers,
    addJob: brokers,
    shareReads: brokers,
    surveyStreams: brokers,
    eraseChunks: brokers,
  }),
  ...rulesOf(SuspicionService, { suspectMember: gateways, suspectWorker: gateways }),
  ...rulesOf(IdleMemberService, { keepMembers: gateways }),
  ...rulesOf(KeyIndexService, { lookUpKeys: gateways }),
  ...rulesOf(GatewayDirectoryService, { announceGateway: gateways }),
  ...rulesOf(NodeConditionService, { readConditions: gateways, reportConditions: gateways }),
  ...rulesOf(HealthService, { getHealth: anyNode, getMetrics: anyNode }),
];

const standardRules = [
  // Each call on the stream is admitted by its own rule.
  ...rulesOf(CallService, { streamCalls: anyone }),
  ...rulesOf(Health, { check: anyone, watch: anyone, list: anyone }),
  ...rulesOf(ServerReflection, { serverReflectionInfo: metadata }),
  ...rulesOf(AlphaReflection, { serverReflectionInfo: metadata }),
];

export const rules: ReadonlyMap<DescMethod, Rule> = new Map([
  ...clientRules,
  ...adminRules,
  ...nodeRules,
  ...standardRules,
]);

/** Nobody may call a method of a service that is missing from the table. */
export function ruleOf(method: DescMethod): Rule {
  return rules.get(method) ?? {};
}
