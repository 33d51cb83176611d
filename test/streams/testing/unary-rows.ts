/**
 * Every unary RPC that clients can call has a row, or is listed in `smallResponses`. A row's functions get the `place`: a `name`
 * that only this row uses, a `client`, `call` for any RPC, and `text`, which returns the test's filler in a given length.
 *
 *   prepare   Stores the data. What it returns is added to the place.
 *   request   A request that gets the same large response each time.
 *   bytes     The least size of that response in protobuf's binary encoding.
 *   hasText   The response has the filler in a string, in which JSON needs six bytes for each zero byte.
 */
import { create, toBinary } from '@bufbuild/protobuf';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { KeyService } from '@fleetmq/gen/client/keys';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { MonitoringService } from '@fleetmq/gen/client/monitoring';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AwaitJobsRequestSchema, QueueService } from '@fleetmq/gen/client/queue';
import { SchemaFormat } from '@fleetmq/gen/common/schema';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';

const [consumer, keys, metadata, producer, queues, admin, messages] = [
  ConsumerService,
  KeyService,
  MetadataService,
  ProducerService,
  QueueService,
  AdminService,
  MessageService,
].map((service) => service.method);

const key = 'k';
const megabyte = 1_000_000;
const resultBytes = 64_000;
const wait = { seconds: 30n };
const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));
const longName = (name, index, length) => `${name}.${index}.`.padEnd(length, 'x');

/** Keeps the calls in flight below the server's limits. */
async function repeat(count, act) {
  for (let start = 0; start < count; start += 50)
    await Promise.all(times(Math.min(50, count - start), (index) => act(start + index)));
}

async function record({ client, name, text }) {
  await client.admin.topics.create(name, { partitions: 1 });
  await client.producer({ compression: 'none' }).send(name, text(megabyte), { key });
}

async function addJobs({ client, call, name }, texts) {
  await client.admin.queues.create(name, { partitions: 1, keepResultsMs: 3_600_000, leaseMs: 3_600_000 });
  await call(messages.publish, { topic: name, messages: texts.map((text) => ({ text })) });
}

const job = (place) => addJobs(place, [place.text(megabyte)]);
/** A retry returns the jobs that the first attempt has leased, so all callers get the same job. */
const poll = ({ name }) => ({ queue: name, workerId: 'worker', requestId: 1, maxJobs: 1, maxWait: wait });

async function leasedJob(place) {
  await job(place);
  return { coordinatorId: (await place.call(queues.pollJobs, poll(place))).coordinatorId };
}

async function results(place) {
  const { call, name: queue, text } = place;
  await addJobs(place, times(16, String));
  const { jobs, cursor } = await call(messages.work, { queue, maxJobs: 16, wait });
  const results = jobs.map(({ ref }) => ({ ref, text: text(resultBytes) }));
  await call(messages.work, { queue, cursor, results, leave: true });
  return {
    ref: jobs[0].ref,
    coordinatorId: (await call(queues.pollJobs, { ...poll(place), maxJobs: 0 })).coordinatorId,
  };
}
const awaitResults = ({ name }) => ({ queue: name, jobs: times(16, (offset) => ({ offset: BigInt(offset) })) });

const schedule = ({ name, text }, index = 0) => ({
  queue: name,
  schedule: { id: `s${index}`, cron: '0 0 29 2 *', record: { value: Buffer.from(text(resultBytes)) } },
});

/** One topic with a name of the greatest length, which responses repeat for each partition. */
async function wideTopic({ client, name }) {
  const topic = longName(name, 0, 249);
  await client.admin.topics.create(topic, { partitions: 250 });
  return { topic, partitions: times(250, (partition) => ({ topic, partition })) };
}

/** Creating them is slow, so the rows that list topics share them. */
const manyTopics = ({ client }) =>
  repeat(500, (index) =>
    client.admin.topics.create(longName('many', index, 249), { partitions: 1, ifNotExists: true }),
  );

