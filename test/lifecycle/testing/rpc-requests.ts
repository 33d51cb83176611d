/**
 * A repeatable request for every RPC. Fields are filled by their names, so most new RPCs need nothing here. If a running
 * cluster refuses the result, the test fails, and the RPC needs a row in `variantsOf`.
 */
import { type DescField, type DescMessage, type DescMethod, fromJson, ScalarType, toBinary } from '@bufbuild/protobuf';
import { SubscribeRequestSchema } from '@fleetmq/gen/client/consumer';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import { supportedFeatures } from '../../../packages/metadata/src/features.ts';
import { absent, fixtures, type Probe } from './probe.ts';

export interface ClusterFacts {
  readonly clusterId: string;
  readonly topicId: string;
  readonly queueId: string;
  readonly controllerPort: number;
  /** The administrator's PLAIN message. */
  readonly login: string;
}

const { topic, queue, group } = fixtures;
const brief = '0.001s';
const features = Object.fromEntries(supportedFeatures);
const schema = '{"type":"object"}';

/** An empty object stands for a message, whose own fields are filled in the same way. */
const commonFields = {
  clientId: 'walk',
  topic,
  topics: [topic],
  name: topic,
  queue,
  groupId: absent,
  memberId: absent,
  memberEpoch: 1,
  workerId: 'worker',
  transactionalId: absent,
  topicPartition: {},
  partitions: {},
  offsets: {},
  jobs: { offset: 1e6 },
  caller: { generation: 1 },
  start: { boundary: 1 },
  position: { boundary: 1 },
  selection: { keys: 'key' },
  records: { key: 'key', value: '{}', transactionalId: undefined },
  acks: 'ACK_ALL',
  maxWait: brief,
  wait: brief,
  heartbeatInterval: '0.1s',
  validateOnly: true,
  dryRun: true,
  count: 1,
  limit: 1,
  totalCount: 2,
  brokerId: 9,
  brokerEpoch: 1,
  controllerId: 9,
  principal: 'User:other',
  subject: 'ann',
  operation: 'READ',
  resourceType: 'topic',
  resourceName: topic,
  acls: { host: '*', allow: true },
  iterations: 4_096,
  salt: 's'.repeat(16),
  storedKey: 'k'.repeat(32),
  serverKey: 'k'.repeat(32),
  definition: { format: 2, content: schema },
  ref: { importId: 'import-1-0123abcd' },
  restoreId: absent,
  query: {},
};

const plain = { transactionalId: '' };
const producer = { producerId: 1, producerEpoch: 1 };
const outsider = { groupId: group, memberId: '', memberEpoch: 0, ...plain };
const subscription = { groupId: '', memberId: '', memberEpoch: 0, start: undefined };
const load = { header: { format: 'ndjson', loadId: 'load', partition: 0 } };

/**
 * The fields that differ from `commonFields`, by method or by `Service.Method`. A list has one request for each option
 * that takes another path.
 */
