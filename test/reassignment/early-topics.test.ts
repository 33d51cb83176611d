/** Topics that were created before all separate brokers had started get their replicas later. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { temporaryFolder } from '../../packages/testkit/src/temporary-folder.ts';

test('from one broker to three, only the replica counts that nobody chose rise', async () => {
  using stack = new DisposableStack();
  const options = { controllers: 1, storage: { folder: temporaryFolder(stack) } };
  {
    const topics = { orders: { partitions: 2 }, single: { replicationFactor: 1 } };
    await using early = await startFleet({ ...options, brokers: 1, topics });
    await early.client.producer().send('orders', 'one coffee');
    await Array.fromAsync(early.client.consumer({ group: 'billing', topic: 'orders', from: 'earliest', until: 'end' }));
  }
  await using fleet = await startFleet({ ...options, brokers: 3 });
  const { admin } = fleet.client;
  const inSyncCounts = async (name) => {
    const { partitions } = (await admin.topics.describe(name)).topic;
    return [...new Set(partitions.map(({ inSyncReplicas }) => inSyncReplicas.length))].join();
  };
  for (const name of ['__groups', 'orders'])
    await waitFor(`three replicas of ${name}`, async () => (await inSyncCounts(name)) === '3');

  const { id } = await admin.reassignments.start(
    [0, 1].map((partition) => ({ topic: 'orders', partition, replicationFactor: 2 })),
  );
  await Array.fromAsync(admin.reassignments.watch(id));
  // A later topic shows that the planner has run again.
  await fleet.broker(3).stop();
  await fleet.broker(2).stop();
  await admin.topics.create('later');
  assert.equal((await admin.topics.describe('later')).topic.partitions[0].replicas.length, 1);
  await Promise.all([fleet.broker(2).start(), fleet.broker(3).start()]);
  await waitFor('three replicas of later', async () => (await inSyncCounts('later')) === '3');
  const replicaCount = async (name) => (await admin.topics.describe(name)).topic.partitions[0].replicas.length;
  assert.deepEqual([await replicaCount('orders'), await replicaCount('single')], [2, 1]);
});