export const unaryRows = [
  {
    method: messages.history,
    prepare: record,
    request: ({ name }) => ({ topic: name, keys: [key], asText: true }),
  },
  {
    method: messages.pull,
    prepare: record,
    request: ({ name }) => ({ topic: name, asText: true, wait }),
    hasText: true,
  },
  {
    method: consumer.fetch,
    prepare: record,
    request: ({ name }) => ({ partitions: [{ topicPartition: { topic: name } }], minBytes: 1, maxWait: wait }),
  },
  {
    method: consumer.fetchBatch,
    prepare: record,
    request: ({ name }) => ({
      topics: [name],
      start: { position: { case: 'offset', value: 0n } },
      minBytes: 1,
      maxWait: wait,
    }),
  },
  {
    method: keys.history,
    prepare: record,
    request: ({ name }) => ({ topic: name, selection: { keys: [Buffer.from(key)] }, limit: 1 }),
  },
  {
    method: messages.work,
    async prepare(place) {
      await job(place);
      return { cursor: (await place.call(messages.work, { queue: place.name, extend: true })).cursor };
    },
    request: ({ name, cursor }) => ({ queue: name, cursor, asText: true, wait }),
    hasText: true,
  },
  { method: queues.pollJobs, prepare: leasedJob, request: poll },
  {
    method: queues.pollQueues,
    prepare: leasedJob,
    request: (place) => ({ coordinatorId: place.coordinatorId, polls: [{ ...poll(place), maxWait: undefined }] }),
  },
  { method: queues.listJobs, prepare: job, request: ({ name }) => ({ queue: name }) },
  { method: queues.getJob, prepare: job, request: ({ name }) => ({ queue: name, job: {} }) },
  {
    method: messages.getJob,
    prepare: results,
    request: ({ name, ref }) => ({ queue: name, ref, asText: true }),
    hasText: true,
    bytes: resultBytes,
  },
  { method: queues.awaitJobs, prepare: results, request: awaitResults },
  {
    method: queues.shareWaits,
    prepare: results,
    request(place) {
      const value = toBinary(AwaitJobsRequestSchema, create(AwaitJobsRequestSchema, awaitResults(place)));
      place.sessions = (place.sessions ?? 0) + 1;
      const waits = [{ id: 1, request: { case: 'awaitJobs', value } }];
      const call = { sessionId: `${place.name}.${place.sessions}`, sequence: 1, waits };
      return { coordinatorId: place.coordinatorId, call, maxWait: wait };
    },
  },
  { method: queues.setSchedule, prepare: (place) => addJobs(place, ['job']), request: schedule, bytes: resultBytes },
  {
    method: queues.listSchedules,
    async prepare(place) {
      await addJobs(place, ['job']);
      await repeat(16, (index) => place.call(queues.setSchedule, schedule(place, index)));
    },
    request: ({ name }) => ({ queue: name }),
  },
  {
    method: metadata.getSchema,
    async prepare({ client, call, name, text }) {
      await client.admin.topics.create(name, { partitions: 1 });
      const content = Buffer.from(JSON.stringify({ description: text(250_000).replaceAll('\0', ' ') }));
      await call(admin.setSchema, { name, definition: { format: SchemaFormat.JSON_SCHEMA, content } });
    },
    request: ({ name }) => ({ name }),
    bytes: 250_000,
  },
  {
    method: consumer.fetchOffsets,
    async prepare(place) {
      const { partitions } = await wideTopic(place);
      const offsets = partitions.map((topicPartition) => ({ topicPartition, metadata: place.text(4_000) }));
      await repeat(10, (index) =>
        place.call(consumer.commitOffsets, {
          groupId: place.name,
          offsets: offsets.slice(25 * index, 25 * index + 25),
        }),
      );
    },
    request: ({ name }) => ({ groupId: name }),
  },
  {
    method: consumer.listGroups,
    async prepare({ client, call, name }) {
      await client.admin.topics.create(name, { partitions: 1 });
      const offsets = [{ topicPartition: { topic: name } }];
      await repeat(1_000, (index) => call(consumer.commitOffsets, { groupId: longName(name, index, 1_000), offsets }));
    },
    request: ({ name }) => ({ prefix: name, pageSize: 1_000 }),
  },
  {
    method: consumer.describeGroup,
    prepare({ call, name }) {
      const topics = times(100, (index) => longName(name, index, 249));
      return repeat(41, () => call(consumer.joinGroup, { groupId: name, topics, sessionTimeout: { seconds: 1_800n } }));
    },
    request: ({ name }) => ({ groupId: name }),
  },
  {
    method: producer.listTransactions,
    prepare: ({ call, name }) =>
      repeat(1_000, (index) => call(producer.initTransaction, { transactionalId: longName(name, index, 1_000) })),
    request: ({ name }) => ({ prefix: name, pageSize: 1_000 }),
  },
  { method: metadata.listTopics, prepare: manyTopics, request: () => ({ prefix: 'many' }), bytes: 125_000 },
  { method: metadata.getTopicMetadata, prepare: manyTopics, request: () => ({}), bytes: 125_000 },
  { method: MonitoringService.method.listTopicUsage, prepare: manyTopics, request: () => ({}), bytes: 100_000 },
  {
    method: admin.listAcls,
    prepare({ call, name }) {
      const acl = { principal: `User:${name}`, host: '*', operation: 'READ', allow: true, resourceType: 'group' };
      const aclsOf = (part) => times(100, (index) => ({ ...acl, resourceName: longName(part, index, 249) }));
      return repeat(40, (part) => call(admin.createAcls, { acls: aclsOf(part) }));
    },
    request: ({ name }) => ({ principal: `User:${name}` }),
  },
  {
    method: admin.listQuotas,
    prepare({ call }) {
      const quotaOf = (part, index) => ({ clientId: longName(part, index, 249), produceBytesPerSecond: 1_000n });
      return repeat(40, (part) => call(admin.setQuotas, { quotas: times(100, (index) => quotaOf(part, index)) }));
    },
    request: () => ({}),
  },
].map((row) => ({ name: `${row.method.parent.name}/${row.method.name}`, bytes: megabyte, ...row }));