function variantsOf({ clusterId, queueId, controllerPort, login }: ClusterFacts) {
  const report = { offset: 1e6, leaseRequestId: 1 };
  const replication = { clusterId, targetId: 1, leaderId: 9 };
  const member = { controllerId: 1, host: '127.0.0.1', port: controllerPort, diskId: 'f'.repeat(32) };
  const raft = { term: 1, envelope: { clusterId, senderId: 9, targetId: 1 } };
  return {
    Produce: plain,
    EraseJobs: { selector: { subjects: ['ann'] } },
    ProduceStream: plain,
    ProduceBatch: { ...plain, partitions: { batch: {} } },
    Append: [{ anyOffset: true }, { unchangedKeys: { keys: 'other' } }],
    InitTransaction: [plain, { transactionalId: 'native' }],
    CommitTransaction: producer,
    AbortTransaction: producer,
    EnlistInTransaction: producer,
    FindNamedTransaction: { transactionalIds: ['native'] },
    EndTransaction: { producerId: 1, nextEpoch: 1, coordinatorEpoch: 100 },
    ResolveTransaction: { ...producer, purpose: 1 },
    EndResolvedTransaction: producer,
    'ConsumerService.Subscribe': subscription,
    OpenFeeds: { calls: { subscribe: encode(SubscribeRequestSchema, subscription, commonFields) }, maxWaitMs: 1 },
    JoinGroup: [
      { groupId: 'joined', memberId: '' },
      { groupId: 'joined', memberId: '', sessionTimeout: '60s' },
    ],
    CommitOffsets: outsider,
    FetchOffsets: outsider,
    DescribeGroup: outsider,
    ResetOffsets: outsider,
    EraseRecords: { key: 'key', offset: 0 },
    EraseSelected: { selector: { subjects: 'ann' } },
    // The response names the topic only until the broker has cleaned its log after this time.
    GetErasureStatus: { erasedTime: '2999-01-01T00:00:00Z' },
    KeepMembers: { members: { partitionCount: 1 } },
    JoinClassicGroup: {
      joinId: 'join',
      protocolType: 'consumer',
      protocols: {},
      sessionTimeout: '30s',
      rebalanceTimeout: '1s',
    },
    CommitClassicOffsets: plain,
    FindLast: { partitions: [0] },
    LookUpKeys: { ranges: { toOffset: 1 }, order: 1, maxBytes: 1_000 },
    PollJobs: [
      {},
      { reports: { ...report, outcome: 'JOB_OUTCOME_RUNNING', value: 'saved' } },
      { reports: { ...report, outcome: 'JOB_OUTCOME_RUNNING', progress: '1' } },
      { reports: { ...report, outcome: 'JOB_OUTCOME_COMPLETED', result: 'done' } },
      { reports: { ...report, outcome: 'JOB_OUTCOME_FAILED', jitter: 0.5, stack: 'here' } },
      { reports: { ...report, outcome: 'JOB_OUTCOME_RELEASED', postponed: true, retryAfter: '1s', holdQueue: true } },
    ].map((fields, index) => ({ ...fields, workerId: `worker-${index}`, requestId: 2 })),
    PollQueues: { coordinatorId: 1, polls: { requestId: 1 } },
    ListJobs: { state: 1, start: undefined },
    GetJob: [{ job: {} }, { jobId: 'id' }, { job: {}, checkDuplicate: true }],
    DiscardJobs: [{}, { jobs: undefined, jobsUnlessRunning: { offset: 1e6 } }],
    SetSchedule: [false, true].map((skipIfPending) => ({
      schedule: { id: 'daily', every: '86400s', record: { value: 'v', transactionalId: undefined }, skipIfPending },
    })),
    DeleteSchedule: { id: absent },
    ShareWaits: { coordinatorId: 1, call: { sessionId: absent, sequence: 9 } },
    ShareReads: { call: { sessionId: absent, sequence: 9 } },
    ReadJobs: { topicId: queueId },
    TrimJobs: { topicId: queueId },
    EraseChunks: { selector: { subjects: 'ann' } },
    RetainJobs: { topicId: queueId },
    AddJob: { topicId: queueId, batch: encode(RecordBatchSchema, {}, commonFields) },
    RestoreQueue: { topicId: queueId },
    Publish: [{ messages: { text: '{}' } }, { topic: queue, messages: { text: 'v', jobId: 'id', delay: '31536000s' } }],
    Pull: [{ group: 'pulling' }, { group: 'pulling', processingTimeout: '60s' }],
    InteractiveQuery: { start: { validateOnly: false } },
    'StreamingService.Subscribe': [{}, { topics: [], start: undefined, clusterEvents: 'topic' }],
    UpdateQuery: { queryId: absent },
    CloseQuery: { queryId: absent },
    BulkLoad: load,
    LoadChunk: load,
    StreamCalls: { id: 1, method: '/rustmq.client.MetadataService/GetBrokerList' },
    Authenticate: [
      { mechanism: 'PLAIN', authData: login },
      { mechanism: 'SCRAM-SHA-256', authData: 'n,,n=admin,r=0123456789abcdefghij' },
    ],
    'AuthService.CreateToken': [
      { scope: { partitions: [0] }, subject: undefined },
      { scope: { resourceType: 'key', key: 'key' } },
    ],
    'MessageService.CreateToken': { grants: { key: 'key' } },
    'MessageService.Watch': {
      feeds: { keys: ['key'], keyPrefixes: [], allKeys: false, room: undefined, job: undefined, cursor: '' },
    },
    UpdateWatch: { watchId: absent, add: [], remove: [] },
    'MessageService.History': { keys: ['key'], before: '' },
    'MessageService.GetJob': { ref: '0:0', jobId: '' },
    CancelJob: { ref: '0:999', jobId: '' },
    SetPresence: { room: 'room', tab: { id: 'tab', state: '1', subject: 'ann' } },
    WhoAmI: { checks: {} },
    CreateImportTopic: { name: 'imported', sourceId: 'ab', partitionCount: 1, replicationFactor: 1 },
    AppendImport: { toOffset: 1, digest: {} },
    PlanRestore: { newName: 'restored' },
    CreateTopic: { name: 'new' },
    DeleteTopic: { name: absent, topicId: '' },
    DeletePartitions: { topicIds: 'f'.repeat(32) },
    DeleteSchema: { schemaVersion: 9 },
    UpsertScramUser: { name: 'other' },
    DeleteScramUser: { name: absent },
    RotatePassword: { name: absent, keepPrevious: '60s' },
    RevokePreviousPassword: { name: absent },
    CreateAcls: [{}, { acls: { host: '*', allow: true, partitions: [0] } }],
    DeleteAcls: { acls: { host: '*', principal: 'User:absent' } },
    SetQuotas: { quotas: { user: 'other', clientId: '' } },
    StartReassignment: { partitions: { replicas: 1 } },
    ReassignPartitions: { partitions: { replicas: 1 } },
    CancelReassignment: { reassignmentId: absent },
    WatchMetadata: { features },
    RegisterBroker: { clusterId: 'f'.repeat(32) },
    RevokeSession: { sessionId: absent },
    AlterRemoteLog: { change: { state: {} } },
    AnnounceGateway: { gateway: { incarnationId: 'gone', stopping: true } },
    ReportConditions: { report: { stopping: true } },
    ReplicateData: replication,
    ReplicateStream: replication,
    UpdateISR: { brokerId: 1 },
    SendHeartbeat: replication,
    RequestVote: raft,
    PreVote: raft,
    AppendEntries: raft,
    TimeoutNow: raft,
    InstallSnapshot: {
      header: { ...raft, snapshotIndex: 1, snapshotTerm: 1, sizeBytes: 1, configuration: { voters: 1 } },
    },
    AssignPartition: { partition: {} },
    AddPeer: { peer: member },
    AddController: member,
    ReplaceController: { ...member, replacedId: 9 },
  };
}

