/** Logins, ACLs, quotas and the audit log for Kafka clients. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import {
  CreateAcls,
  CreateTopics,
  DeleteAcls,
  DeleteTopics,
  DescribeAcls,
  InitProducerId,
  JoinGroup,
  Metadata,
  OffsetCommit,
  Produce,
  SaslAuthenticate,
  SaslHandshake,
} from '@fleetmq/kafka/messages';
import kafkajs from 'kafkajs';
import { grantOf, startAccessCluster } from '../security/testing/access-cluster.ts';
import { connectWire, errorOf } from './testing/wire-client.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
await cluster.createTopics('orders', 'secrets');
const { url, security } = cluster.fleet;
const tls = { ca: security.ca };

async function plainLogin(client, { name, password }) {
  await client.call(SaslHandshake, { mechanism: 'PLAIN' });
  return client.call(SaslAuthenticate, { authBytes: Buffer.from(`\0${name}\0${password}`) });
}

async function loggedIn(user) {
  const client = await connectWire(url, tls);
  assert.equal(errorOf(await plainLogin(client, user)), 'NONE');
  return client;
}

const topicsOf = async (client, topics = null) =>
  (await client.call(Metadata, { topics })).topics.map((each) => `${each.name} ${errorOf(each)}`);

test('KafkaJS logs in with SCRAM, PLAIN and a token, and not with a wrong password', async () => {
  const { name: username, password, token } = await cluster.user('alice', 'READ topic orders');
  const topics = async (sasl) => {
    const options = {
      brokers: [new URL(url).host],
      ssl: tls,
      sasl,
      logLevel: kafkajs.logLevel.NOTHING,
      retry: { retries: 0 },
    };
    const admin = new kafkajs.Kafka(options).admin();
    return admin
      .connect()
      .then(() => admin.listTopics())
      .finally(() => admin.disconnect());
  };
  for (const mechanism of ['scram-sha-256', 'plain', 'plain']) {
    assert.deepEqual(await topics({ mechanism, username, password }), ['orders']);
    await assert.rejects(topics({ mechanism, username, password: 'wrong' }), {
      name: 'KafkaJSSASLAuthenticationError',
    });
  }
  assert.deepEqual(await topics({ mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: token }) }), [
    'orders',
  ]);
  await assert.rejects(topics({ mechanism: 'scram-sha-512', username, password }), /SASL mechanism/);
});

test('nothing is served before a login, and a connection cannot change its user', async () => {
  using anonymous = await connectWire(url, tls);
  await assert.rejects(topicsOf(anonymous), /closed/);
  const [bob, carol] = [await cluster.user('bob'), await cluster.user('carol')];
  using client = await loggedIn(bob);
  assert.ok((await plainLogin(client, bob)).sessionLifetimeMs > 0n);
  assert.equal(errorOf(await plainLogin(client, carol)), 'SASL_AUTHENTICATION_FAILED');
  await client.closed;
});

test('a client without rights learns nothing from creating or deleting a topic', async () => {
  using owner = await loggedIn(await cluster.user('keeper', 'DESCRIBE topic secrets'));
  const [{ topicId }] = (await owner.call(Metadata, { topics: [{ name: 'secrets' }] })).topics;
  using client = await loggedIn(await cluster.user('outsider'));
  const [deleted] = (await client.call(DeleteTopics, { topics: [{ name: null, topicId }] })).responses;
  const [created] = (await client.call(CreateTopics, { topics: [{ name: 'secrets', numPartitions: 0 }] })).topics;
  for (const result of [deleted, created]) assert.equal(errorOf(result), 'TOPIC_AUTHORIZATION_FAILED');
  assert.doesNotMatch(JSON.stringify(deleted), /secrets/);
});

test('a client certificate needs no SASL, and version 0 of the handshake works', async () => {
  await cluster.grant('CN=service', 'DESCRIBE topic secrets');
  using certified = await connectWire(url, { ...tls, ...(await security.issue({ client: 'service' })) });
  assert.deepEqual(await topicsOf(certified), ['secrets NONE']);
  const { name, password } = await cluster.user('old', 'DESCRIBE topic orders');
  using old = await connectWire(url, tls);
  await old.call(SaslHandshake, { mechanism: 'PLAIN' }, 0);
  const message = Buffer.from(`\0${name}\0${password}`);
  old.socket.write(Buffer.concat([Buffer.of(0, 0, 0, message.length), message]));
  assert.deepEqual([(await old.nextFrame()).length, await topicsOf(old)], [0, ['orders NONE']]);
});

test("ACLs apply to every kind of resource with Kafka's codes, are audited, and take effect on an open connection", async () => {
  using client = await loggedIn(await cluster.user('dave', 'WRITE topic orders', 'READ group own'));
  const commit = async (groupId) =>
    errorOf(
      (await client.call(OffsetCommit, { groupId, topics: [{ name: 'orders', partitions: [{}] }] })).topics[0]
        .partitions[0],
    );
  const join = { groupId: 'other', sessionTimeoutMs: 10_000, protocolType: 'consumer', protocols: [{ name: 'range' }] };
  const denied = [
    await client.produce('secrets', [{ value: 'v' }]),
    await client.produce('missing', [{ value: 'v' }]),
    (await client.fetch('orders')).error,
    await commit('own'),
    errorOf(
      (await client.call(CreateTopics, { topics: [{ name: 'new', numPartitions: 1, replicationFactor: 1 }] }))
        .topics[0],
    ),
    await commit('other'),
    errorOf(await client.call(JoinGroup, join)),
    errorOf(await client.call(InitProducerId, { transactionalId: 't', transactionTimeoutMs: 1_000 })),
    errorOf(await client.call(DescribeAcls, {})),
  ];
  assert.deepEqual(
    denied.map((name) => name.replace('_AUTHORIZATION_FAILED', '')),
    [...new Array(5).fill('TOPIC'), 'GROUP', 'GROUP', 'TRANSACTIONAL_ID', 'CLUSTER'],
  );
  assert.deepEqual(await topicsOf(client, [{ name: 'secrets' }]), ['secrets TOPIC_AUTHORIZATION_FAILED']);
  assert.ok(cluster.audit({ principal: 'User:dave', operation: 'WRITE', resourceName: 'secrets' }).length > 0);

  assert.equal(await client.produce('orders', [{ value: 'v' }]), 0);
  await cluster.revoke('dave', 'WRITE topic orders');
  assert.equal(await client.produce('orders', [{ value: 'v' }]), 'TOPIC_AUTHORIZATION_FAILED');
  await cluster.grant('dave', 'WRITE topic orders');
  assert.equal(await client.produce('orders', [{ value: 'v' }]), 1);
  await cluster.root.admin.deleteScramUser({ name: 'dave' });
  await client.closed;
});

test('after a second login, writes have the scope of the new token, and a denial does not name a hidden topic', async () => {
  await cluster.createTopics('earlier', 'later');
  using client = await connectWire(url, tls);
  const useTokenFor = async (topic) => {
    const { token } = await cluster.fleet.client.createToken({ scope: [grantOf(`WRITE topic ${topic}`)] });
    await client.call(SaslHandshake, { mechanism: 'OAUTHBEARER' });
    await client.call(SaslAuthenticate, { authBytes: Buffer.from(`n,,\x01auth=Bearer ${token}\x01\x01`) });
    assert.equal(await client.produce(topic, [{ value: 'v' }]), 0);
    return (await client.call(Metadata, { topics: [{ name: topic }] })).topics[0].topicId;
  };
  const topicId = await useTokenFor('earlier');
  await useTokenFor('later');
  const request = { acks: 1, transactionalId: null, topicData: [{ topicId, partitionData: [{}] }] };
  const [result] = (await client.call(Produce, request)).responses[0].partitionResponses;
  assert.equal(errorOf(result), 'TOPIC_AUTHORIZATION_FAILED');
  assert.doesNotMatch(result.errorMessage, /earlier/);
});

test("ACLs are created, matched and deleted in Kafka's terms", async () => {
  using root = await loggedIn({ name: security.user, password: security.password });
  const acl = {
    resourceType: 2,
    resourceName: 'team-',
    resourcePatternType: 4,
    principal: 'User:erin',
    host: '*',
    operation: 3,
    permissionType: 3,
  };
  const cluster_ = { ...acl, resourceType: 4, resourceName: 'kafka-cluster', resourcePatternType: 3, operation: 8 };
  const { results } = await root.call(CreateAcls, {
    creations: [acl, cluster_, { ...acl, operation: 11 }, { ...cluster_, operation: 5 }],
  });
  assert.deepEqual(results.map(errorOf), ['NONE', 'NONE', 'INVALID_REQUEST', 'INVALID_REQUEST']);
  assert.match(results[2].errorMessage, /part of Alter/);
  const all = {
    resourceTypeFilter: 1,
    resourceNameFilter: null,
    patternTypeFilter: 1,
    principalFilter: 'User:erin',
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  };
  const names = async (filter) =>
    (await root.call(DescribeAcls, { ...all, ...filter })).resources.map(({ resourceName }) => resourceName);
  assert.deepEqual([await names({}), await names({ resourceNameFilter: 'team-a' })], [['team-', 'kafka-cluster'], []]);
  const { filterResults } = await root.call(DeleteAcls, {
    filters: [{ ...all, resourceNameFilter: 'team-a', patternTypeFilter: 2 }],
  });
  assert.deepEqual([filterResults[0].matchingAcls.length, await names({})], [1, ['kafka-cluster']]);
  assert.equal(
    cluster.audit({ principal: `User:${security.user}`, rpc: 'DeleteAcls', outcome: 'done' }).at(-1).request.acls[0]
      .resource_name,
    'team-',
  );
});

test('a quota is reported as throttle time, and holds up the next request until it is raised', async () => {
  await cluster.createTopics('metered');
  using client = await loggedIn(await cluster.user('frank', 'ALL topic metered'));
  const setQuota = (consumeBytesPerSecond) =>
    cluster.root.admin.setQuotas({ quotas: [{ user: 'frank', consumeBytesPerSecond }] });
  await client.produce('metered', [{ value: Buffer.alloc(100_000) }]);
  await setQuota(1_000n);
  const { throttleTimeMs, records } = await client.fetch('metered');
  assert.ok(records.length === 1 && throttleTimeMs > 90_000, `${throttleTimeMs}`);
  const next = client.fetch('metered');
  await setQuota(1_000_000n);
  assert.equal((await next).throttleTimeMs, 0);
});
