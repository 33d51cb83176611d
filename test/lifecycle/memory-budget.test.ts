/** With the budget used up, each use of a real broker and gateway yields or waits, and continues once there is memory again. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, beforeEach, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { MemoryBudget } from '@fleetmq/shared';
import { createLogger } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { planHeldCluster } from './testing/held-cluster.ts';

const warnings = [];
const logger = createLogger({ level: 'warn', destination: { write: (line) => void warnings.push(line) } });
const budget = new MemoryBudget();
const gatewaySettings = { 'limits.end-user-connections': 8, 'query.concurrent': 16, 'keys.cache-bytes': '8MiB' };
const brokerSettings = { 'limits.pending-bytes': '17MiB', 'limits.pending-bytes-per-log': '17MiB' };
const cluster = await planHeldCluster('secured', {
  overrides: { memoryBudget: budget, logger },
  gatewaySettings,
  brokerSettings,
});
for (const node of [cluster.controller, cluster.broker, cluster.gateway]) await node.start();
const { ca, user: username, password } = cluster.security;
const connectAs = (auth) => connect({ url: cluster.urls.gateway, tls: { ca }, auth, timeoutMs: 120_000 });
const client = await connectAs({ username, password });
const producer = client.producer();
const topic = 'events';
await client.admin.topics.create(topic, { partitions: 1 });
await producer.send(topic, 'first', { key: 'a' });

after(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});
beforeEach(() => {
  budget.totalBytes = 0;
});

const bytesOf = (use) => budget.usage().find(({ name }) => name === use).bytes;

async function freeMemoryOnceRefused(what: string): Promise<void> {
  await waitFor(`the log reports the refused ${what}`, () => warnings.join().includes(`capacity for more ${what}`));
  const find = async () => (await client.admin.conditions()).find(({ setting }) => setting === 'MemoryMax');
  const { remedy } = await waitFor('a condition reports the refusal', find);
  assert.match(remedy, /fleetmq_memory_budget_bytes/);
  await producer.send(topic, 'a small write still works');
  budget.totalBytes = Infinity;
}

test('one load runs, and the next waits', async () => {
  const ending = Promise.withResolvers();
  async function* slowRows() {
    yield `n\n${'1'.repeat(1_000).concat('\n').repeat(2_000)}`;
    await ending.promise;
  }
  const first = client.load(topic, slowRows(), { format: 'csv' });
  await waitFor('the first load starts', () => bytesOf('loads') > 0);
  const second = client.load(topic, ['n\n2\n'], { format: 'csv' });
  await freeMemoryOnceRefused('loads');
  assert.equal((await second).records, 1);
  ending.resolve();
  assert.equal((await first).records, 2_000);
});

test('large writes beyond the floor are retried', async () => {
  await client.admin.topics.create('bulk', { partitions: 16 });
  const records = Array.from({ length: 16 }, (_, partition) => ({
    topic: 'bulk',
    partition,
    value: randomBytes(900_000),
  }));
  const writer = client.producer({ compression: 'none' });
  const held = cluster.steps.writing.hold();
  const sending = writer.send(records);
  await held;
  await waitFor('a write is refused', () => warnings.join().includes('capacity for more pending writes'));
  cluster.steps.writing.release();
  await sending;
});

test('one query runs, and the next waits', async () => {
  const rows = client.query({ topic, follow: true })[Symbol.asyncIterator]();
  await rows.next();
  const second = client.query({ topic, limit: 1 }).toArray();
  await freeMemoryOnceRefused('queries and event feeds');
  assert.equal((await second).length, 1);
  await rows.return();
});

test('an end user beyond the floor waits to connect', async () => {
  const scope = [{ operation: 'READ', resourceType: 'topic', resourceName: topic }];
  const visit = async (subject) => connectAs({ token: (await client.createToken({ subject, scope })).token });
  await using _first = await visit('ann');
  const connecting = visit('bob');
  await freeMemoryOnceRefused('connections of end users');
  await using _second = await connecting;
  const metrics = await (await fetch(`http://127.0.0.1:${cluster.opsPorts.gateway}/metrics`)).text();
  assert.match(metrics, /^fleetmq_memory_budget_bytes\{use="end-user-connections",kind="needed"\} 300000$/m);
});

test('the cache of keys yields, and its readers still get every record', async () => {
  const read = () => client.consumer({ topic, onlyKeys: ['b'], from: 'earliest', until: { count: 101 } });
  await producer.send(topic, 'start', { key: 'b' });
  const live = read()[Symbol.asyncIterator]();
  await live.next();
  for (let count = 0; count < 100; count++) {
    await producer.send(topic, randomBytes(30_000), { key: 'b' });
    await live.next();
  }
  assert.ok(bytesOf('key-cache') > 2 ** 20);
  budget.shrinkCaches();
  assert.ok(bytesOf('key-cache') <= 2 ** 19);
  assert.equal((await Array.fromAsync(read())).length, 101);
});
