/** Tests the calls that brokers and operators make to one controller, over real sockets. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { BrokerReplicationService } from '@fleetmq/gen/broker/replication';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { Health } from '@fleetmq/gen/grpc/health/v1/health';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { registerBroker, rejectsWith, TestCluster } from './testing/cluster.ts';

describe('broker management', () => {
  test('one controller serves brokers from registration to removal', async () => {
    await using cluster = await TestCluster.start({ count: 1, sessionTimeoutMs: 1_500 });
    const brokers = cluster.client(ControllerBrokerService, 1);
    const admin = cluster.client(AdminService, 1);
    const isr = cluster.client(BrokerReplicationService, 1);
    const one = await registerBroker(cluster, 1);
    const two = await registerBroker(cluster, 2);
    const { view } = cluster.one(1).node.stateMachine;
    using _ = one.heartbeats();
    const { topic } = await admin.createTopic({ name: 'orders', assignments: [{ replicas: [2, 1] }] });
    const topicId = topic?.topicId ?? '';
    assert.equal(topic?.partitions[0]?.leaderId, 2);
    // Broker 2 sends no heartbeats, so it is fenced and broker 1 leads.
    await waitFor('broker 2 to be fenced', () => view.broker(2 as never)?.state === 'fenced');
    const [fenced] = view.partitions(topicId as never);
    assert.deepEqual([fenced?.leaderId, fenced?.inSyncReplicas], [1, [1]]);
    // Its next heartbeat unfences it, and it rejoins the ISR when the leader requests that.
    await waitFor('broker 2 to be unfenced', async () => !(await two.heartbeat()).fenced, { retryErrors: true });
    const request = {
      brokerId: 1,
      brokerEpoch: one.brokerEpoch,
      topicId,
      partition: 0,
      leaderEpoch: fenced?.leaderEpoch ?? 0,
      partitionEpoch: fenced?.partitionEpoch ?? 0,
      inSyncReplicas: [one.life, two.life],
    };
    const stale = await isr.updateISR({ ...request, partitionEpoch: request.partitionEpoch - 1 });
    assert.equal(stale.errorCode, 7);
    assert.deepEqual(stale.partition?.inSyncReplicas, [1]);
    const grown = await isr.updateISR(request);
    assert.equal(grown.errorCode, 0);
    assert.deepEqual(grown.partition?.inSyncReplicas, [2, 1]);
    const topicPartition = { topic: 'orders', partition: 0 };
    const moved = await isr.transferLeadership({ topicPartition, targetId: 0 });
    assert.equal(moved.partition?.leaderId, 2);
    const { replicas } = await isr.getISR({ topicPartition });
    assert.deepEqual(
      replicas.map(({ brokerId, inSync }) => [brokerId, inSync]),
      [
        [2, true],
        [1, true],
      ],
    );
    // A drain transfers leadership.
    const stopping = await two.heartbeat({ wantShutDown: true });
    assert.equal(stopping.mayShutDown, true);
    assert.equal(view.partition(topicId as never, 0)?.leaderId, 1);
    await rejectsWith(two.heartbeat({ brokerEpoch: 1n }), 'STALE_BROKER_EPOCH');
    await rejectsWith(brokers.unregisterBroker({ brokerId: 1 }), 'INVALID_REQUEST');
    const ids = await brokers.allocateProducerIds({ ...one.life, count: 5 });
    const more = await brokers.allocateProducerIds({ ...one.life });
    assert.equal(more.firstProducerId, ids.firstProducerId + 5n);
    assert.equal(more.count, 1_000);
  });

  test('settings, partitions and deletions', async () => {
    await using cluster = await TestCluster.start({ count: 1 });
    const brokers = cluster.client(ControllerBrokerService, 1);
    const admin = cluster.client(AdminService, 1);
    await registerBroker(cluster, 1);
    const { topic } = await admin.createTopic({ name: 'orders', partitionCount: 2 });
    const added = await brokers.createPartitions({ topic: 'orders', totalCount: 5 });
    assert.deepEqual(
      added.partitions.map(({ partition }) => partition),
      [2, 3, 4],
    );
    await rejectsWith(brokers.createPartitions({ topic: 'orders', totalCount: 5 }), 'INVALID_REQUEST');
    const before = await brokers.getClusterConfig({});
    const expectedVersion = before.metadataVersion;
    await brokers.updateClusterConfig({ set: { 'retention.ms': '60000' }, expectedVersion });
    await rejectsWith(
      brokers.updateClusterConfig({ set: { 'retention.ms': '70000' }, expectedVersion }),
      'STALE_EPOCH',
    );
    const ahead = { set: { 'retention.ms': '80000' }, expectedVersion };
    await rejectsWith(admin.alterClusterConfig(ahead), 'STALE_EPOCH');
    const altered = await admin.alterTopicConfig({ name: 'orders', set: { 'segment.bytes': '65536' } });
    const valueNamed = (name: string) => altered.config.find((each) => each.name === name)?.value;
    assert.deepEqual([valueNamed('segment.bytes'), valueNamed('retention.ms')], ['65536', '60000']);
    const missing = '0'.repeat(32);
    const deleted = await brokers.deletePartitions({ topicIds: [topic?.topicId ?? '', missing] });
    assert.deepEqual(deleted.results, [0, 9]);
    await rejectsWith(admin.deleteTopic({ name: 'orders' }), 'TOPIC_NOT_FOUND');
  });

  test('health, readiness and metrics reflect the quorum', async () => {
    await using cluster = await TestCluster.start({ count: 1, sessionTimeoutMs: 500 });
    const leader = await cluster.leader();
    await registerBroker(cluster, 1);
    await cluster.client(AdminService, 1).createTopic({ name: 'orders', partitionCount: 3 });
    const health = cluster.client(Health, 1);
    await waitFor('serving', async () => (await health.check({})).status === 1, { retryErrors: true });
    const { host, port } = leader.listeners.ops;
    const ready = await fetch(`http://${host}:${port}/readyz`);
    assert.equal(ready.status, 200);
    await ready.body?.cancel();
    const metrics = await (await fetch(`http://${host}:${port}/metrics`)).text();
    assert.match(metrics, /^fleetmq_raft_is_leader 1$/m);
    assert.match(metrics, /^fleetmq_raft_term \d+$/m);
    await waitFor(
      'the broker that says nothing is fenced, and its partitions have no leader',
      async () => {
        const later = await (await fetch(`http://${host}:${port}/metrics`)).text();
        return /^fleetmq_cluster_offline_partitions 3$/m.test(later) && /\{state="fenced"\} 1$/m.test(later);
      },
      { retryErrors: true },
    );
  });
});
