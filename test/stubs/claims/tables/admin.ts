/** The claims about metadata, administration, logins, monitoring and imports, in a secured cluster. */
import assert from 'node:assert/strict';
import { zstdCompressSync } from 'node:zlib';
import { create, toBinary } from '@bufbuild/protobuf';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import { nodeChecksum } from '@fleetmq/shared/node';
import { Metadata } from '@grpc/grpc-js';
import { checkImportedBatch, DigestBuilder } from '../../../../packages/record/src/index.ts';
import { textOf } from '../../../large-records/testing/records.ts';
import {
  atGateway,
  bytes,
  claim,
  codeOf,
  duration,
  gives,
  kib,
  limits,
  msOf,
  patiently,
  text,
  times,
  unique,
} from '../testing/rows.ts';

const dayMs = 86_400_000;
const partitionsOf = (count) => times(count, (partition) => ({ topicPartition: { topic: 'absent', partition } }));
const planTopic = (rpc, fields) => rpc.CreateTopic({ name: unique(), validateOnly: true, ...fields });
const settingOf = ({ config }, name) => config.find((entry) => entry.name === name).value;
const keys = { salt: bytes(16), storedKey: bytes(32), serverKey: bytes(32) };
const upsertUser = (rpc, fields) =>
  rpc.UpsertScramUser({ name: 'ann', mechanism: 'SCRAM-SHA-256', ...keys, ...fields });
const acl = {
  principal: 'User:ann',
  host: '*',
  operation: 'READ',
  allow: true,
  resourceType: 'topic',
  resourceName: 'quiet',
};
const numbers = (count) => times(count, (index) => index);
const grant = { operation: 'READ', resourceType: 'key', resourceName: 'quiet', key: 'k' };
const keyGrant = { operation: 'READ', topic: 'quiet', key: 'k' };
const createToken = (rpc, fields) => rpc.CreateToken({ scope: [grant], subject: 'ann', ...fields });
const createV1Token = (rpc, fields) =>
  rpc['MessageService.CreateToken']({ grants: [keyGrant], subject: 'ann', ...fields });
const jsonSchema = (schema) => ({ format: 'SCHEMA_FORMAT_JSON_SCHEMA', content: Buffer.from(JSON.stringify(schema)) });
const setSchema = (rpc, name, schema) => rpc.SetSchema({ name, definition: jsonSchema(schema), force: true });
const ref = { importId: 'import-1-0123abcd' };
const appendImport = async (rpc, fields) => {
  const name = unique();
  await rpc.CreateImportTopic({ ref, name, sourceId: 'a', partitionCount: 1, replicationFactor: 1 });
  return rpc.AppendImport({ ref, topicPartition: { topic: name }, digest: {}, ...fields });
};

/** Imports one batch that ends at `endOffset`. */
async function importBatch(rpc, records, endOffset, compress = undefined) {
  const encoded = toBinary(RecordBatchSchema, create(RecordBatchSchema, { records }));
  const batch = { baseOffset: 0, endOffset, compressionType: 0, records: encoded, logAppendTimeMs: Date.now() };
  const builder = new DigestBuilder(nodeChecksum);
  // A batch that is too large has no digest. It is sent anyway, for the server to refuse.
  await checkImportedBatch(batch, builder, {
    codecs: new Map(),
    checksum: nodeChecksum,
    mayHaveLargeRecords: true,
  }).catch(() => undefined);
  const sent = compress ? { ...batch, compressionType: 2, records: compress(encoded) } : batch;
  return appendImport(rpc, { toOffset: endOffset, batches: [sent], digest: builder.digest });
}

/** The user "partial" may read only the first partition of "pair". */
const partial = { ...acl, principal: 'User:partial', resourceName: 'pair' };

async function isAllowed(rpc, partitions) {
  return (await rpc.EvaluateAcl({ ...partial, host: '127.0.0.1', partitions })).allowed;
}

function limitsLifetime(create) {
  return async (rpc) => {
    assert.equal(Math.ceil(msOf((await create(rpc)).expiresIn) / 60_000), 15);
    await limits({ max: 3_600_000 }, (_, ms) => create(rpc, { lifetime: duration(ms) }))();
  };
}

async function planRestore(rpc) {
  return (await rpc.PlanRestore({ topic: 'deleted' })).summary;
}

/** One broker has no capacity for the most partitions that a topic may have, which is a different error. */
function limitsPartitions(call) {
  return gives(['RESOURCE_EXHAUSTED', 'INVALID_REQUEST'], (rpc) =>
    Promise.all([10_000, 10_001].map((count) => codeOf(call(rpc, count)))),
  );
}

