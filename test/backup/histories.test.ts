/** Drills, forks and older disks, which give a store more than one history. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { restore, startBackedUp, storeDirectory, valuesOf, write } from './cluster.ts';

const topics = { orders: {} };
const named = (name) => ({ broker: { 'backup.name': name } });

test("after a drill in the same store, nobody gets the drill's data by default", async () => {
  using store = storeDirectory();
  await using production = await startBackedUp(store.path, { topics, ...named('production') });
  const { admin } = production.client;
  await write(production.client, 'orders', ['real']);
  await admin.backup.sync();
  await using staging = await startBackedUp(store.path, named('staging'));
  const { plan } = await restore(staging.client);
  assert.equal(plan.source.name, 'production');
  await write(staging.client, 'orders', ['test']);
  await staging.client.admin.backup.sync();
  const drill = (await admin.backup.list()).find(({ name }) => name === 'staging');
  assert.deepEqual(drill.origin, { clusterId: plan.clusterId, timeMs: plan.timeMs });

  const at = await admin.backup.sync();
  await admin.topics.delete('orders');
  await assert.rejects(admin.backup.plan(), /several clusters.*this cluster, production.*staging.*restored from/);
  await restore(production.client, { at });
  assert.deepEqual(await valuesOf(production.client, 'orders'), ['real']);

  await using third = await startBackedUp(store.path);
  await assert.rejects(third.client.admin.backup.plan(), /several clusters/);
  assert.equal((await third.client.admin.backup.plan({ clusterId: 'production' })).clusterId, plan.clusterId);
});

test('a drill writes nothing to backup.restore-url, and its plan survives a failover', async () => {
  using store = storeDirectory();
  {
    await using production = await startBackedUp(store.path, { topics });
    await write(production.client, 'orders', ['real']);
    await production.client.admin.backup.sync();
  }
  const before = readdirSync(store.path, { recursive: true });
  const settings = { broker: { 'backup.restore-url': pathToFileURL(store.path).href } };
  await using drill = await startBackedUp(store.path, { brokers: 2, settings });
  const { backup } = drill.client.admin;
  assert.deepEqual([await backup.status(), await backup.unfinishedRestores()], [undefined, []]);
  assert.deepEqual((await backup.verify()).problems, []);
  const { restoreId, source } = await backup.plan({ replicationFactor: 1 });
  await drill.broker(1).stop();
  assert.deepEqual([(await backup.restore(restoreId)).state, source.isAtRestoreUrl], ['done', true]);
  assert.deepEqual(await valuesOf(drill.client, 'orders'), ['real']);
  assert.deepEqual(readdirSync(store.path, { recursive: true }), before);
});

for (const [what, change, problem] of [
  ['records', (client) => write(client, 'orders', ['newer']), /records of orders-0 before offset 2/],
  ['a topic', ({ admin }) => admin.topics.create('newer'), /these brokers have never had/],
  ['the deletion of a user', ({ admin }) => admin.users.delete('leaver'), /these brokers have never had/],
]) {
  test(`an older disk that lacks ${what} does not back up until it is told to`, async () => {
    using directory = storeDirectory();
    const [store, folder, snapshot] = ['store', 'data', 'snapshot'].map((name) => join(directory.path, name));
    {
      await using first = await startBackedUp(store, { storage: { folder }, topics });
      await write(first.client, 'orders', ['old']);
      await first.client.admin.backup.sync();
      await first.client.admin.users.set('leaver', 'a long enough password');
      await first.client.admin.backup.sync();
    }
    cpSync(folder, snapshot, { recursive: true });
    {
      await using second = await startBackedUp(store, { storage: { folder } });
      await change(second.client);
      await second.client.admin.backup.sync();
    }
    const stoppedAtMs = Date.now();
    await using older = await startBackedUp(store, { storage: { folder: snapshot } });
    const { admin } = older.client;
    // Its offsets and its metadata version overtake those of the backup.
    await write(older.client, 'orders', ['other', 'other']);
    for (let index = 0; index < 10; index++) {
      await admin.topics.configure('orders', { config: { 'retention.ms': '-1' } });
      await admin.topics.configure('orders', { remove: ['retention.ms'] });
    }
    await older.broker(1).stop();
    await older.broker(1).start();
    await waitFor('the problem', async () => problem.test((await admin.backup.status()).problem), {
      retryErrors: true,
    });
    await assert.rejects(admin.backup.sync(), problem);
    const [{ latestTimeMs }] = await admin.backup.list();
    assert.ok(latestTimeMs <= stoppedAtMs);

    await admin.backup.resume();
    await restore(older.client, { topic: 'orders', as: 'latest' });
    assert.deepEqual(await valuesOf(older.client, 'latest'), ['old', 'other', 'other']);
    await restore(older.client, { topic: 'orders', as: 'replaced', at: latestTimeMs });
    assert.deepEqual(await valuesOf(older.client, 'replaced'), what === 'records' ? ['old', 'newer'] : ['old']);
  });
}
