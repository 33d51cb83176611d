/** Logins, ACLs, quotas and the audit log for Kafka clients. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AdminService } from '@fleetmq/gen/controller/admin';
import {
  AlterConfigs,
  CreateAcls,
  CreatePartitions,
  CreateTopics,
  DeleteAcls,
  DeleteTopics,
  DescribeAcls,
  DescribeConfigs,
  IncrementalAlterConfigs,
  InitProducerId,
  JoinGroup,
  Metadata,
  OffsetCommit,
  Produce,
  SaslAuthenticate,
  SaslHandshake,
} from '@fleetmq/kafka/messages';
import { deriveCredential, fetchParameters } from '@fleetmq/security/scram';
import { makeTestCertificate } from '@fleetmq/shared/runtime/testing';
import kafkajs from 'kafkajs';
import { grantOf, outcomeOf, partitionOf, recordFor, startAccessCluster } from '../security/testing/access-cluster.ts';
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

async function topics(sasl) {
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
}

test('KafkaJS logs in with SCRAM, PLAIN and a token, and not with a wrong password', async () => {
  const { name: username, password, token } = await cluster.user('alice', 'READ topic orders');
  for (const mechanism of ['scram-sha-256', 'plain', 'plain']) {
    assert.deepEqual(await topics({ mechanism, username, password }), ['orders']);
    await assert.rejects(topics({ mechanism, username, password: 'wrong' }), {
      name: 'KafkaJSSASLAuthenticationError',
    });
  }
  assert.deepEqual(await topics({ mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: token }) }), [
    'orders',
  ]);
});

const sha512Login = (username: string, password: string) =>
  topics({ mechanism: 'scram-sha-512', username, password }).then(
    () => 'OK',
    ({ message }) => message,
  );

test('an older password gets the same hint as an unknown user, and works with SCRAM-SHA-512 once it is set again', async () => {
  const { name, password, gateway } = await cluster.user('veteran');
  const refusal = await sha512Login(name, password);
  assert.match(refusal, /fleetmq user set-password/);
  assert.equal(await sha512Login('nobody', password), refusal);
  await cluster.fleet.client.admin.users.set(name, password, { iterations: 4_096 });
  assert.equal(await sha512Login(name, password), 'OK');
  assert.equal(await sha512Login(name, 'wrong'), refusal);
  assert.equal((await gateway.auth.whoAmI({})).principal, 'User:veteran');
  assert.equal(await sha512Login(security.user, security.password), 'OK');
});

test('SCRAM-SHA-512 follows every change of a password, also by a client that does not know it', async () => {
  const { users } = cluster.fleet.client.admin;
  const accepts = async (password: string) => (await sha512Login('mover', password)) === 'OK';
  const setAsOlderClient = async (password: string) => {
    const parameters = await fetchParameters('mover', cluster.dial('gateway').auth.authenticate);
    await cluster.root.admin.upsertScramUser({ name: 'mover', ...(await deriveCredential(password, parameters)) });
  };
  await users.set('mover', 'first', { iterations: 4_096 });
  await users.set('mover', 'second', { keepPreviousMs: 3_600_000 });
  assert.deepEqual([await accepts('first'), await accepts('second')], [true, true]);
  await users.revokePreviousPassword('mover');
  await setAsOlderClient('second');
  assert.deepEqual([await accepts('first'), await accepts('second')], [false, true]);
  await setAsOlderClient('third');
  assert.deepEqual([await accepts('second'), await accepts('third')], [false, false]);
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
    creations: [acl, cluster_, { ...cluster_, operation: 9 }, { ...acl, operation: 12 }],
  });
  assert.deepEqual(results.map(errorOf), ['NONE', 'NONE', 'INVALID_REQUEST', 'INVALID_REQUEST']);
  assert.match(results[2].errorMessage, /ClusterAction is not needed/);
  const lockout = { ...cluster_, principal: 'User:*', operation: 7, permissionType: 2 };
  const slips = await root.call(CreateAcls, { creations: [{ ...acl, resourceName: 'payroll ' }, lockout] });
  assert.deepEqual(slips.results.map(errorOf), ['INVALID_REQUEST', 'POLICY_VIOLATION']);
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

const deny = (name, text) =>
  cluster.root.admin.createAcls({ acls: [{ principal: `User:${name}`, allow: false, ...grantOf(text) }] });

test("a rule for a certificate's whole subject applies on every path, and to its tokens", async () => {
  await cluster.createTopics('for-pay', 'not-for-pay');
  const key = readFileSync(security.caFile.replace(/crt$/, 'key'), 'utf8');
  const issuer = { cert: security.ca, key, commonName: new X509Certificate(security.ca).subject.slice('CN='.length) };
  const [pay, ops] = ['pay', 'ops'].map((unit) =>
    makeTestCertificate({
      commonName: 'billing',
      otherNames: [{ '55040a': 'Müller, Inc.' }, { '55040b': unit }],
      issuer,
    }),
  );
  const subject = 'CN=billing,OU=pay,O=Müller\\, Inc.';
  await deny(subject, 'WRITE topic not-for-pay');
  await cluster.grant('CN=billing', 'WRITE topic not-for-pay', 'CREATE token CN=billing');
  await cluster.grant(subject, 'WRITE topic for-pay', 'READ group payers', 'ALTER_CONFIGS topic for-pay');

  for (const [certificate, isPay] of [
    [pay, true],
    [ops, false],
  ]) {
    using kafka = await connectWire(url, { ...tls, ...certificate });
    const gateway = cluster.dial('gateway', { certificate });
    const { token } = await gateway.auth.createToken({ scope: [grantOf('WRITE topic *')] });
    const others = [cluster.dial('broker', { certificate }), cluster.dial('gateway', { token })];
    for (const [topic, allowed] of [
      ['for-pay', isPay],
      ['not-for-pay', !isPay],
    ]) {
      assert.equal((await kafka.produce(topic, [{ value: 'v' }])) !== 'TOPIC_AUTHORIZATION_FAILED', allowed);
      for (const { transport } of [gateway, ...others]) {
        const outcome = await outcomeOf(transport, ProducerService.method.produce, recordFor(topic));
        assert.equal(!outcome.includes('UNAUTHORIZED'), allowed, outcome);
      }
      const principal = `User:${isPay ? subject : subject.replace('pay', 'ops')}`;
      const checked = await cluster.root.admin.evaluateAcl({ principal, ...grantOf(`WRITE topic ${topic}`) });
      assert.equal(checked.allowed, allowed);
    }
    for (const [method, request] of [
      [ConsumerService.method.fetchOffsets, { groupId: 'payers' }],
      [AdminService.method.alterTopicConfig, { name: 'for-pay', set: { 'retention.ms': '86400000' } }],
    ]) {
      const outcome = await outcomeOf(gateway.transport, method, request);
      assert.equal(!outcome.includes('UNAUTHORIZED'), isPay, outcome);
    }
  }

  await cluster.grant('CN=billing', 'READ topic for-pay');
  const { consumer } = cluster.dial('gateway', { certificate: pay });
  const stream = consumer
    .subscribe({
      partitions: [{ topicPartition: partitionOf('for-pay'), position: { position: { case: 'offset', value: 0n } } }],
    })
    [Symbol.asyncIterator]();
  await stream.next();
  await deny(subject, 'READ topic for-pay');
  await assert.rejects(Array.fromAsync({ [Symbol.asyncIterator]: () => stream }), /a deny rule applies/);
  await assert.rejects(cluster.grant('CN=billing,O=Müller, Inc.', 'READ topic orders'), /invalid certificate subject/);
});

test("Kafka's operations on settings, producer IDs and the cluster allow and deny only what they name", async () => {
  using root = await loggedIn({ name: security.user, password: security.password });
  using client = await loggedIn(await cluster.user('grace'));
  await cluster.createTopics('tuned');
  const topic = { resourceType: 2, resourceName: 'tuned' };
  const kafkaCluster = { resourceType: 4, resourceName: 'kafka-cluster' };
  const configs = [{ name: 'retention.ms', value: '86400000' }];
  const attempts = {
    describe: async () => (await client.call(Metadata, { topics: [{ name: 'tuned' }] })).topics[0],
    settings: async () => (await client.call(DescribeConfigs, { resources: [topic] })).results[0],
    defaults: async () => (await client.call(DescribeConfigs, { resources: [{ resourceType: 4 }] })).results[0],
    alter: async () =>
      (await client.call(IncrementalAlterConfigs, { resources: [{ ...topic, configs }] })).responses[0],
    grow: async () =>
      (
        await client.call(CreatePartitions, {
          topics: [{ name: 'tuned', count: 2, assignments: null }],
          validateOnly: true,
        })
      ).results[0],
    create: async () =>
      (
        await client.call(CreateTopics, {
          topics: [{ name: 'any', numPartitions: 1, replicationFactor: 1 }],
          validateOnly: true,
        })
      ).topics[0],
    acls: () => client.call(DescribeAcls, {}),
    id: () => client.call(InitProducerId, { transactionalId: null }),
  };
  const [allow, forbid] = [{ permissionType: 3 }, { permissionType: 2 }];
  for (const [expected, ...rules] of [
    ['settings id', [allow, 10, topic]],
    ['settings alter id', [allow, 11, topic]],
    ['defaults id', [allow, 11, kafkaCluster]],
    ['create id', [allow, 5, kafkaCluster]],
    ['id', [allow, 12, kafkaCluster]],
    ['', [forbid, 12, kafkaCluster]],
    ['describe grow id', [allow, 2, topic], [forbid, 10, topic], [forbid, 11, topic], [forbid, 12, kafkaCluster]],
  ]) {
    const who = { principal: 'User:grace', host: '*', resourcePatternType: 3 };
    const creations = rules.map(([permission, operation, resource]) => ({
      ...who,
      ...permission,
      ...resource,
      operation,
    }));
    await root.call(CreateAcls, { creations });
    const allowed = [];
    for (const [name, attempt] of Object.entries(attempts)) {
      const error = errorOf(await attempt());
      if (!/^(TOPIC|CLUSTER)_AUTHORIZATION_FAILED$/.test(error)) allowed.push(error === 'NONE' ? name : error);
    }
    assert.equal(allowed.join(' '), expected);
    const anything = {
      resourceTypeFilter: 1,
      resourceNameFilter: null,
      patternTypeFilter: 1,
      hostFilter: null,
      operation: 1,
      permissionType: 1,
    };
    const { filterResults } = await root.call(DeleteAcls, {
      filters: [{ ...anything, principalFilter: who.principal }],
    });
    assert.deepEqual(
      filterResults[0].matchingAcls.map(({ operation, resourceName }) => [operation, resourceName]),
      creations.map(({ operation, resourceName }) => [operation, resourceName]),
    );
  }

  const reader = await cluster.user('heidi', 'READ topic tuned');
  await deny('heidi', 'DESCRIBE_CONFIGS topic tuned');
  await assert.rejects(reader.gateway.admin.describeTopic({ name: 'tuned' }), /may not DESCRIBE_CONFIGS topic/);
  await assert.rejects(reader.gateway.admin.alterTopicConfig({ name: 'tuned' }), /may not ALTER topic/);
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

test("a queue's stream topic needs a permission on that topic, unless it stays the same", async () => {
  await cluster.fleet.client.admin.queues.create('own.old', { streamTopic: 'orders' });
  using client = await loggedIn(await cluster.user('queue-owner', 'ALL topic own.*'));
  const configsOf = (value) => [
    { name: 'cleanup.policy', value: 'queue' },
    { name: 'queue.stream.topic', value },
  ];
  const topics = [{ name: 'own.new', numPartitions: 1, replicationFactor: -1, configs: configsOf('secrets') }];
  assert.equal(errorOf((await client.call(CreateTopics, { topics })).topics[0]), 'TOPIC_AUTHORIZATION_FAILED');
  for (const api of [AlterConfigs, IncrementalAlterConfigs]) {
    const alter = async (value) => {
      const resources = [{ resourceType: 2, resourceName: 'own.old', configs: configsOf(value) }];
      return errorOf((await client.call(api, { resources })).responses[0]);
    };
    assert.deepEqual([await alter('secrets'), await alter('orders')], ['TOPIC_AUTHORIZATION_FAILED', 'NONE']);
  }
});
