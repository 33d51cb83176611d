/**
 * Declares how each forwarded RPC is routed, whether it may be retried and whether it may share a stream. A listed service
 * does not compile unless all its methods are here. Services are imported only as types, so a client that loads this
 * table does not load their descriptors.
 */
import type { DescMethod, DescService, MessageShape } from '@bufbuild/protobuf';
import type { KafkaGroupService, KafkaTransactionService } from '@fleetmq/gen/broker/kafka';
import type { KeyIndexService } from '@fleetmq/gen/broker/keys';
import type { ProducerStateService } from '@fleetmq/gen/broker/producer_state';
import type { SuspicionService } from '@fleetmq/gen/broker/suspicion';
import type { BackupService } from '@fleetmq/gen/client/backup';
import type { ConsumerService } from '@fleetmq/gen/client/consumer';
import type { ErasureService } from '@fleetmq/gen/client/erasure';
import type { ImportService } from '@fleetmq/gen/client/import';
import type { ProducerService } from '@fleetmq/gen/client/producer';
import type { QueueService } from '@fleetmq/gen/client/queue';
import type { AdminService } from '@fleetmq/gen/controller/admin';
import { type ErrorName, visitFields, WireReader } from '@fleetmq/shared';

export interface MethodTraits<Field = string> {
  /**
   * Whether the call may be retried after an attempt with an unknown outcome. For `per-request`, that depends on whether
   * the broker can deduplicate the request.
   */
  readonly retry: 'safe' | 'unsafe' | 'per-request';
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
   * The call may use CallService.StreamCalls, so its response must be small, unless its handler accounts for the memory.
   * With the field `unlessSet`, it is a long poll, which only a stream that can cancel it takes.
   */
  readonly sharesStream?: true | { readonly unlessSet: Field };
}

type ServiceTraits<Service extends DescService> = {
  readonly [Name in keyof Service['method']]: MethodTraits<keyof MessageShape<Service['method'][Name]['input']>>;
};

const safe = { retry: 'safe' } as const;
const unsafe = { retry: 'unsafe' } as const;
const write = { retry: 'per-request', sharesStream: true } as const;
const group = { ...safe, coordinator: { of: 'group', key: 'groupId' } } as const;
const transaction = { ...safe, coordinator: { of: 'transaction', key: 'transactionalId' } } as const;
const queue = { ...safe, coordinator: { of: 'queue', key: 'queue' } } as const;
const longPoll = { sharesStream: { unlessSet: 'maxWait' } } as const;

export const methodTable: Readonly<Record<string, Readonly<Record<string, MethodTraits>>>> = {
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
    describeTransaction: transaction,
    listTransactions: safe,
  } satisfies ServiceTraits<typeof ProducerService>,
  'rustmq.client.ConsumerService': {
    fetch: safe,
    fetchBatch: safe,
    subscribe: safe,
    listOffsets: safe,
    deleteRecords: safe,
    eraseRecords: safe,
    repairPartition: safe,
    joinGroup: { ...group, retry: 'per-request', retryId: 'memberId', caller: 'memberId' },
    groupHeartbeat: { ...group, caller: 'memberId' },
    leaveGroup: { ...group, doneCode: 'UNKNOWN_MEMBER' },
    commitOffsets: { ...group, sharesStream: true },
    fetchOffsets: group,
    resetOffsets: group,
    describeGroup: group,
    deleteGroup: { ...group, doneCode: 'GROUP_NOT_FOUND' },
    removeMember: { ...group, doneCode: 'UNKNOWN_MEMBER' },
    deleteOffsets: { ...group, doneCode: 'GROUP_NOT_FOUND' },
    listGroups: safe,
  } satisfies ServiceTraits<typeof ConsumerService>,
  'rustmq.client.QueueService': {
    pollJobs: { ...queue, ...longPoll, caller: 'workerId' },
    listQueues: safe,
    describeQueue: queue,
    listJobs: queue,
    retryJobs: queue,
    discardJobs: queue,
    drainQueue: queue,
    forgetJobIds: queue,
    eraseJobs: queue,
    getJob: queue,
    awaitJobs: { ...queue, ...longPoll },
    setSchedule: queue,
    listSchedules: queue,
    deleteSchedule: queue,
    shareWaits: { ...unsafe, ...longPoll },
  } satisfies ServiceTraits<typeof QueueService>,
  'rustmq.client.BackupService': {
    getBackupStatus: safe,
    syncBackup: safe,
    resumeBackup: safe,
    listBackups: safe,
    getErasureStatus: safe,
    verifyBackup: safe,
    planRestore: safe,
    startRestore: safe,
    getRestore: safe,
  } satisfies ServiceTraits<typeof BackupService>,
  'rustmq.client.ErasureService': { eraseSelected: safe } satisfies ServiceTraits<typeof ErasureService>,
  'rustmq.client.ImportService': {
    listImports: safe,
    createImportTopic: safe,
    syncImport: safe,
    appendImport: safe,
    importOffsets: group,
    finishImport: safe,
  } satisfies ServiceTraits<typeof ImportService>,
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
    describeTopic: safe,
    describeClusterConfig: safe,
    describeCluster: safe,
    listReassignments: safe,
    listScramUsers: safe,
    listAcls: safe,
    evaluateAcl: safe,
    listQuotas: safe,
    listControllers: safe,
    listFeatures: safe,
    checkSchema: safe,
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
    listServers: safe,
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
