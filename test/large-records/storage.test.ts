/** Records of 15 MiB are replicated, compacted, erased, backed up, tiered and imported. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { readAll, restore, startBackedUp, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { patiently, startTiered, topic, untilOffloaded } from '../tiering/cluster.ts';
import { assertSame, fetchAll, fetchValues, large, mib, raised, textOf } from './testing/records.ts';

const values = [textOf('first'), 'small', textOf('second'), textOf('third', 5 * mib)];
const topics = (config = {}) => ({ [topic]: { partitions: 1, config: { ...large, ...config } } });

async function write({ url }, records = values.map((value) => ({ value }))) {
  using wire = await connectWire(url);
  for (const record of records) assert.equal(typeof (await wire.produce(topic, [record])), 'number');
}

async function assertStored({ url }, expected = values) {
  using wire = await connectWire(url);
  assertSame(await fetchValues(wire, topic, expected.length), expected);
}

test('a follower catches up with them, and then serves them alone', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 3, topics: topics() });
  const partition = async () => (await fleet.client.admin.topics.describe(topic)).topic.partitions[0];
  const { leaderId, replicas } = await partition();
  const [lateId, otherId] = replicas.filter((id) => id !== leaderId);
  await fleet.broker(lateId).stop();
  await write(fleet);
  await fleet.broker(lateId).start();
  await waitFor('the follower', async () => (await partition()).inSyncReplicas.length === 3, patiently);
  for (const id of [otherId, leaderId]) await fleet.broker(id).stop();
  await waitFor('the failover', async () => (await partition()).leaderId === lateId, patiently);
  await assertStored(fleet);
});

test('compaction and erasure remove large records, and keep those in the same batch', async () => {
  const config = { 'cleanup.policy': 'compact', erasable: 'true', 'max.compaction.lag.ms': '200' };
  const settings = {
    broker: { 'broker.compaction-check-ms': '100ms', 'broker.compaction-bytes-per-second': '1 GiB' },
    gateway: raised,
  };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: topics(config), settings });
  const { admin } = fleet.client;
  using wire = await connectWire(fleet.url);
  const batch = ['old', 'kept', 'erased'].map((key) => ({ key, value: textOf(key, 4.9 * mib) }));
  assert.equal(await wire.produce(topic, batch), 0);
  await write(fleet, [{ key: 'old', value: values[0] }]);
  await admin.erase(topic, { key: 'erased' });
  const sizeOf = async () => (await admin.listOffsets(topic, 'latest', { sizes: true }))[0].sizeBytes;
  await waitFor('the removal', async () => (await sizeOf()) < 21 * mib, patiently);
  const stored = await readAll(fleet.client, topic);
  assertSame(
    stored.filter(({ key }) => key !== 'erased').map(({ value }) => value),
    [batch[1].value, values[0]],
  );
});

test('a backup restores them, with the setting', async () => {
  using store = storeDirectory();
  {
    await using lost = await startBackedUp(store.path, { topics: topics() });
    await write(lost);
    await lost.client.admin.backup.sync();
  }
  await using fleet = await startBackedUp(store.path);
  await restore(fleet.client);
  await write(fleet, [{ value: values[0] }]);
  await assertStored(fleet, [...values, values[0]]);
});

test('they are read from tiered storage', async () => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path, { config: large });
  const all = [...values, 'x'.repeat(5_000), 'last'];
  await write(
    fleet,
    all.map((value) => ({ value })),
  );
  await untilOffloaded(fleet.client);
  await assertStored(fleet, all);
});

test('an import copies them and many headers, or names the limit to raise', async () => {
  await using source = await startFleet({ controllers: 1, brokers: 1, topics: topics() });
  await write(source);
  await write(source, [{ value: 'retried', headers: Array(5_000).fill(['attempt', '1']) }]);
  const command = ['import', 'kafka', '--bootstrap-server', new URL(source.url).host, '--settle', '1ms'];
  {
    await using narrow = await startFleet({ controllers: 1, brokers: 1 });
    const { err } = await commandsFor(narrow.url).execute(command);
    assert.match(err, /offset 0 has \d+ bytes.*raise the gateway's limits\.message-bytes to 16 MiB/);
  }
  const gateway = { 'limits.message-bytes': '16 MiB' };
  await using target = await startFleet({ controllers: 1, brokers: 1, settings: { gateway } });
  await commandsFor(target.url).succeed(command);
  assertSame(await valuesOf(target.client, topic), [...values, 'retried']);
  using wire = await connectWire(target.url);
  assert.equal((await fetchAll(wire, topic, 5))[4].headers.length, 5_000);
});