export function requestsOf(method: DescMethod, facts: ClusterFacts): Uint8Array[] {
  const all = variantsOf(facts);
  const variants = all[`${method.parent.name}.${method.name}`] ?? all[method.name] ?? {};
  const common = { ...commonFields, topicId: facts.topicId };
  return [variants].flat().map((fields) => encode(method.input, fields, common));
}

/** The methods whose requests name something absent or outdated, by the running cluster's error. */
const expectedErrors = {
  BACKUP_NOT_FOUND: ['RestorePartitions', 'GetRestore', 'StartRestore'],
  BROKER_NOT_FOUND: [
    'DrainBroker',
    'UnregisterBroker',
    'RemoveServer',
    'AllocateProducerIds',
    'HeartbeatBroker',
    'MigratePartition',
  ],
  GROUP_NOT_FOUND: [
    'DeleteGroup',
    'DeleteOffsets',
    'RemoveMember',
    'DeleteClassicOffsets',
    'DescribeClassicGroup',
    'DescribeConsumerGroup',
  ],
  INVALID_REQUEST: ['AddPeer', 'InviteServer', 'AddController', 'RemovePeer', 'RemoveController', 'ReplaceController'],
  NOT_AVAILABLE: ['CopyBackupFile'],
  NOT_ENOUGH_REPLICAS: ['TransferController', 'TransferControllerLeadership'],
  REASSIGNMENT_NOT_FOUND: ['CancelReassignment'],
  SCHEMA_NOT_FOUND: ['DeleteSchema'],
  STALE_BROKER_EPOCH: ['UpdateISR'],
  STALE_EPOCH: [
    'ShareWaits',
    'ShareReads',
    'UploadPartitions',
    'ReplicateData',
    'ReplicateStream',
    'AlterRemoteLog',
    'AssignPartition',
    'RemovePartition',
    'UpdatePartitionConfig',
  ],
  TOPIC_NOT_FOUND: ['DeleteTopic', 'DeletePartitions', 'SyncImport', 'AppendImport', 'ImportOffsets', 'FinishImport'],
  UNAUTHENTICATED: ['Logout'],
  UNKNOWN_MEMBER: [
    'GroupHeartbeat',
    'LeaveGroup',
    'JoinClassicGroup',
    'SyncClassicGroup',
    'HeartbeatClassicGroup',
    'LeaveClassicGroup',
    'CommitClassicOffsets',
    'HeartbeatConsumerGroup',
  ],
  UNKNOWN_PRODUCER: [
    'AbortTransaction',
    'CommitTransaction',
    'DescribeTransaction',
    'ForceAbortTransaction',
    'EnlistInTransaction',
    'ResolveTransaction',
    'EndResolvedTransaction',
  ],
  USER_NOT_FOUND: ['DeleteScramUser', 'RotatePassword', 'RevokePreviousPassword'],
  WRONG_CLUSTER: ['RegisterBroker'],
};

