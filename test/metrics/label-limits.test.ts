/** A broker that is at `limits.metric-series` reports the groups and queues that are in use. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { scrape } from './testing/scrape.ts';

const settings = { broker: { 'limits.metric-series': 2, 'groups.partitions': 1 } };
const fleet = await startFleet({ controllers: 1, brokers: 1, topics: { t: { partitions: 1 } }, settings });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;

async function sumOf(name: string, labels: Record<string, string>): Promise<number> {
  return (await scrape(fleet.broker(1).member.listeners.ops)).sum(`fleetmq_${name}`, labels);
}

test('a group that is reading is reported instead of abandoned ones with more lag', async () => {
  await using producer = client.producer();
  await producer.send('t', 'v');
  const partitions = [{ topic: 't', partition: 0 }];
  await client.admin.groups.reset('live', 1, { partitions });
  for (const group of ['a', 'b', 'c']) await client.admin.groups.reset(group, 0, { partitions });
  await using consumer = client.consumer({ group: 'live', topics: ['t'] });
  void consumer.run({ eachRecord: () => undefined });
  await waitFor('the group', async () => (await sumOf('group_members', { group: 'live' })) === 1);
  assert.equal(await sumOf('group_omitted_series', {}), 2);
});

test('queues with workers or new jobs are reported instead of abandoned ones', async () => {
  for (const name of ['a', 'b', 'worked', 'growing']) {
    await client.admin.queues.create(name, { partitions: 1 });
    if (name !== 'worked') await client.queue(name).add('job');
    await client.admin.queues.describe(name);
  }
  await using _worker = client.queue('worked').work(() => undefined);
  await waitFor('the worker', async () => (await sumOf('queue_workers', { queue: 'worked' })) === 1);
  assert.equal(await sumOf('queue_jobs', { queue: 'growing' }), 1);
});

test("a backlog is reported instead of the idle queues of its prefix's worker", async () => {
  const names = ['tenant.a', 'tenant.b', 'tenant.c', 'tenant.d'];
  for (const name of names) await client.admin.queues.create(name, { partitions: 1 });
  const { promise: finished, resolve: finish } = Promise.withResolvers();
  await using _worker = client.work({ queuePrefix: 'tenant.' }, () => finished);
  await client.queue('tenant.d').addMany([{ value: 'a' }, { value: 'b' }, { value: 'c' }]);
  for (const name of names) await waitFor(name, async () => (await client.admin.queues.describe(name)).workers === 1);
  const waiting = () => sumOf('queue_jobs', { queue: 'tenant.d', state: 'waiting' });
  await waitFor('the backlog', async () => (await waiting()) === 2).finally(finish);
});
