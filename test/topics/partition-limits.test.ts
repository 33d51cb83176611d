/** Whatever the limits on partitions accept keeps working, also after concurrent calls, a restart or a lower limit. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Client } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, index) => `inbox.${index}`);

/** Returns the names whose call succeeded. All others must have been refused at a limit. */
async function accepted(names: readonly string[], call: (name: string) => Promise<unknown>): Promise<string[]> {
  const results = await Promise.allSettled(names.map(call));
  for (const each of results) if (each.status === 'rejected') assert.equal(each.reason.code, 'LIMIT_EXCEEDED');
  return names.filter((_, index) => results[index]?.status === 'fulfilled');
}

async function writeToAll(client: Client, topics: readonly string[]): Promise<void> {
  await using producer = client.producer();
  for (const topic of topics) {
    const { partitions } = (await client.admin.topics.describe(topic)).topic;
    await Promise.all(partitions.map(({ partition }) => producer.send({ topic, partition, value: 'v' })));
  }
}

/** Uses all three internal topics. */
async function useCoordinators(client: Client): Promise<void> {
  const queue = client.queue('jobs');
  await using producer = client.transactionalProducer({ transactionalId: 'p' });
  await producer.transaction(async (transaction) => {
    await queue.add('job', { transaction });
    await transaction.commitOffsets('g', [{ topic: 'orders', partition: 0, offset: 0 }]);
  });
  let runs = 0;
  await using _worker = queue.work(() => void runs++);
  await waitFor('the job', () => runs > 0);
}

for (const role of ['controller', 'broker']) {
  test(`concurrent calls stop at the ${role}'s limit, and the full cluster can start its coordinators`, async () => {
    const settings = { [role]: { 'limits.partitions': 12 } };
    await using fleet = await startFleet({
      controllers: 1,
      brokers: 1,
      settings,
      topics: { orders: { partitions: 6 } },
    });
    const { client } = fleet;
    const { admin } = client;
    await admin.queues.create('jobs', { partitions: 1 });
    const created = await accepted(namesOf(30), (name) => admin.topics.create(name));
    assert.equal(created.length, 5);
    await useCoordinators(client);

    await admin.topics.delete(created.pop() as string);
    assert.equal((await accepted(created, (name) => admin.topics.addPartitions(name, 2))).length, 1);
    await writeToAll(client, ['orders', ...created]);
  });
}

test('concurrent creations fill all brokers, and a reassignment to a full one is refused', async () => {
  await using fleet = await startFleet({
    controllers: 1,
    brokers: 2,
    settings: { broker: { 'limits.partitions': 3 } },
  });
  const { admin } = fleet.client;
  const created = await accepted(namesOf(10), (name) => admin.topics.create(name, { replicationFactor: 1 }));
  assert.equal(created.length, 6);
  await writeToAll(fleet.client, created);
  await assert.rejects(admin.reassignments.start([{ topic: created[0], partition: 0, replicas: [1, 2] }]), {
    code: 'LIMIT_EXCEEDED',
    message: /broker \d would hold 4 partitions; its limit is 3/,
  });
});

test('a broker keeps all its partitions up when its limit is lowered, and accepts no more', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'fleetmq-limits-'));
  t.after(() => rm(folder, { recursive: true }));
  const start = (limit: number) =>
    startFleet({
      controllers: 1,
      brokers: 1,
      storage: { folder },
      settings: { broker: { 'limits.partitions': limit } },
    });
  {
    await using fleet = await start(10);
    await fleet.client.admin.topics.create('orders', { partitions: 6 });
    await fleet.client.admin.queues.create('jobs', { partitions: 1 });
    await writeToAll(fleet.client, ['orders']);
  }
  await using fleet = await start(2);
  await writeToAll(fleet.client, ['orders']);
  await useCoordinators(fleet.client);
  await assert.rejects(fleet.client.admin.topics.create('more'), { code: 'LIMIT_EXCEEDED' });
});
