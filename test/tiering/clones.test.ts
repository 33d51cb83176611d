/** A copy of a cluster that still has its `backup.url` deletes nothing that the original needs. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { numbered, objectsOf, restore, storeDirectory, valuesOf, write } from '../backup/cluster.ts';
import { fleetmq } from '../deploy/testing/command.ts';
import { patiently, remoteObjects, startTiered, tiered, topic, untilOffloaded } from './cluster.ts';

const values = numbered(0, 30, 800);
const anotherCopy = /another copy of this cluster.*backup resume --reclaim/;

const deletions = {
  deleted: (admin) => admin.topics.delete('deleted'),
  shortened: (admin) => admin.topics.configure('shortened', { config: { 'retention.ms': '1' } }),
  truncated: (admin) => admin.deleteRecords([{ topic: 'truncated', partition: 0, beforeOffset: values.length }]),
  disabled: (admin) =>
    admin.topics.configure('disabled', {
      config: { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' },
    }),
};

function setUp() {
  const root = storeDirectory();
  const store = join(root.path, 'store');
  return {
    store,
    start: (name, retention = '1s', brokers = 1) =>
      startTiered(store, {
        brokers,
        topics: {},
        storage: { folder: join(root.path, name) },
        broker: { 'backup.retention-ms': retention },
      }),
    copy: (path = '') =>
      cpSync(join(root.path, 'production', path), join(root.path, 'clone', path), { recursive: true }),
    [Symbol.dispose]: () => root.remove(),
  };
}

async function fill({ client }, names = [topic], replicationFactor = 1) {
  for (const name of names) {
    await client.admin.topics.create(name, { partitions: 1, replicationFactor, config: tiered });
    await write(client, name, values);
  }
  for (const name of names) await untilOffloaded(client, name);
  await client.admin.backup.sync();
}

/** Leaves production stopped, with a copy of its disks. */
async function prepare({ start, copy }, retention, names) {
  {
    await using production = await start('production', retention);
    await fill(production, names);
  }
  copy();
}

/** Backs up for three times the retention of a second, after which a cluster without copies has deleted what it dropped. */
async function outlastRetention({ client: { admin } }) {
  const sinceMs = await waitFor('the backup', () => admin.backup.resume(), patiently);
  // Expiry follows the points, so a slow machine needs enough of those too.
  let points = 0;
  await waitFor('the retention', async () => (await admin.backup.sync()) > sinceMs + 3_000 && ++points > 5, patiently);
}

const expiryProblemOf = ({ client }) =>
  waitFor('the report', async () => (await client.admin.backup.status()).expiryProblem, patiently);

const untilExpired = (store) => waitFor('the objects to expire', () => remoteObjects(store).length === 0, patiently);

test('no deletion on a clone reaches the original, across restarts and resumes on both sides', async () => {
  using site = setUp();
  const names = Object.keys(deletions);
  await prepare(site, '1s', names);
  await using production = await site.start('production');
  await using clone = await site.start('clone');
  for (const each of [production, clone]) assert.match(await expiryProblemOf(each), anotherCopy);
  const [point] = objectsOf(site.store, 'points');
  await production.broker(1).stop();
  for (const drop of Object.values(deletions)) await drop(clone.client.admin);
  await outlastRetention(clone);
  await production.broker(1).start();
  await waitFor('the backup', () => production.client.admin.backup.resume(), patiently);
  await clone.broker(1).stop();
  await clone.broker(1).start();
  await outlastRetention(clone);
  assert.ok(objectsOf(site.store, 'points').includes(point));

  await clone.broker(1).stop();
  await production.client.admin.backup.resume();
  for (const name of names) {
    assert.deepEqual(await valuesOf(production.client, name), values, name);
    await restore(production.client, { topic: name, as: `${name}-restored` });
    assert.deepEqual(await valuesOf(production.client, `${name}-restored`), values, name);
  }
});

