/**
 * No request can end a server that has a heap limit. Each list of each API is filled with repeated and with distinct
 * entries, by a user without permissions and by one who may use a topic with many partitions. The limits are those of a small
 * container; KAFKA_FULL_SIZE=1 tests the default ones, which takes several minutes.
 */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { encodeAssignment, encodeSubscription } from '@fleetmq/kafka';
import { apis } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { grantOf } from '../security/testing/access-cluster.ts';
import { connectWire, errorOf } from './testing/wire-client.ts';

const [heapMiB, decodedMiB, entries] = process.env.KAFKA_FULL_SIZE ? [256, 64, 190_000] : [96, 4, 10_000];
process.env.NODE_OPTIONS = `--max-old-space-size=${heapMiB}`;
const fleet = await startTestFleet({
  controllers: 1,
  brokers: 1,
  secure: true,
  inMemory: true,
  flags: {
    controller: ['--broker.session-timeout-ms=60s'],
    gateway: [`--kafka.decoded-bytes=${decodedMiB}MiB`],
    broker: ['--groups.partitions=1', '--transactions.partitions=1'],
  },
});
after(() => fleet[Symbol.asyncDispose]());

/** The topic, the group and the transactional ID all have this name. */
const name = 'wide';
const partitions = Array.from({ length: 100 }, (_, partition) => ({ topic: name, partition }));
await fleet.client.admin.topics.create(name, { partitions: partitions.length });
const tokenOf = async (...grants) => (await fleet.client.createToken({ scope: grants.map(grantOf) })).token;
const guest = await tokenOf('DESCRIBE topic other');
const member = await tokenOf('READ topic wide', 'WRITE topic wide', 'READ group wide', 'WRITE transactional_id wide');

async function connect(token) {
  const client = await connectWire(fleet.url, { ca: fleet.security.ca });
  await client.call(apis.SaslHandshake, { mechanism: 'OAUTHBEARER' });
  await client.call(apis.SaslAuthenticate, { authBytes: Buffer.from(`n,,\x01auth=Bearer ${token}\x01\x01`) });
  return client;
}

const bystander = await connect(member);
after(() => bystander[Symbol.dispose]());
const [{ topicId }] = (await bystander.call(apis.Metadata, { topics: [{ name }] })).topics;
const offsets = partitions.map(({ partition }) => ({
  partitionIndex: partition,
  committedMetadata: 'm'.repeat(4_000),
}));
await waitFor('large offsets', async () => {
  const { topics } = await bystander.call(
    apis.OffsetCommit,
    { groupId: name, topics: [{ name, partitions: offsets }] },
    8,
  );
  return errorOf(topics[0].partitions[0]) === 'NONE';
});

/** Values with which a request gets as far as possible. */
const chosen = {
  acks: -1,
  protocolType: 'consumer',
  sessionTimeoutMs: 6_000,
  resourceType: 2,
  timestamp: -3n,
  assignment: encodeAssignment(partitions),
  metadata: encodeSubscription(partitions.map(({ partition }) => `${partition}`)),
};

function listsOf(fields, version) {
  return fields
    .filter(({ since = 0, until = version, tag }) => since <= version && version <= until && tag === undefined)
    .flatMap((field) => [
      ...(field.isArray ? [field] : []),
      ...(Array.isArray(field.type) ? listsOf(field.type, version) : []),
    ]);
}

/** Builds a structure in which the list `long` has very many entries. Other lists have one entry, or are null for "all". */
function build(fields, long, index = 0, isInLong = false) {
  const entryOf = (field, index) => {
    const isRepeated = isInLong || field === long.list;
    if (Array.isArray(field.type)) return build(field.type, long, index, isRepeated);
    const text =
      long.hasLongName && !isRepeated && /^(name|topic|resourceName)$/.test(field.name) ? 'n'.repeat(32_000) : name;
    const values = {
      string: index ? `${name}${index}` : text,
      uuid: topicId,
      int32: field.default ?? index,
      int64: field.default ?? 0n,
    };
    return chosen[field.name] ?? values[field.type];
  };
  const struct = {};
  for (const field of fields.filter(({ tag }) => tag === undefined)) {
    const leadsToLong = Array.isArray(field.type) && listsOf(field.type, long.version).includes(long.list);
    if (field === long.list) {
      const length = Math.floor(
        entries / (1 + (Array.isArray(field.type) ? listsOf(field.type, long.version).length : 0)),
      );
      struct[field.name] = long.isDistinct
        ? Array.from({ length }, (_, at) => entryOf(field, at))
        : new Array(length).fill(entryOf(field, 0));
    } else if (!field.isArray) struct[field.name] = entryOf(field, index);
    else struct[field.name] = field.nullableSince <= long.version && !leadsToLong ? null : [entryOf(field, index)];
  }
  return struct;
}

for (const api of Object.values(apis)) {
  // Later versions of these have topic IDs, which are shorter than names.
  const version = api === apis.Produce || api === apis.Fetch ? 12 : api.maxVersion;
  for (const list of listsOf(api.request.fields, version)) {
    test(`${api.name} with ${entries} ${list.name}`, async () => {
      for (const [token, isDistinct, hasLongName] of [
        [guest, true],
        [member, true],
        [member, false],
        [member, true, true],
      ]) {
        using client = await connect(token);
        client.send(api, build(api.request.fields, { list, version, isDistinct, hasLongName }));
        await client.nextFrame().catch(() => client.closed);
        assert.equal(typeof (await bystander.produce(name, [{ value: 'still served' }])), 'number');
      }
    });
  }
}