/** For each reason, the methods of each service. */
export const smallResponses = {
  'it has a status and a few values': {
    AuthService: 'Authenticate Logout CreateToken RevokeTokens WhoAmI ListLoginMethods',
    ProducerService: 'InitTransaction CommitTransaction AbortTransaction ForceAbortTransaction Append',
    ConsumerService: 'LeaveGroup DeleteGroup RemoveMember EraseRecords',
    MessageService: 'CreateToken RevokeTokens UpdateWatch CancelJob SetPresence',
    QueueService: 'DescribeQueue ForgetJobIds DeleteSchedule',
    MetadataService: 'GetPartitionLeader',
    BackupService: 'SyncBackup ResumeBackup StartRestore',
    ErasureService: 'EraseSelected',
    ImportService: 'CreateImportTopic SyncImport AppendImport ImportOffsets FinishImport',
    StreamingService: 'UpdateQuery CloseQuery LoadChunk',
    AdminService: `DeleteTopic AlterTopicConfig DescribeClusterConfig AlterClusterConfig DrainBroker DeleteScramUser
      RotatePassword RevokePreviousPassword CreateAcls DeleteAcls EvaluateAcl SetQuotas DeleteSchema TransferController
      CancelReassignment ListFeatures UpdateFeatures UnregisterBroker InviteServer RemoveServer RevokeInvitation`,
    Health: 'Check List',
  },
  'it has a fixed maximum of short entries': {
    ProducerService: 'Produce',
    KeyService: 'FindLast',
    MonitoringService: 'GetThroughput',
    AdminService: 'SetSchema CheckSchema',
  },
  'it has a short entry for each item of the request': {
    ProducerService: 'ProduceBatch',
    ConsumerService: 'CommitOffsets DeleteOffsets ResetOffsets ListOffsets DeleteRecords',
    MessageService: 'Publish',
    QueueService: 'RetryJobs DiscardJobs EraseJobs',
  },
  'it has a short entry for each partition of one topic, member or transaction': {
    ProducerService: 'DescribeTransaction',
    ConsumerService: 'JoinGroup GroupHeartbeat',
    QueueService: 'DrainQueue',
    AdminService: 'CreateTopic DescribeTopic AddPartitions',
  },
  'it has a short entry for each node': {
    MetadataService: 'GetBrokerList GetClusterMetadata',
    AdminService: 'DescribeCluster ListControllers AddController RemoveController ReplaceController ListServers',
  },
  'it has a short entry for each thing that an operator has created, started or must repair': {
    ConsumerService: 'RepairPartition',
    QueueService: 'ListQueues',
    ConditionService: 'ListConditions',
    BackupService: 'GetBackupStatus ListBackups PlanRestore GetRestore GetErasureStatus',
    ImportService: 'ListImports',
    AdminService: 'ListScramUsers UpsertScramUser StartReassignment ListReassignments ElectLeaders',
  },
  'only a gateway calls it, on behalf of a Kafka client': {
    KafkaGroupService: `JoinClassicGroup SyncClassicGroup HeartbeatClassicGroup LeaveClassicGroup CommitClassicOffsets
      DeleteClassicOffsets DescribeClassicGroup FetchKafkaOffsets HeartbeatConsumerGroup DescribeConsumerGroup`,
    KafkaTransactionService: 'ResolveTransaction EndResolvedTransaction',
    ProducerStateService: 'DescribeProducers',
  },
};
