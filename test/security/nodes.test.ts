/** Who may call the internal listeners of a secured cluster. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { BrokerReplicationService } from '@fleetmq/gen/broker/replication';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { ControllerRaftService } from '@fleetmq/gen/controller/raft';
import { Health } from '@fleetmq/gen/grpc/health/v1/health';
import { encodeSubject } from '@fleetmq/security';
import { rules } from '@fleetmq/security/gate';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { methods } from '../contract/testing/contract.ts';
import { outcomeOf, partitionOf, recordFor, startAccessCluster } from './testing/access-cluster.ts';

const cluster = await startAccessCluster();
await cluster.createTopics('orders');
after(() => cluster[Symbol.asyncDispose]());

const served = {
  controller: ['AdminService', 'ControllerRaftService', 'ControllerBrokerService', 'BrokerReplicationService'],
  'broker-internal': [
    'ProducerService',
    'ConsumerService',
    'MetadataService',
    'BrokerReplicationService',
    'PartitionManagementService',
    'TransactionService',
    'HealthService',
  ],
};
const methodsAt = (listener) => methods.filter(({ parent }) => served[listener].includes(parent.name));
const asCaller = (principal, host = '192.0.2.7') => ({
  'fleetmq-caller': encodeSubject({ principal, groups: [], host }),
});
const state = async () => {
  const { metadataVersion, term } = await cluster.root.admin.describeCluster({});
  return { metadataVersion, term };
};

async function dial(listener, identity, more = {}) {
  return cluster.dial(listener, { certificate: await cluster.fleet.security.issue(identity), ...more }).transport;
}

test("a gateway's certificate is refused and audited on Raft and replication calls, whoever it forwards", async () => {
  for (const [listener, method] of [
    ['controller', ControllerRaftService.method.requestVote],
    ['controller', ControllerRaftService.method.installSnapshot],
    ['broker-internal', BrokerReplicationService.method.replicateStream],
  ]) {
    const transport = await dial(listener, { node: { role: 'gateway', id: 7 } }, { headers: asCaller('User:admin') });
    assert.match(await outcomeOf(transport, method), /^UNAUTHORIZED: Node:gateway\/7 may not call/);
    assert.equal(cluster.audit({ principal: 'Node:gateway/7', rpc: method.name }).length, 1);
  }
});

test("a node's certificate cannot be used under another node's ID", async () => {
  const before = await state();
  const envelope = { senderId: 1 };
  const request = { brokerId: 1, envelope, part: { case: 'header', value: { envelope } } };
  const checked = Object.keys(served).flatMap((listener) =>
    methodsAt(listener).flatMap((method) => (rules.get(method).sender === undefined ? [] : { listener, method })),
  );
  assert.ok(checked.length > 10);
  for (const { listener, method } of checked) {
    // Controllers do not serve this stream, so its requests are never read.
    if (listener === 'controller' && method === BrokerReplicationService.method.replicateStream) continue;
    const [role] = rules.get(method).nodes;
    const transport = await dial(listener, { node: { role, id: 2 } });
    const reason = `Node:${role}/2 may not call ${method.name} as node 1`;
    const leaderId = role === 'broker' ? 1 : '1';
    assert.equal(await outcomeOf(transport, method, { ...request, leaderId }), `UNAUTHORIZED: ${reason}`);
    assert.ok(cluster.audit({ reason }).length > 0);
  }
  assert.deepEqual(await state(), before);
});

test('brokers and controllers check a forwarded caller themselves, by its own address', async () => {
  const acl = {
    principal: 'User:alice',
    host: '192.0.2.7',
    allow: true,
    resourceType: 'topic',
    resourceName: 'orders',
  };
  await cluster.root.admin.createAcls({ acls: [{ ...acl, operation: 'WRITE' }] });
  await cluster.grant('alice', 'READ group g');
  for (const [listener, method, request] of [
    ['broker-internal', ProducerService.method.produce, recordFor('orders')],
    ['controller', AdminService.method.describeTopic, { name: 'orders' }],
  ]) {
    const from = async (host) =>
      outcomeOf(
        await dial(listener, { node: { role: 'gateway' } }, { headers: asCaller('User:alice', host) }),
        method,
        request,
      );
    assert.doesNotMatch(await from('192.0.2.7'), /error|UNAUTHORIZED/);
    assert.match(await from('192.0.2.8'), /User:alice may not/);
    const [{ via }] = cluster.audit({ principal: 'User:alice', host: '192.0.2.8', rpc: method.name });
    assert.match(via, /^127\.0\.0\.1:/);
  }
});

test('a caller that a broker forwards is ignored, except to narrow a listing of groups', async () => {
  const broker = { node: { role: 'broker', id: 1 } };
  const atController = await dial('controller', broker, { headers: asCaller('User:admin') });
  assert.match(await outcomeOf(atController, AdminService.method.listAcls), /^UNAUTHORIZED: Node:broker\/1/);
  const atBroker = await dial('broker-internal', broker, { headers: asCaller('User:admin') });
  assert.match(await outcomeOf(atBroker, ConsumerService.method.fetch), /^UNAUTHORIZED: Node:broker\/1/);
});

test('the metadata watch, which carries the secrets, is not served to clients', async () => {
  const { watchMetadata } = ControllerBrokerService.method;
  const token = await cluster.login(cluster.fleet.security.user, cluster.fleet.security.password);
  for (const listener of ['gateway', 'broker']) {
    assert.match(await outcomeOf(cluster.dial(listener, { token }).transport, watchMetadata), /^UNIMPLEMENTED/);
  }
});

// These cause more denials than a node logs for one address, so they follow the tests that read the audit log.
for (const listener of Object.keys(served)) {
  test(`${listener}: there is no connection without a certificate`, async () => {
    assert.match(await outcomeOf(cluster.dial(listener).transport, Health.method.check), /^NOT_AVAILABLE.*certificate/);
  });

  test(`${listener}: a client's certificate is denied every call, even with an administrator's token and name`, async () => {
    const token = await cluster.login(cluster.fleet.security.user, cluster.fleet.security.password);
    await cluster.grant('CN=mallory', 'ALL cluster', 'ALL topic');
    const before = await state();
    const transport = await dial(listener, { client: 'mallory' }, { token, headers: asCaller('User:admin') });
    for (const method of methodsAt(listener)) {
      const expected = `UNAUTHORIZED: User:CN=mallory may not call ${method.name} on this listener`;
      assert.equal(await outcomeOf(transport, method), expected);
    }
    assert.deepEqual(await state(), before);
  });

  test(`${listener}: each role may make exactly the calls that the rules give it`, async () => {
    for (const role of ['gateway', 'broker', 'controller']) {
      const transport = await dial(listener, { node: { role } });
      for (const method of methodsAt(listener)) {
        const isDenied = (await outcomeOf(transport, method)).startsWith(`UNAUTHORIZED: Node:${role} `);
        assert.equal(isDenied, rules.get(method).nodes?.includes(role) !== true, `${method.name} as a ${role}`);
      }
    }
  });
}

test('nodes are denied nothing in normal operation, and tokens and ACLs outlast the quorum', async () => {
  await using large = await startAccessCluster({ nodes: 3 });
  const { admin, producer, consumer } = large.root;
  const alice = await large.user('alice', 'WRITE topic orders', 'READ group mine');
  await admin.createTopic({ name: 'orders', assignments: [{ replicas: [1, 2] }] });
  await producer.produce(recordFor('orders'));
  await admin.startReassignment({ partitions: [{ topicPartition: partitionOf('orders'), replicas: [2, 3] }] });
  await waitFor('the move has ended', async () => (await admin.listReassignments({})).reassignments.length === 0);
  const ledger = large.fleet.client.transactionalProducer({ transactionalId: 'ledger' });
  await ledger.transaction((open) => open.send('orders', 'x'));
  for (const groupId of ['mine', 'theirs']) {
    await consumer.commitOffsets({ groupId, offsets: [{ topicPartition: partitionOf('orders') }] });
  }
  const { groups } = await alice.gateway.consumer.listGroups({ includeLag: true });
  assert.deepEqual(
    groups.map(({ groupId }) => groupId),
    ['mine'],
  );
  await admin.transferController({});
  assert.deepEqual(large.audit({ message: 'access denied' }), []);

  await Promise.all([1, 2, 3].map((id) => large.fleet.controller(id).kill()));
  assert.equal((await alice.gateway.producer.produce(recordFor('orders'))).errorMessage, '');
  assert.match((await alice.gateway.producer.produce(recordFor('other'))).errorMessage, /may not WRITE/);
});