/** A query is known only to its gateway, and Raft runs below the metadata. The sender of its messages is not a member. */
const errorsWithoutMetadata = {
  INVALID_REQUEST: ['UpdateWatch', 'UpdateQuery', 'CloseQuery'],
  UNAUTHORIZED: ['PreVote', 'RequestVote', 'TimeoutNow'],
};

const loginMethods = ['Authenticate', 'CreateToken', 'Logout', 'RevokeTokens'];

export function expectationsOf(
  { name }: DescMethod,
  isSecured: boolean,
): Pick<Probe, 'expectedCodes' | 'needsNoMetadata'> {
  const codesIn = (table: object): string[] => Object.keys(table).filter((code) => table[code].includes(name));
  const constant = !isSecured && loginMethods.includes(name) ? ['INVALID_REQUEST'] : codesIn(errorsWithoutMetadata);
  if (constant.length > 0) return { expectedCodes: constant, needsNoMetadata: true };
  return { expectedCodes: codesIn(expectedErrors) };
}

function encode(message: DescMessage, own: object, common: object): Uint8Array {
  return toBinary(message, fromJson(message, fill(message, own, common)));
}

function fill(message: DescMessage, own: object, common: object) {
  const values = { ...common, ...own };
  const json = {};
  for (const field of message.fields) {
    const items = [values[field.localName] ?? []].flat().flatMap((value) => jsonOf(field, value, common) ?? []);
    if (items.length > 0) json[field.name] = field.fieldKind === 'list' ? items : items[0];
  }
  return json;
}

/** Returns undefined if the value is meant for a field of the same name and another type. */
function jsonOf(field: DescField, value: unknown, common: object) {
  if (field.fieldKind === 'map' || field.message?.typeName.startsWith('google.')) return value;
  if (field.scalar === ScalarType.BYTES) return Buffer.from(value).toString('base64');
  if (field.message === undefined) return typeof value === 'object' ? undefined : value;
  return typeof value === 'object' ? fill(field.message, value, common) : undefined;
}
