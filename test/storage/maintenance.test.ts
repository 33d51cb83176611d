/** Retention, compaction and repair as a reader sees them, on a cluster whose clock the tests advance. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { readAll, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { flip } from './testing/flip.ts';

const hourMs = 3_600_000;
const broker = {
  'broker.retention-check-ms': 100,
  'broker.compaction-check-ms': 100,
  'broker.scrub-round-ms': 1_000,
  // Without the journal, a record is in its segment as soon as it is acknowledged.
  'journal.write-bytes': 0,
};
const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const folder = opened.use(storeDirectory()).path;
const fleet = opened.use(await startFleet({ controllers: 1, brokers: 2, storage: { folder }, settings: { broker } }));
const { client, clock } = fleet;
const producer = client.producer({ compression: 'none' });

/** Each record fills a segment of the smallest size. */
async function write(topic, keys) {
  for (const key of keys) await producer.send(topic, 'x'.repeat(4_096), { key });
}

async function untilLeft(topic, count) {
  const read = async () => (await readAll(client, topic)).map(({ offset, key }) => `${offset} ${key}`);
  await waitFor(`${count} records in ${topic}`, async () => (await read()).length <= count, { retryErrors: true });
  return await read();
}

test('retention deletes the records that are older than retention.ms', async () => {
  await client.admin.topics.create('events', { config: { 'retention.ms': 3 * hourMs, 'segment.bytes': 4_096 } });
  await write('events', ['old', 'old']);
  clock.advance(2 * hourMs);
  await write('events', ['new', 'new']);
  clock.advance(2 * hourMs);
  assert.deepEqual(await untilLeft('events', 2), ['2 new', '3 new']);
});

test('compaction keeps the newest record of each key at its offset', async () => {
  const config = { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': hourMs };
  await client.admin.topics.create('prices', { config });
  await write('prices', ['tea', 'milk', 'tea', 'tea', 'coffee']);
  clock.advance(2 * hourMs);
  assert.deepEqual(await untilLeft('prices', 3), ['1 milk', '3 tea', '4 coffee']);
});

test('two replicas that are corrupt in different places repair each other', async () => {
  await client.admin.topics.create('orders', { replicationFactor: 2, config: { 'segment.bytes': 4_096 } });
  const values = [0, 1, 2, 3].map((offset) => `order ${offset}:`.padEnd(4_096, 'x'));
  for (const value of values) await producer.send('orders', value);
  for (const brokerId of [1, 2]) await flip(folder, brokerId, `order ${brokerId}:`);
  const untilCorrupt = (count) =>
    waitFor(
      `${count} corrupt replicas`,
      async () => (await client.admin.topics.describe('orders')).failedReplicas.length === count,
    );
  await untilCorrupt(2);
  const { code, err } = await commandsFor(fleet.url).execute(['partition', 'repair', 'orders']);
  assert.equal(code, 0, err);
  await untilCorrupt(0);
  assert.deepEqual(await valuesOf(client, 'orders'), values);
});