const tokenMax = { 'security.token-max-ms': 3_600_000 };

export const options = {
  secure: true,
  hasBackup: true,
  topics: { pair: { partitions: 2 }, typed: { partitions: 1 }, deleted: { partitions: 1 } },
  settings: { gateway: tokenMax },
};

export async function prepare(rpc) {
  await rpc.Publish({ topic: 'deleted', messages: [{}] });
  await rpc.SyncBackup({}, patiently());
  await rpc.DeleteTopic({ name: 'deleted' });
  await rpc.CreateAcls({ acls: [{ ...partial, resourceType: 'partition', partitions: [0] }] });
  await setSchema(rpc, 'typed', { type: 'object' });
  await setSchema(rpc, 'typed', { type: 'object', title: 'second', required: ['id'] });
}

export const rows = [
  claim(
    'GetTopicMetadataRequest.topics',
    'At most 1,000 topic names',
    limits({ max: 1_000 }, (rpc, n) => rpc.GetTopicMetadata({ topics: times(n, unique) })),
  ),
  claim(
    'GetTopicMetadataRequest.min_metadata_version',
    'Waits up to 5 s until the server has this metadata version, and then fails with NOT_AVAILABLE.',
    async (rpc, { assertLasts }) => {
      const call = codeOf(rpc.GetTopicMetadata({ minMetadataVersion: 1e9 }));
      await assertLasts(5_000, () => call);
      assert.equal(await call, 'UNAVAILABLE');
    },
  ),
  claim(
    'GetSchemaRequest.schema_version',
    'Default: the newest.',
    gives(2, async (rpc) => (await rpc.GetSchema({ name: 'typed' })).schema.version),
  ),
  claim(
    'BrokerId.id',
    'from 1 to 2^31-1, as a decimal string',
    gives('1', async (rpc) => (await rpc.GetBrokerList({})).brokers[0].broker.id),
  ),
  claim('Endpoint.port', 'The TCP port, from 1 to 65535.', async (rpc, { fleet }) => {
    const [{ host, port }] = (await rpc.GetBrokerList({})).brokers[0].endpoints;
    assert.equal(`${host}:${port}`, fleet.brokers[0]);
  }),
  atGateway(
    'ElectLeadersRequest.choices',
    'At most 10,000 entries.',
    limits({ max: 10_000 }, (rpc, n) => rpc.ElectLeaders({ choices: partitionsOf(n) })),
  ),
  atGateway(
    'StartReassignmentRequest.partitions',
    '1 to 10,000 distinct partitions.',
    limits({ min: 1, max: 10_000 }, (rpc, n) =>
      rpc.StartReassignment({
        partitions: partitionsOf(n).map((each) => ({ ...each, replicas: [1] })),
        validateOnly: true,
      }),
    ),
  ),
  atGateway(
    'CreateTopicRequest.partition_count',
    'Default: 1.',
    gives(1, async (rpc) => (await planTopic(rpc)).topic.partitions.length),
  ),
  atGateway(
    'CreateTopicRequest.partition_count',
    "Maximum: the controllers' limits.partitions-per-topic (default: 10,000).",
    limitsPartitions((rpc, partitionCount) => planTopic(rpc, { partitionCount })),
  ),
  atGateway(
    'AddPartitionsRequest.total_count',
    'The limit is that of CreateTopicRequest.partition_count.',
    limitsPartitions((rpc, totalCount) => rpc.AddPartitions({ name: 'pair', totalCount, validateOnly: true })),
  ),
  atGateway(
    'CreateTopicRequest.replication_factor',
    'Default: the smaller of 3 and the number of live brokers.',
    gives([1], async (rpc) => (await planTopic(rpc)).topic.partitions[0].replicas),
  ),
  atGateway(
    'CreateTopicRequest.replication_factor',
    'More than the number of registered brokers fails',
    limits({ max: 1 }, (rpc, replicationFactor) => planTopic(rpc, { replicationFactor })),
  ),
  atGateway('AlterTopicConfigRequest.remove', 'reset to their defaults', async (rpc) => {
    const before = await rpc.DescribeTopic({ name: 'pair' });
    await rpc.AlterTopicConfig({ name: 'pair', set: { 'retention.ms': '123456789' } });
    assert.deepEqual((await rpc.AlterTopicConfig({ name: 'pair', remove: ['retention.ms'] })).config, before.config);
  }),
  atGateway('AlterClusterConfigRequest.remove', 'reset to their defaults', async (rpc) => {
    const before = await rpc.DescribeClusterConfig({});
    const { name } = before.config.find((entry) => entry.name.endsWith('retention.ms'));
    assert.equal(settingOf(await rpc.AlterClusterConfig({ set: { [name]: '123456789' } }), name), '123456789');
    assert.deepEqual((await rpc.AlterClusterConfig({ remove: [name] })).config, before.config);
  }),
  atGateway(
    'TopicMetadata.config',
    "The settings that differ from the cluster's defaults.",
    gives(
      { 'retention.ms': '123456789' },
      async (rpc) => (await planTopic(rpc, { config: { 'retention.ms': '123456789' } })).topic.config,
    ),
  ),
  atGateway(
    'UpsertScramUserRequest.name',
    '1 to 249 characters.',
    limits({ min: 1, max: 249 }, (rpc, n) => upsertUser(rpc, { name: text(n) })),
  ),
  atGateway(
    'UpsertScramUserRequest.iterations',
    '4,096 to 10,000,000.',
    limits({ min: 4_096, max: 10_000_000 }, (rpc, iterations) => upsertUser(rpc, { iterations })),
  ),
  atGateway(
    'UpsertScramUserRequest.iterations',
    'Default 600,000.',
    gives(600_000, async (rpc) => {
      await upsertUser(rpc);
      return (await rpc.ListScramUsers({})).users.find(({ name }) => name === 'ann').iterations;
    }),
  ),
  atGateway(
    'UpsertScramUserRequest.salt',
    'At least 16 random bytes.',
    limits({ min: 16 }, (rpc, n) => upsertUser(rpc, { salt: bytes(n) })),
  ),
  atGateway(
    'RotatePasswordRequest.keep_previous',
    'from 1 ms to 30 days',
    limits({ min: 1, max: 30 * dayMs }, (rpc, ms) =>
      rpc.RotatePassword({ name: 'absent', ...keys, keepPrevious: duration(ms) }),
    ),
  ),
  atGateway(
    'Acl.partitions',
    '1 to 256 partitions',
    limits({ min: 1, max: 256 }, (rpc, n) =>
      rpc.CreateAcls({ acls: [{ ...acl, resourceType: 'partition', partitions: numbers(n) }] }),
    ),
  ),
  atGateway(
    'CreateAclsRequest.acls',
    '1 to 1,000.',
    limits({ min: 1, max: 1_000 }, (rpc, n) => rpc.CreateAcls({ acls: times(n, () => acl) })),
  ),
  atGateway(
    'EvaluateAclRequest.partitions',
    'up to 256 partitions',
    limits({ max: 256 }, (rpc, n) => isAllowed(rpc, numbers(n))),
  ),
  atGateway(
    'EvaluateAclRequest.partitions',
    'Default: the whole topic.',
    gives([false, true], (rpc) => Promise.all([[], [0]].map((partitions) => isAllowed(rpc, partitions)))),
  ),
  atGateway(
    'SchemaDefinition.content',
    'at most 256 KiB',
    limits({ max: 256 * kib, refusal: 'RESOURCE_EXHAUSTED' }, (rpc, n) =>
      rpc.CheckSchema({ name: 'quiet', definition: jsonSchema({ title: text(n - 12) }) }),
    ),
  ),
  atGateway(
    'CheckSchemaResponse.findings',
    'At most 100.',
    gives(100, async (rpc) => {
      const schemaOf = (type) => ({
        type: 'object',
        properties: Object.fromEntries(times(150, (index) => [`p${index}`, { type }])),
      });
      await setSchema(rpc, 'pair', schemaOf('string'));
      return (await rpc.CheckSchema({ name: 'pair', definition: jsonSchema(schemaOf('number')) })).findings.length;
    }),
  ),
  atGateway(
    'DeleteSchemaRequest.schema_version',
    'Default: all.',
    gives('NOT_FOUND', async (rpc) => {
      await rpc.DeleteSchema({ name: 'typed' });
      return codeOf(rpc.GetSchema({ name: 'typed' }));
    }),
  ),

  atGateway(
    'Grant.key',
    '1 to 256 printable characters',
    limits({ min: 1, max: 256 }, (rpc, n) => createToken(rpc, { scope: [{ ...grant, key: text(n) }] })),
  ),
  atGateway(
    'v1.KeyGrant.key',
    '1 to 256 printable characters',
    limits({ min: 1, max: 256 }, (rpc, n) => createV1Token(rpc, { grants: [{ ...keyGrant, key: text(n) }] })),
  ),
  atGateway(
    'CreateTokenRequest.scope',
    '1 to 32 grants.',
    limits({ min: 1, max: 32 }, (rpc, n) => createToken(rpc, { scope: times(n, () => grant) })),
  ),
  atGateway(
    'v1.CreateTokenRequest.grants',
    '1 to 32 grants.',
    limits({ min: 1, max: 32 }, (rpc, n) => createV1Token(rpc, { grants: times(n, () => keyGrant) })),
  ),
  atGateway(
    'CreateTokenRequest.subject',
    '1 to 256 printable characters',
    limits({ min: 1, max: 256 }, (rpc, n) => createToken(rpc, { subject: text(n) })),
  ),
  atGateway(
    'v1.CreateTokenRequest.subject',
    '1 to 256 printable characters',
    limits({ min: 1, max: 256 }, (rpc, n) => createV1Token(rpc, { subject: text(n) })),
  ),
  atGateway(
    'CreateTokenRequest.lifetime',
    'The default is 15 minutes, and the maximum is security.token-max-ms; more fails with INVALID_REQUEST.',
    limitsLifetime(createToken),
  ),
  atGateway(
    'v1.CreateTokenRequest.lifetime',
    'Default: 15 minutes. Maximum: security.token-max-ms; more fails with INVALID_ARGUMENT.',
    limitsLifetime(createV1Token),
  ),
  claim(
    'WhoAmIRequest.checks',
    'Up to 100 permissions',
    limits({ max: 100 }, (rpc, n) => rpc.WhoAmI({ checks: times(n, () => acl) })),
  ),
  claim(
    'PermissionCheck.partition',
    'Default: the whole topic.',
    gives([false, true], async (rpc, { gateway }) => {
      const { token } = await gateway.CreateToken({
        scope: [{ ...partial, resourceType: 'partition', partitions: [0] }],
      });
      const metadata = Metadata.fromHttp2Headers({ authorization: `Bearer ${token}` });
      return (await rpc.WhoAmI({ checks: [partial, { ...partial, partition: 0 }] }, metadata)).allowed;
    }),
  ),
  claim(
    'AuthenticationRequest.auth_data',
    'At most 16 KiB.',
    gives(['UNAUTHENTICATED', 'INVALID_REQUEST'], async (rpc) => {
      const logIn = (length) =>
        codeOf(rpc.Authenticate({ mechanism: 'PLAIN', authData: Buffer.from('\0nobody\0'.padEnd(length, 'x')) }));
      return [await logIn(16 * kib), await logIn(16 * kib + 1)];
    }),
  ),

  atGateway(
    'GetThroughputRequest.window',
    'More than 1 h fails with INVALID_REQUEST.',
    limits({ max: 3_600_000 }, (rpc, ms) => rpc.GetThroughput({ window: duration(ms) })),
  ),
  atGateway(
    'GetThroughputRequest.window',
    'Default: 15 min.',
    gives(900_000, async (rpc) => {
      const { samples } = await rpc.GetThroughput({});
      return samples.length * (msOf(samples[1].time) - msOf(samples[0].time));
    }),
  ),
  atGateway('GetThroughputRequest.end_time', 'Default: now.', async (rpc, { fleet }) => {
    const startMs = fleet.clock.wallMs();
    const [before, last] = (await rpc.GetThroughput({})).samples.slice(-2).map(({ time }) => msOf(time));
    assert.ok(last > startMs - (last - before) && last <= fleet.clock.wallMs());
  }),

  atGateway(
    'AppendImportRequest.to_offset',
    'at most 2^48',
    limits({ min: 1, max: 2 ** 48 }, (rpc, toOffset) => appendImport(rpc, { toOffset })),
  ),
  atGateway('VerifyBackupRequest.cluster_id', 'Default: this cluster if its backup has topics', async (rpc) => {
    const responses = await rpc.VerifyBackup({}).toArray();
    assert.equal(responses.at(-1).clusterId, (await rpc.GetClusterMetadata({})).clusterId);
  }),
  atGateway(
    'PlanRestoreRequest.new_name',
    'Default: its name in the backup.',
    gives('deleted', async (rpc) => (await planRestore(rpc)).topics[0].name),
  ),
  atGateway(
    'PlanRestoreRequest.time',
    'Default: the latest in the backup.',
    gives(1, async (rpc) => (await planRestore(rpc)).topics[0].offsetCount),
  ),
  atGateway(
    'PlanRestoreRequest.replication_factor',
    'Default: their original one',
    gives(1, async (rpc) => (await planRestore(rpc)).topics[0].replicationFactor),
  ),
  ...Object.entries({
    Request: "Default: now, by the broker's clock.",
    Response: 'The time of the request, or its default.',
  }).map(([name, quote]) =>
    atGateway(`GetErasureStatus${name}.erased_time`, quote, async (rpc, { fleet }) => {
      const startMs = Math.floor(fleet.clock.wallMs());
      const erasedMs = msOf((await rpc.GetErasureStatus({ topic: 'quiet' })).erasedTime);
      assert.ok(erasedMs >= startMs && erasedMs <= fleet.clock.wallMs() + 1);
    }),
  ),
  atGateway(
    'ImportOffsetsRequest.offsets',
    'At most 1,000 offsets.',
    limits({ max: 1_000 }, (rpc, n) =>
      rpc.ImportOffsets({
        ref,
        groupId: 'imported',
        offsets: times(n, (partition) => ({ topic: 'absent', partition })),
      }),
    ),
  ),
  atGateway(
    'CreateImportTopicRequest.source_id',
    '1 to 64 hexadecimal digits.',
    limits({ min: 1, max: 64 }, (rpc, n) =>
      rpc.CreateImportTopic({ ref, name: unique(), sourceId: 'a'.repeat(n), partitionCount: 1, replicationFactor: 1 }),
    ),
  ),
  atGateway(
    'ImportBatch.end_offset',
    'At most 2^31 - 1 above base_offset.',
    limits({ max: 2 ** 31 - 1 }, (rpc, n) => importBatch(rpc, [{}, { offsetDelta: n - 1 }], n)),
  ),
  atGateway(
    'ImportBatch.records',
    "At most 100,000 records and 4,128,768 bytes before compression, whatever the topic's max.message.bytes. An uncompressed batch may be larger.",
    async (rpc) => {
      const withRecords = (count) => importBatch(rpc, new Array(count).fill({}), count);
      assert.equal(await codeOf(withRecords(100_000)), 'OK');
      await assert.rejects(withRecords(100_001), /100001 records .* too large/);
      // The record's two tags and lengths take 10 bytes.
      const value = (size) => Buffer.alloc(size - 10, textOf('', 30_000));
      const withBytes = (size, compress) => importBatch(rpc, [{ value: value(size) }], 1, compress);
      assert.equal(await codeOf(withBytes(4_128_768, zstdCompressSync)), 'OK');
      await assert.rejects(withBytes(4_128_769, zstdCompressSync), /4128768/);
      assert.equal(await codeOf(withBytes(4_128_769)), 'OK');
    },
  ),
  atGateway(
    'ImportedOffset.metadata',
    'As in a commit, with the same limit.',
    limits({ max: 4_096 }, async (rpc, n) => {
      const topic = unique();
      await rpc.CreateImportTopic({ ref, name: topic, sourceId: 'a', partitionCount: 1, replicationFactor: 1 });
      return rpc.ImportOffsets({ ref, groupId: unique(), offsets: [{ topic, metadata: 'é'.repeat(n) }] });
    }),
  ),
  atGateway('CreateTopicRequest.name', 'See TopicPartition.topic for the rules.', async (rpc) => {
    await limits({ min: 1, max: 249 }, (_, n) => planTopic(rpc, { name: text(n) }))();
    assert.equal(await codeOf(planTopic(rpc, { name: 'Az09._-' })), 'OK');
    for (const name of ['.', '..', 'a b']) assert.equal(await codeOf(planTopic(rpc, { name })), 'INVALID_REQUEST');
  }),
  atGateway('Grant.partitions', 'see Acl.partitions. A scope can name 256 partitions in total.', async (rpc) => {
    const grantOf = (count) => ({ ...partial, resourceType: 'partition', partitions: numbers(count) });
    await limits({ min: 1, max: 256 }, (_, n) => rpc.CreateToken({ scope: [grantOf(n)] }))();
    await limits({ max: 256 }, (_, n) => rpc.CreateToken({ scope: [grantOf(200), grantOf(n - 200)] }))();
  }),
  atGateway(
    'RevokeTokensRequest.subject',
    'See CreateTokenRequest.subject.',
    limits({ min: 1, max: 256 }, (rpc, n) => rpc.RevokeTokens({ subject: text(n) })),
  ),
];
