/** The plain case of a failover. kill.test.ts has real processes, load and the other cases. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { numbered, valuesOf, write } from '../backup/cluster.ts';

test('a follower replaces a killed leader, which catches up and can lead again', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 3 });
  const { client } = fleet;
  await client.admin.topics.create('orders', { assignments: [[1, 2, 3]] });
  const partition = async () => (await client.admin.topics.describe('orders')).topic.partitions[0];
  await write(client, 'orders', numbered(0, 10));

  await fleet.broker(1).kill();
  await write(client, 'orders', numbered(10, 20));
  await fleet.broker(1).start();
  await waitFor('three in-sync replicas', async () => (await partition()).inSyncReplicas.length === 3);

  await fleet.broker(2).kill();
  await write(client, 'orders', numbered(20, 30));
  await waitFor('the first broker to lead', async () => (await partition()).leaderId === 1);
  assert.deepEqual(await valuesOf(client, 'orders'), numbered(0, 30));
});
