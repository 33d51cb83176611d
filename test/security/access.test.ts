/** What clients may do in a secured cluster, at a gateway and directly at a broker. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { HealthService } from '@fleetmq/gen/broker/health';
import { AuthService } from '@fleetmq/gen/client/auth';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { Health } from '@fleetmq/gen/grpc/health/v1/health';
import { ServerReflection } from '@fleetmq/gen/grpc/reflection/v1/reflection';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { encodeSubject } from '@fleetmq/security';
import { rules } from '@fleetmq/security/gate';
import { errorName } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { methods } from '../contract/testing/contract.ts';
import {
  clientListeners,
  grantOf,
  outcomeOf,
  partitionOf,
  recordFor,
  requestFor,
  startAccessCluster,
  type User,
} from './testing/access-cluster.ts';

const cluster = await startAccessCluster();
await cluster.createTopics('a-secret', 'orders', 'payments');
for (const topic of ['a-secret', 'orders']) await cluster.root.producer.produce(recordFor(topic));
after(() => cluster[Symbol.asyncDispose]());

const metadataVersion = async () => (await cluster.root.admin.describeCluster({})).metadataVersion;
const topicsIn = (results) => results.map(({ topicPartition }) => topicPartition.topic);
const codesIn = (results) => results.map(({ errorCode }) => (errorCode === 0 ? 'OK' : errorName(errorCode)));
const isRefusal = (outcome: string) => /UNAUTHORIZED|UNAUTHENTICATED/.test(outcome);

/** The requests of a stream are checked as its handler reads them, which an unimplemented one never does. */
const readsNoRequest = ({ methodKind }, outcome: string) =>
  ['client_streaming', 'bidi_streaming'].includes(methodKind) && outcome.startsWith('UNIMPLEMENTED');

