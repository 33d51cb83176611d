/** A limit that refuses callers names its setting, a capacity warns first, and each remedy ends its condition. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
import { producerGivingUpOn } from '../../packages/client/src/testing/deadlines.ts';
import { fleetmq } from '../deploy/testing/command.ts';
import { cleared, conditionsOf, deleteAll, raised } from './conditions.ts';

const single = { controllers: 1, brokers: 1 };
const health = ({ url }, ...flags) => fleetmq(['cluster', 'health', ...flags], { FLEETMQ_URL: url }).ended;

test('the limit on topics warns at 80%, and is an error while it refuses callers', async () => {
  await using fleet = await startFleet({ ...single, settings: { controller: { 'limits.topics': 5 } } });
  const { client, clock } = fleet;
  for (const name of 'abc') await client.admin.topics.create(name);
  assert.deepEqual(await conditionsOf(client), []);
  await client.admin.topics.create('d');
  const [{ code, severity, subject, setting }] = await conditionsOf(client);
  assert.deepEqual([code, severity, subject, setting], ['NEAR_CAPACITY', 'warning', 'cluster', 'limits.topics']);
  const warned = await health(fleet);
  assert.equal(warned.code, 0);
  assert.match(warned.stdout, /^healthy.*\nwarning: the cluster uses at least 80% of its 5 topics/);

  await client.admin.topics.create('e');
  await assert.rejects(client.admin.topics.create('f'), { code: 'LIMIT_EXCEEDED' });
  assert.equal((await raised(client, 'LIMIT_REACHED')).setting, 'limits.topics');
  const failed = await health(fleet);
  assert.equal(failed.code, 1);
  assert.match(
    failed.stdout,
    /\nLIMIT_REACHED since .*\n {2}try: .*raise limits\.topics\n {2}see: .*#a-limit-is-reached\n/,
  );

  for (const name of 'de') await client.admin.topics.delete(name);
  await cleared(client, clock);
});

test("a group's limit is a condition of that group, even if only some offsets of a commit are refused", async () => {
  const settings = { broker: { 'groups.offsets': 1, 'groups.partitions': 1 } };
  await using fleet = await startFleet({ ...single, settings, topics: { orders: { partitions: 2 } } });
  const { client, clock } = fleet;
  await client.producer().send([0, 1].map((partition) => ({ topic: 'orders', partition, value: 'a' })));
  const consumer = client.consumer({ topic: 'orders', group: 'billing' });
  const reading = Array.fromAsync(consumer).catch(() => undefined);
  const { subject, setting, source } = await raised(client, 'LIMIT_REACHED');
  assert.deepEqual([subject, setting, source], ['group billing', 'groups.offsets', 'broker 1']);
  await consumer.close().catch(() => undefined);
  await reading;
  await cleared(client, clock);
});

test('a gateway warns of its connections, and reports those that it has refused', async () => {
  await using fleet = await startFleet({ ...single, settings: { gateway: { 'limits.connections': 10 } } });
  const { client, clock } = fleet;
  await client.admin.conditions();
  const sockets = Array.from({ length: 12 }, () => net.connect(Number(new URL(fleet.url).port), '127.0.0.1'));
  await Promise.any(sockets.map((socket) => once(socket.resume(), 'close')));
  assert.deepEqual(
    (await conditionsOf(client)).map(({ code, setting }) => `${code} ${setting}`),
    ['LIMIT_REACHED limits.connections', 'NEAR_CAPACITY limits.connections'],
  );
  for (const socket of sockets) socket.destroy();
  await cleared(client, clock);
});

test('a disk that refuses writes is full until records are deleted, although no headroom was measured', async () => {
  const topics = { big: { config: { 'segment.bytes': '65536' } }, small: {} };
  await using fleet = await startFleet({ ...single, memoryBytesMax: 4 * 2 ** 20, topics });
  const { client } = fleet;
  await using stack = new AsyncDisposableStack();
  const producer = await producerGivingUpOn(stack, fleet.url, 'DISK_FULL', { compression: 'none' });
  await assert.rejects(async () => {
    for (;;) await producer.send('big', new Uint8Array(200_000));
  });
  assert.equal((await raised(client, 'DISK_FULL')).subject, 'broker 1');
  await deleteAll(fleet.client, 'big');
  await client.producer().send('small', 'a');
  assert.deepEqual(await conditionsOf(client), []);
});

test('a topic with a single replica on several brokers is a warning, until either remedy is followed', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 3 });
  const { client } = fleet;
  for (const name of ['_schemas', 'scratch']) await client.admin.topics.create(name, { replicationFactor: 1 });
  const { code, stdout } = await health(fleet);
  assert.equal(code, 0);
  assert.match(stdout, /warning: topic _schemas has a single replica/);
  for (const [index, { remedy }] of (await conditionsOf(client)).entries()) {
    const command = [...remedy.matchAll(/"fleetmq (.*?)"/g)][index][1];
    assert.equal((await fleetmq(command.split(' '), { FLEETMQ_URL: fleet.url }).ended).code, 0);
  }
  await cleared(client);
});
