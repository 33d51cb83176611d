/**
 * Declares how an RPC is routed if it is forwarded, whether it may be retried and whether it may share a stream. A listed service
 * does not compile unless all its methods are here. Services are imported only as types, so a client that loads this
 * table does not load their descriptors.
 */
import type { DescMethod, DescService, MessageShape } from '@bufbuild/protobuf';
import type { KafkaGroupService, KafkaTransactionService } from '@fleetmq/gen/broker/kafka';
import type { KeyIndexService } from '@fleetmq/gen/broker/keys';
import type { ProducerStateService } from '@fleetmq/gen/broker/producer_state';
import type { SuspicionService } from '@fleetmq/gen/broker/suspicion';
import type { AuthService } from '@fleetmq/gen/client/auth';
import type { BackupService } from '@fleetmq/gen/client/backup';
import type { ConditionService } from '@fleetmq/gen/client/conditions';
import type { ConsumerService } from '@fleetmq/gen/client/consumer';
import type { ErasureService } from '@fleetmq/gen/client/erasure';
import type { ImportService } from '@fleetmq/gen/client/import';
import type { KeyService } from '@fleetmq/gen/client/keys';
import type { MetadataService } from '@fleetmq/gen/client/metadata';
import type { MonitoringService } from '@fleetmq/gen/client/monitoring';
import type { ProducerService } from '@fleetmq/gen/client/producer';
import type { QueueService } from '@fleetmq/gen/client/queue';
import type { AdminService } from '@fleetmq/gen/controller/admin';
import type { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { type ErrorName, visitFields, WireReader } from '@fleetmq/shared';

export interface MethodTraits<Field = string> {
  /**
   * Whether the call may be retried after an attempt with an unknown outcome. For `per-request`, that depends on whether
   * the broker can deduplicate the request.
   */
  readonly retry: 'safe' | 'unsafe' | 'per-request';
  /**
   * The published gRPC service config lets a stock library retry the call. Such a library sees neither the request nor the
   * `doneCode`, so every retry must be harmless. Run `npm run generate` after a change.
   */
  readonly hasRetryPolicy?: true;
  /**
   * The field by which the coordinator recognizes a retry. A gateway fills it in if it is empty, so its own retries are
   * safe, but a caller's are safe only if the caller has set it.
   */
  readonly retryId?: Field;
  /** On a retry, this error means that the earlier attempt succeeded. */
  readonly doneCode?: ErrorName;
  /** The call goes to the coordinator of the ID in the field `key`. If an optional key is empty, any broker serves it. */
  readonly coordinator?: {
    readonly of: 'group' | 'transaction' | 'queue';
    readonly key: Field;
    readonly isOptional?: boolean;
  };
  /** The field that names the calling member or worker, whose connection a gateway watches. */
  readonly caller?: Field;
  /**
   * The call may use CallService.StreamCalls, which holds each response while it waits for the stream.
   * With the field `unlessSet`, it is a long poll, which only a stream with a long enough lifetime takes.
   */
  readonly sharesStream?: true | { readonly unlessSet: Field };
}

type ServiceTraits<Service extends DescService> = {
  readonly [Name in keyof Service['method']]: MethodTraits<keyof MessageShape<Service['method'][Name]['input']>>;
};

const safe = { retry: 'safe' } as const;
const retried = { ...safe, hasRetryPolicy: true } as const;
const unsafe = { retry: 'unsafe' } as const;
const write = { retry: 'per-request', sharesStream: true } as const;
const group = { ...safe, coordinator: { of: 'group', key: 'groupId' } } as const;
const transaction = { ...safe, coordinator: { of: 'transaction', key: 'transactionalId' } } as const;
const queue = { ...safe, coordinator: { of: 'queue', key: 'queue' } } as const;
const longPoll = { sharesStream: { unlessSet: 'maxWait' } } as const;

export const methodTable: Readonly<Record<string, Readonly<Record<string, MethodTraits>>>> = {
  'fleetmq.v1.MessageService': {
    // A retry without an idempotency key stores the messages again.
    publish: { retry: 'per-request' },
    // A retry without a cursor leases other jobs, and those of the lost response use up an attempt.
    work: { retry: 'per-request' },
    // Without a cursor or a member ID, a retry adds a member. The abandoned one commits nothing, and soon times out.
    pull: { retry: 'per-request', hasRetryPolicy: true },
    createToken: retried,
    revokeTokens: retried,
    watch: retried,
    updateWatch: retried,
    history: retried,
    getJob: retried,
    cancelJob: retried,
    setPresence: retried,
  } satisfies ServiceTraits<typeof MessageService>,
  'rustmq.client.ProducerService': {
    produce: { retry: 'per-request' },
    produceBatch: write,
    append: write,
    produceStream: { retry: 'per-request' },
    initTransaction: {
      retry: 'per-request',
      retryId: 'incarnationId',
      coordinator: { ...transaction.coordinator, isOptional: true },
    },
    commitTransaction: transaction,
    abortTransaction: transaction,
    forceAbortTransaction: transaction,
    describeTransaction: { ...transaction, ...retried },
    listTransactions: retried,
  } satisfies ServiceTraits<typeof ProducerService>,
  'rustmq.client.ConsumerService': {
    fetch: retried,
    fetchBatch: retried,
    subscribe: retried,
    listOffsets: retried,
    deleteRecords: safe,
    eraseRecords: safe,
    repairPartition: safe,
    joinGroup: { ...group, retry: 'per-request', retryId: 'memberId', caller: 'memberId' },
    groupHeartbeat: { ...group, caller: 'memberId' },
    leaveGroup: { ...group, doneCode: 'UNKNOWN_MEMBER' },
    commitOffsets: { ...group, sharesStream: true },
    fetchOffsets: { ...group, ...retried },
    resetOffsets: group,
    describeGroup: { ...group, ...retried },
    deleteGroup: { ...group, doneCode: 'GROUP_NOT_FOUND' },
    removeMember: { ...group, doneCode: 'UNKNOWN_MEMBER' },
    deleteOffsets: { ...group, doneCode: 'GROUP_NOT_FOUND' },
    listGroups: retried,
  } satisfies ServiceTraits<typeof ConsumerService>,
  'rustmq.client.QueueService': {
    pollJobs: { ...queue, ...longPoll, caller: 'workerId' },
    listQueues: retried,
    describeQueue: { ...queue, ...retried },
    listJobs: { ...queue, ...retried },
    retryJobs: queue,
    discardJobs: queue,
    drainQueue: queue,
    forgetJobIds: queue,
    eraseJobs: queue,
    getJob: { ...queue, ...retried },
    awaitJobs: { ...queue, ...longPoll, ...retried },
    setSchedule: queue,
    listSchedules: { ...queue, ...retried },
    deleteSchedule: queue,
    pollQueues: { ...safe, sharesStream: true },
    shareWaits: { ...unsafe, ...longPoll },
  } satisfies ServiceTraits<typeof QueueService>,
  'rustmq.client.BackupService': {
    getBackupStatus: retried,
    syncBackup: safe,
    resumeBackup: safe,
    listBackups: retried,
    getErasureStatus: retried,
    verifyBackup: safe,
    planRestore: safe,
    startRestore: safe,
    getRestore: retried,
  } satisfies ServiceTraits<typeof BackupService>,
  'rustmq.client.ErasureService': { eraseSelected: safe } satisfies ServiceTraits<typeof ErasureService>,
  'rustmq.client.ImportService': {
    listImports: retried,
    createImportTopic: safe,
    syncImport: safe,
    appendImport: safe,
    importOffsets: group,
    finishImport: safe,
  } satisfies ServiceTraits<typeof ImportService>,
  'rustmq.client.AuthService': {
    authenticate: unsafe,
    logout: unsafe,
    createToken: unsafe,
    revokeTokens: unsafe,
    whoAmI: retried,
    listLoginMethods: retried,
  } satisfies ServiceTraits<typeof AuthService>,
  'rustmq.client.ConditionService': {
    listConditions: retried,
  } satisfies ServiceTraits<typeof ConditionService>,
  'rustmq.client.KeyService': {
    subscribeKeys: retried,
    findLast: retried,
    history: retried,
  } satisfies ServiceTraits<typeof KeyService>,
  'rustmq.client.MetadataService': {
    getTopicMetadata: retried,
    listTopics: retried,
    getBrokerList: retried,
    getPartitionLeader: retried,
    getClusterMetadata: retried,
    getSchema: retried,
  } satisfies ServiceTraits<typeof MetadataService>,
  'rustmq.client.MonitoringService': {
    getThroughput: retried,
    listTopicUsage: retried,
  } satisfies ServiceTraits<typeof MonitoringService>,
  'rustmq.broker.KafkaGroupService': {
    joinClassicGroup: group,
    syncClassicGroup: group,
    heartbeatClassicGroup: group,
    leaveClassicGroup: { ...group, doneCode: 'UNKNOWN_MEMBER' },
    commitClassicOffsets: group,
    deleteClassicOffsets: { ...group, doneCode: 'GROUP_NOT_FOUND' },
    describeClassicGroup: group,
    fetchKafkaOffsets: group,
    heartbeatConsumerGroup: group,
    describeConsumerGroup: group,
  } satisfies ServiceTraits<typeof KafkaGroupService>,
  'rustmq.broker.KafkaTransactionService': {
    resolveTransaction: transaction,
    endResolvedTransaction: transaction,
  } satisfies ServiceTraits<typeof KafkaTransactionService>,
  'rustmq.broker.KeyIndexService': {
    lookUpKeys: safe,
  } satisfies ServiceTraits<typeof KeyIndexService>,
  'rustmq.broker.ProducerStateService': {
    describeProducers: safe,
  } satisfies ServiceTraits<typeof ProducerStateService>,
  'rustmq.broker.SuspicionService': {
    suspectMember: group,
    suspectWorker: queue,
  } satisfies ServiceTraits<typeof SuspicionService>,
  // Exactly the reads of this service are safe to retry.
  'rustmq.controller.AdminService': {
    describeTopic: retried,
    describeClusterConfig: retried,
    describeCluster: retried,
    listReassignments: retried,
    listScramUsers: retried,
    listAcls: retried,
    evaluateAcl: retried,
    listQuotas: retried,
    listControllers: retried,
    listFeatures: retried,
    checkSchema: retried,
    createTopic: unsafe,
    deleteTopic: unsafe,
    alterTopicConfig: unsafe,
    alterClusterConfig: unsafe,
    addPartitions: unsafe,
    setSchema: unsafe,
    deleteSchema: unsafe,
    drainBroker: unsafe,
    upsertScramUser: unsafe,
    rotatePassword: unsafe,
    revokePreviousPassword: unsafe,
    deleteScramUser: unsafe,
    createAcls: unsafe,
    deleteAcls: unsafe,
    setQuotas: unsafe,
    addController: unsafe,
    removeController: unsafe,
    transferController: unsafe,
    replaceController: unsafe,
    startReassignment: unsafe,
    cancelReassignment: unsafe,
    updateFeatures: unsafe,
    electLeaders: unsafe,
    unregisterBroker: unsafe,
    inviteServer: unsafe,
    removeServer: unsafe,
    revokeInvitation: unsafe,
    listServers: retried,
  } satisfies ServiceTraits<typeof AdminService>,
};

/** A method of any other service is not retried, and has its own stream. */
export function traitsOf(method: DescMethod): MethodTraits {
  return methodTable[method.parent.typeName]?.[method.localName] ?? unsafe;
}

/** Reads one field of an encoded request without decoding the others. Returns undefined if the field is absent. */
export function readRequestField<Value>(
  method: DescMethod,
  request: Uint8Array,
  name: string | undefined,
  read: (reader: WireReader) => Value,
): Value | undefined {
  const wanted = method.input.field[name ?? '']?.number;
  let value: Value | undefined;
  visitFields(new WireReader(request), (field, reader) => {
    if (field === wanted) value = read(reader);
  });
  return value;
}