describe('every RPC on a client listener', () => {
  const atBrokers = [AuthService, ProducerService, ConsumerService, MetadataService, StreamingService];
  const calls = clientListeners.flatMap((listener) =>
    methods
      .filter(
        ({ parent }) =>
          atBrokers.includes(parent) || ([AdminService, MessageService].includes(parent) && listener === 'gateway'),
      )
      .map((method) => ({ listener, method, label: `${method.parent.name}.${method.name} at the ${listener}` })),
  );
  const grantsOf = (method, name: string): string[] => {
    const { needs = [], each = [] } = rules.get(method);
    const all = [...needs, ...each].filter(([, type]) => type !== 'group' || requestFor(method, name).groupId !== '');
    return all.map(([operation, type]) => `${operation} ${type} ${['cluster', 'token'].includes(type) ? '*' : name}`);
  };

  test('needs credentials, except logins and health checks', async () => {
    const before = await metadataVersion();
    const anonymous = { gateway: cluster.dial('gateway'), broker: cluster.dial('broker') };
    for (const { listener, method, label } of calls) {
      const outcome = await outcomeOf(anonymous[listener].transport, method, requestFor(method, 'orders'));
      if (method === AuthService.method.listLoginMethods) assert.match(outcome, /"secured"/);
      else if (method !== AuthService.method.authenticate) assert.match(outcome, /^UNAUTHENTICATED/, label);
    }
    for (const { transport } of Object.values(anonymous)) {
      assert.match(await outcomeOf(transport, Health.method.check), /SERVING/);
      assert.match(await outcomeOf(transport, ServerReflection.method.serverReflectionInfo), /^UNAUTHENTICATED/);
    }
    assert.equal(await metadataVersion(), before);
  });

  test('is denied without ACLs, in the same words whether or not the resource exists', async () => {
    const nobody = await cluster.user('nobody');
    const before = await metadataVersion();
    for (const { listener, method, label } of calls.filter(({ method }) => grantsOf(method, '').length > 0)) {
      const attempt = async (name) => {
        const request = { ...requestFor(method, name), validateOnly: false };
        return (await outcomeOf(nobody[listener].transport, method, request)).replace(/"gatewayTimeMs":"?\d+/, '');
      };
      const outcome = await attempt('orders');
      if (readsNoRequest(method, outcome)) continue;
      assert.match(
        outcome,
        /UNAUTHORIZED.*User:nobody may not [A-Z]+ (the cluster|token "nobody|\w+ \\?"orders)/,
        label,
      );
      assert.equal((await attempt('absent')).replaceAll('absent', 'orders'), outcome, label);
    }
    assert.equal(await metadataVersion(), before);
    const { partitions } = await cluster.root.consumer.listOffsets({
      partitions: [{ topicPartition: partitionOf('orders'), position: { position: { case: 'offset', value: 9n } } }],
    });
    assert.equal(partitions[0].offset, 1n);
  });

  test('is allowed with exactly the ACLs that its rule names, and denied if one is missing', async () => {
    await cluster.createTopics('walk');
    const users = new Map();
    const attempt = async ({ listener, method }, grants: string[]) => {
      const key = grants.join();
      if (!users.has(key)) users.set(key, await cluster.user(`walker-${users.size}`, ...grants));
      return outcomeOf(users.get(key)[listener].transport, method, requestFor(method, 'walk'));
    };
    // Authenticate would need a password, and Logout would end the session that the others share.
    for (const call of calls.filter(({ method }) => !['Authenticate', 'Logout'].includes(method.name))) {
      const grants = grantsOf(call.method, 'walk');
      const outcome = await attempt(call, grants);
      assert.ok(!isRefusal(outcome), `${call.label}: ${outcome}`);
      if (readsNoRequest(call.method, outcome)) continue;
      for (const missing of grants) {
        const others = grants.filter((grant) => grant !== missing);
        assert.match(await attempt(call, others), /UNAUTHORIZED/, `${call.label} without ${missing}`);
      }
    }
  });
});

describe('topics', () => {
  let alice: User;
  before(async () => {
    alice = await cluster.user('alice', 'READ topic orders', 'WRITE topic payments', 'CREATE token alice');
  });

  for (const listener of clientListeners) {
    test(`listings and metadata at the ${listener} have only what the caller may describe, in full pages`, async () => {
      const { metadata } = alice[listener];
      const first = await metadata.listTopics({ pageSize: 1, includeInternal: true });
      const second = await metadata.listTopics({ pageSize: 1, includeInternal: true, pageToken: first.nextPageToken });
      const names = [...first.topics, ...second.topics].map(({ name }) => name);
      assert.deepEqual([names, second.nextPageToken], [['orders', 'payments'], '']);
      const { topics } = await metadata.getTopicMetadata({});
      assert.deepEqual(
        topics.map(({ name }) => name),
        names,
      );
    });

    test(`a denied partition fails alone at the ${listener}`, async () => {
      const partitions = ['a-secret', 'orders', 'payments'].map((topic) => ({ topicPartition: partitionOf(topic) }));
      const fetched = (await alice[listener].consumer.fetch({ partitions })).partitions;
      assert.deepEqual(codesIn(fetched), ['UNAUTHORIZED', 'OK', 'UNAUTHORIZED']);
      assert.deepEqual(
        fetched.map(({ batches }) => batches.length),
        [0, 1, 0],
      );
      const located = (await alice[listener].consumer.listOffsets({ partitions })).partitions;
      assert.deepEqual(codesIn(located), ['UNAUTHORIZED', 'OK', 'OK']);
    });

    test(`another caller's cursor or a topic ID grants no access at the ${listener}`, async () => {
      const { cursor } = await cluster.root.consumer.fetchBatch({ topics: ['a-secret'] });
      const { partitions } = await alice[listener].consumer.fetchBatch({ topics: ['orders'], cursor });
      assert.deepEqual(topicsIn(partitions), ['orders']);
      const { topicId } = (await cluster.root.admin.describeTopic({ name: 'a-secret' })).topic;
      const subscribe = (topic, topicId) => {
        const request = { cursor, partitions: [{ topicPartition: partitionOf(topic), topicId }] };
        return outcomeOf(alice[listener].transport, ConsumerService.method.subscribe, request);
      };
      assert.match(await subscribe('a-secret', topicId), /UNAUTHORIZED/);
      assert.equal(await subscribe('a-secret', '0'.repeat(32)), await subscribe('a-secret', topicId));
      assert.equal(await subscribe('orders', topicId), await subscribe('orders', '0'.repeat(32)));
    });

    test(`the ${listener} ignores a forwarded caller from a client, and refuses a replica ID`, async () => {
      const headers = { 'fleetmq-caller': encodeSubject({ principal: 'User:admin', groups: [], host: '127.0.0.1' }) };
      const attempt = (token) =>
        outcomeOf(
          cluster.dial(listener, { token, headers }).transport,
          ProducerService.method.produce,
          recordFor('orders'),
        );
      assert.match(await attempt(alice.token), /User:alice may not WRITE/);
      assert.match(await attempt(undefined), /^UNAUTHENTICATED/);
      const request = { replicaId: 1, partitions: [{ topicPartition: partitionOf('orders') }] };
      assert.match(await outcomeOf(alice[listener].transport, ConsumerService.method.fetch, request), /UNAUTHORIZED/);
    });

    test(`a scoped token allows only what both its scope and the ACLs allow at the ${listener}`, async () => {
      const { token } = await alice.gateway.auth.createToken({ scope: [grantOf('READ topic orders')] });
      cluster.secrets.push(token);
      const scoped = cluster.dial(listener, { token });
      const read = async () => codesIn((await scoped.consumer.fetchBatch({ topics: ['orders'] })).partitions);
      assert.deepEqual(await read(), ['OK']);
      const { errorMessage } = await scoped.producer.produce(recordFor('payments'));
      assert.equal(errorMessage, `User:alice may not WRITE topic "payments": it is outside the token's scope`);
      assert.deepEqual(
        (await scoped.metadata.listTopics({})).topics.map(({ name }) => name),
        ['orders'],
      );
      const wider = { scope: [grantOf('WRITE topic payments')] };
      assert.match(await outcomeOf(scoped.transport, AuthService.method.createToken, wider), /^UNAUTHORIZED/);
      await cluster.revoke('alice', 'READ topic orders');
      assert.deepEqual(await read(), ['UNAUTHORIZED']);
      await cluster.grant('alice', 'READ topic orders');
    });
  }

  test('no wildcard covers the internal topics', async () => {
    const { partitions } = await cluster.root.consumer.fetchBatch({ topics: ['__groups'] });
    assert.deepEqual(codesIn(partitions), ['UNAUTHORIZED']);
  });

  test('a rule for a host applies to the address of the client behind a gateway', async () => {
    const acls = [{ principal: 'User:alice', host: '127.0.0.1', allow: false, ...grantOf('READ topic orders') }];
    await cluster.root.admin.createAcls({ acls });
    assert.deepEqual(codesIn((await alice.gateway.consumer.fetchBatch({ topics: ['orders'] })).partitions), [
      'UNAUTHORIZED',
    ]);
    await cluster.root.admin.deleteAcls({ acls });
  });
});

describe('groups and transactions', () => {
  const offsetsOf = (...topics) => topics.map((topic) => ({ topicPartition: partitionOf(topic), offset: 0n }));
  let bob: User;
  before(async () => {
    bob = await cluster.user('bob', 'READ topic orders', 'READ group bob-*', 'WRITE transactional_id bob-*');
    for (const groupId of ['a-1', 'a-2', 'a-3', 'bob-shared', 'bob-too']) {
      await cluster.root.consumer.commitOffsets({ groupId, offsets: offsetsOf('a-secret', 'orders') });
    }
  });

  for (const listener of clientListeners) {
    test(`groups, offsets and lag at the ${listener} leave out what the caller may not describe`, async () => {
      const { consumer } = bob[listener];
      const { groups, nextPageToken } = await consumer.listGroups({ pageSize: 1, includeLag: true });
      assert.deepEqual(
        [groups.map(({ groupId, lag }) => [groupId, lag]), nextPageToken],
        [[['bob-shared', 1n]], 'bob-shared'],
      );
      const groupId = 'bob-shared';
      assert.deepEqual(topicsIn((await consumer.describeGroup({ groupId })).lags), ['orders']);
      assert.deepEqual(topicsIn((await consumer.fetchOffsets({ groupId })).offsets), ['orders']);
      const reset = await consumer.resetOffsets({ groupId, back: { seconds: 0n }, dryRun: true });
      assert.deepEqual(topicsIn(reset.offsets), ['orders']);
      const denied = await consumer.fetchOffsets({ groupId, partitions: [partitionOf('a-secret')] });
      assert.deepEqual([codesIn(denied.offsets), denied.offsets[0].offset], [['UNAUTHORIZED'], undefined]);
    });
  }

  test('a commit stores only the allowed offsets, also in a transaction', async () => {
    const { consumer, producer } = bob.gateway;
    const offsets = offsetsOf('a-secret', 'orders');
    const transactionalId = 'bob-1';
    const { producerId, producerEpoch } = await producer.initTransaction({ transactionalId });
    const transaction = { transactionalId, producerId, producerEpoch };
    for (const [groupId, more] of [
      ['bob-x-plain', {}],
      ['bob-x-transactional', transaction],
    ]) {
      assert.deepEqual(codesIn((await consumer.commitOffsets({ groupId, offsets, ...more })).offsets), [
        'UNAUTHORIZED',
        'OK',
      ]);
      if (more === transaction) await producer.commitTransaction(transaction);
      const stored = await cluster.root.consumer.fetchOffsets({ groupId, requireStable: true });
      assert.deepEqual(topicsIn(stored.offsets), ['orders']);
    }
  });

  test("another principal's transactional ID can be neither seen, fenced nor used", async () => {
    const transactionalId = 'ledger';
    const { producerId, producerEpoch } = await cluster.root.producer.initTransaction({ transactionalId });
    const transaction = { transactionalId, producerId, producerEpoch };
    const { producer, consumer } = bob.gateway;
    const denied = { code: 'UNAUTHORIZED', message: 'User:bob may not WRITE transactional_id "ledger"' };
    await assert.rejects(producer.initTransaction({ transactionalId }), denied);
    await assert.rejects(
      consumer.commitOffsets({ groupId: 'bob-x', offsets: offsetsOf('orders'), ...transaction }),
      denied,
    );
    const { transactions } = await producer.listTransactions({});
    assert.deepEqual(
      transactions.map((each) => each.transactionalId),
      ['bob-1'],
    );
    const described = await cluster.root.producer.describeTransaction({ transactionalId });
    assert.deepEqual([described.transaction.producerEpoch, described.groups], [producerEpoch, []]);
  });

  test('a pattern matches only readable topics, follows the ACLs, and survives a new coordinator', async () => {
    const { consumer } = bob.gateway;
    const groupId = 'bob-x-pattern';
    const join = (memberId = '') => consumer.joinGroup({ groupId, memberId, topicPattern: '.*' });
    const names = (partitions) => partitions.map(({ topic }) => topic).sort();
    const { memberId, memberEpoch, assignment: owned } = await join();
    assert.deepEqual(names(owned), ['orders']);

    await cluster.fleet.broker(1).stop();
    await cluster.fleet.broker(1).start();
    await cluster.grant('bob', 'READ topic payments');
    const beat = await consumer.groupHeartbeat({ groupId, memberId, memberEpoch, owned });
    assert.deepEqual(names(beat.assignment.partitions), ['orders', 'payments']);

    await cluster.revoke('bob', 'READ topic payments');
    const next = { groupId, memberId, memberEpoch: beat.memberEpoch, owned: beat.assignment.partitions };
    assert.deepEqual(names((await consumer.groupHeartbeat(next)).assignment.partitions), ['orders']);
    assert.deepEqual(names((await join(memberId)).assignment), ['orders']);
  });

  for (const way of ['gateway', 'brokers']) {
    test(`through the ${way}, a consumer keeps its other topics when it loses one that matches its pattern`, async () => {
      const [kept, lost] = [`${way}.kept`, `${way}.lost`];
      await cluster.createTopics(kept, lost);
      await cluster.grant('CN=sales', `READ topic ${kept}`, `READ topic ${lost}`, `READ group ${way}`);
      const { ca, issue } = cluster.fleet.security;
      const address = way === 'gateway' ? { url: cluster.fleet.url } : { brokers: cluster.fleet.brokers };
      await using client = await connect({ ...address, tls: { ca, ...(await issue({ client: 'sales' })) } });
      const consumer = client.consumer({ group: way, topics: new RegExp(`^${way}`), commitIntervalMs: 60_000 });
      const seen = [];
      consumer.on('stale', () => void seen.push('stale'));
      const run = consumer.run({ eachRecord: ({ topic }) => seen.push(topic) });
      await consumer.start();
      const deliver = async (topic: string, count: number) => {
        await cluster.root.producer.produce(recordFor(topic));
        await Promise.race([run, waitFor(`record ${count} arrives`, () => seen.length >= count)]);
      };
      await deliver(lost, 1);
      await cluster.revoke('CN=sales', `READ topic ${lost}`);
      await cluster.root.producer.produce(recordFor(lost));
      await waitFor('the topic is revoked', () => consumer.assignment.every(({ topic }) => topic === kept));
      await deliver(kept, 2);
      assert.deepEqual(seen, [lost, kept]);
      await consumer.close();
      await run;
    });
  }

  test('a consumer that may not write to its dead-letter topic stops without skipping the record', async () => {
    await cluster.grant('CN=worker', 'READ topic orders', 'READ group workers');
    const { ca, issue } = cluster.fleet.security;
    await using client = await connect({ url: cluster.fleet.url, tls: { ca, ...(await issue({ client: 'worker' })) } });
    await using consumer = client.consumer({ topics: ['orders'], group: 'workers', from: 'earliest' });
    const run = consumer.run({
      eachRecord: () => assert.fail('cannot be processed'),
      retry: { attempts: 1 },
      deadLetterTopic: 'payments',
    });
    await assert.rejects(run, { code: 'UNAUTHORIZED' });
    const { offsets } = await cluster.root.consumer.fetchOffsets({ groupId: 'workers' });
    assert.ok(offsets.every(({ offset }) => offset === 0n));
    assert.deepEqual((await cluster.root.consumer.fetchBatch({ topics: ['payments'] })).partitions, []);
  });
});

describe('the audit log and the metrics', () => {
  test('a change has one line, with the principal and the address behind the gateway', async () => {
    const carol = await cluster.user('carol', 'ALL cluster', 'ALL topic audited');
    const { admin } = carol.gateway;
    await admin.createTopic({ name: 'audited' });
    await admin.alterTopicConfig({ name: 'audited', set: { 'retention.ms': '60000' } });
    await admin.setQuotas({ quotas: [{ user: 'dave', produceBytesPerSecond: 1_000n }] });
    await admin.createAcls({ acls: [{ principal: 'User:dave', allow: true, ...grantOf('READ topic audited') }] });
    await admin.listAcls({});
    await admin.deleteTopic({ name: 'audited' });
    const lines = cluster.audit({
      principal: 'User:carol',
      message: 'administrative change',
      host: '127.0.0.1',
      outcome: 'done',
    });
    assert.deepEqual(
      lines.map(({ rpc }) => rpc),
      ['CreateTopic', 'AlterTopicConfig', 'SetQuotas', 'CreateAcls', 'DeleteTopic'],
    );
    assert.deepEqual(lines[1].request, { name: 'audited', set: { 'retention.ms': '60000' } });
    assert.match(lines[0].via, /^127\.0\.0\.1:\d+$/);
    assert.deepEqual(cluster.audit({ rpc: 'UpsertScramUser' }).at(-1).request, { name: 'carol', iterations: 4_096 });
  });

  test('a denial has one line, and refusals are counted on both transports', async () => {
    const erin = await cluster.user('erin');
    const certificate = await cluster.fleet.security.issue({ node: { role: 'gateway' } });
    const { transport } = cluster.dial('broker-internal', { certificate });
    const metrics = async () =>
      (await transport.unary(HealthService.method.getMetrics, undefined, 5_000, undefined, {})).message.metrics;
    const counts = async () => {
      const all = await metrics();
      const countOf = (name, method = undefined) =>
        all.find(
          (each) =>
            each.name === `fleetmq_${name}` &&
            each.labels.method === method &&
            [undefined, 'UNAUTHENTICATED'].includes(each.labels.code),
        )?.value ?? 0;
      const calls = ['Produce', 'ListTopics'].map((method) => countOf('request_duration_seconds_count', method));
      return [countOf('authorization_denials_total'), countOf('authentication_failures_total'), ...calls];
    };
    const before = await counts();
    await erin.broker.producer.produce(recordFor('orders'));
    const anonymous = cluster.dial('broker');
    await assert.rejects(anonymous.producer.produce({}), { code: 'UNAUTHENTICATED' });
    await assert.rejects(anonymous.metadata.listTopics({}), { code: 'UNAUTHENTICATED' });
    assert.deepEqual(
      (await counts()).map((count, index) => count - before[index]),
      [1, 2, 1, 1],
    );

    const [{ message, host, rpc, operation, resourceType, resourceName }, ...more] = cluster.audit({
      principal: 'User:erin',
    });
    assert.deepEqual(
      [message, host, rpc, operation, resourceType, resourceName, more],
      ['access denied', '127.0.0.1', 'Produce', 'WRITE', 'topic', 'orders', []],
    );
    cluster.output.push(JSON.stringify({ metrics: (await metrics()).map(({ labels }) => labels) }));
  });

  test('no password, key or token appears in the logs, the metrics or the listings', async () => {
    const listings = ['listScramUsers', 'listAcls', 'describeCluster', 'describeClusterConfig'].map((name) =>
      outcomeOf(cluster.root.transport, AdminService.method[name]),
    );
    const output = [...cluster.output, ...(await Promise.all(listings))].join('\n');
    assert.ok(cluster.secrets.length > 100 && output.includes('User:alice'));
    assert.deepEqual(
      cluster.secrets.filter((secret) => output.includes(secret)),
      [],
    );
  });
});