test("the original's backup regains the records that a clone deleted before they were in a chunk", async () => {
  using site = setUp();
  const names = [topic, 'untiered'];
  const all = [...values, 'only in a tail'];
  {
    await using production = await site.start('production');
    await production.client.admin.topics.create('untiered', { partitions: 1, config: { 'segment.bytes': '4096' } });
    await write(production.client, 'untiered', values);
    await fill(production);
    for (const name of names) await write(production.client, name, all.slice(-1));
    await production.client.admin.backup.sync();
  }
  site.copy();
  {
    await using clone = await site.start('clone');
    const { admin } = clone.client;
    await admin.deleteRecords(names.map((name) => ({ topic: name, partition: 0, beforeOffset: all.length })));
    // This ends the tail, although nothing is left to put into its chunk.
    await admin.topics.configure(topic, { config: { 'retention.ms': '1' } });
    await waitFor('the backup', () => admin.backup.resume(), patiently);
  }
  await using production = await site.start('production');
  await waitFor('the backup', () => production.client.admin.backup.resume(), patiently);
  for (const name of names) {
    await restore(production.client, { topic: name, as: `${name}-restored` });
    assert.deepEqual(await valuesOf(production.client, `${name}-restored`), all, name);
  }
});

test('a first tiered topic that is created after the cloning is not taken for an orphan', async () => {
  using site = setUp();
  await prepare(site, '1s', []);
  await using production = await site.start('production');
  await fill(production);
  await using clone = await site.start('clone');
  await assert.rejects(clone.client.admin.backup.sync(), /does not write to it/);
  await overtake(clone);
  await production.broker(1).stop();
  await outlastRetention(clone);
  await production.broker(1).start();
  assert.deepEqual(await valuesOf(production.client, topic), values);
  await expiryProblemOf(production);
  await assert.rejects(production.client.admin.backup.resume({ reclaim: true }), /may still be running/);
});

/** Raises the metadata version above that in the names of the original's objects. */
async function overtake({ client: { admin } }) {
  await admin.topics.create('scratch', { partitions: 1 });
  for (let index = 0; index < 30; index++)
    await admin.topics.configure('scratch', { config: { 'retention.ms': String(60_000 + index) } });
}

test('resume protects an original that stopped before its next heartbeat', async () => {
  using site = setUp();
  await prepare(site, '1s');
  {
    await using production = await site.start('production');
    await fill(production, ['later']);
  }
  site.copy('broker-1/backup/heartbeats-1');
  const before = remoteObjects(site.store);
  await using clone = await site.start('clone');
  await clone.client.admin.topics.delete(topic);
  await outlastRetention(clone);
  assert.deepEqual(
    before.filter((path) => !remoteObjects(site.store).includes(path)),
    [],
  );
  assert.match(await expiryProblemOf(clone), /"fleetmq backup resume" replaced its data/);
});

test("a clone's shorter retention does not apply to an original that has been stopped since the cloning", async () => {
  using site = setUp();
  await prepare(site, '4min');
  await using clone = await site.start('clone');
  await clone.client.admin.topics.delete(topic);
  await clone.broker(1).stop();
  await clone.broker(1).start();
  await outlastRetention(clone);
  assert.match(await expiryProblemOf(clone), /backup\.retention-ms was lowered/);
  await using production = await site.start('production', '4min');
  assert.deepEqual(await valuesOf(production.client, topic), values);
  assert.match(await expiryProblemOf(production), anotherCopy);
});

test('once the clone is gone, only resume --reclaim frees the store', async () => {
  using site = setUp();
  await prepare(site, '1s');
  await using production = await site.start('production');
  {
    await using _clone = await site.start('clone');
    await expiryProblemOf(production);
  }
  await production.client.admin.topics.delete(topic);
  await outlastRetention(production);
  assert.notDeepEqual(remoteObjects(site.store), []);
  const reclaim = () => fleetmq(['backup', 'resume', '--reclaim', '--yes'], { FLEETMQ_URL: production.url }).ended;
  await waitFor('the clone to count as stopped', async () => (await reclaim()).code === 0, patiently);
  await untilExpired(site.store);
  assert.equal((await production.client.admin.backup.status()).expiryProblem, undefined);
});

test('objects expire after a restart with a shorter retention and a failover', async () => {
  using site = setUp();
  {
    await using fleet = await site.start('production', '7d', 2);
    await fill(fleet, [topic], 2);
  }
  await using fleet = await site.start('production', '1s', 2);
  await fleet.broker(1).stop();
  await fleet.client.admin.topics.delete(topic);
  await untilExpired(site.store);
});

test('objects expire after the data directory has moved', async () => {
  using site = setUp();
  await prepare(site, '1s');
  await using moved = await site.start('clone');
  await moved.client.admin.topics.delete(topic);
  await untilExpired(site.store);
});
