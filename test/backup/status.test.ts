/** The status and the exit code say what the backup cannot do, and an idle backup leaves its store alone. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fleetmq } from '../deploy/testing/command.ts';
import { objectsOf, restore, startBackedUp, storeDirectory, valuesOf, write } from './cluster.ts';

const topics = { orders: {} };
const hourly = { 'backup.interval-ms': '1h' };

test('a bare mount point is reported while idle and after a restart, and only resume writes to it', async () => {
  using directory = storeDirectory();
  const [mount, disk] = ['mount', 'disk'].map((name) => join(directory.path, name));
  await using fleet = await startBackedUp(mount, { topics });
  const { backup } = fleet.client.admin;
  const unmount = async () => {
    await backup.sync();
    renameSync(mount, disk);
    mkdirSync(mount);
    await waitFor('the problem', async () => (await backup.status()).isHeld);
  };
  await unmount();
  await fleet.broker(1).stop();
  await fleet.broker(1).start();
  await write(fleet.client, 'orders', ['a']);
  await assert.rejects(backup.sync(), /no longer has this cluster's backup/);
  assert.deepEqual(readdirSync(mount), []);
  renameSync(disk, mount);

  await unmount();
  const { code, stderr } = await fleetmq(['backup', 'resume', '--yes', '--url', fleet.url]).ended;
  assert.equal(code, 0, stderr);
  await restore(fleet.client, { topic: 'orders', as: 'copy' });
  assert.deepEqual(await valuesOf(fleet.client, 'copy'), ['a']);
});

test('a new cluster reports the backup that it has not restored, until it restores or declines', async () => {
  using store = storeDirectory();
  {
    await using lost = await startBackedUp(store.path, { topics, broker: { 'backup.name': 'shop' } });
    await lost.client.admin.backup.sync();
  }
  for (const settle of [({ admin }) => admin.backup.resume(), restore]) {
    await using empty = await startBackedUp(store.path);
    const { backup } = empty.client.admin;
    await backup.sync();
    const { code, stderr } = await fleetmq(['backup', 'status', '--url', empty.url]).ended;
    assert.equal(code, 1);
    assert.match(stderr, /has not been restored: \w+ \(shop,.*\n.*fleetmq backup restore/);
    await settle(empty.client);
    await empty.broker(1).stop();
    await empty.broker(1).start();
    await backup.sync();
    assert.equal((await backup.status()).unrestored, undefined);
  }
});

test('idle rounds advance the backup time without writing points', async () => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path, { topics, broker: { 'backup.interval-ms': '1s' } });
  const { backup } = fleet.client.admin;
  await write(fleet.client, 'orders', ['a']);
  const syncedMs = await backup.sync();
  const points = objectsOf(store.path, 'points');
  await waitFor('two rounds', async () => (await backup.status()).backupTimeMs > syncedMs + 1_500);
  assert.deepEqual(objectsOf(store.path, 'points'), points);
});

test('a broker that does not coordinate has its last records uploaded too', async () => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path, { brokers: 2, broker: hourly });
  const { admin } = fleet.client;
  await admin.topics.create('orders', { partitions: 2, replicationFactor: 1 });
  await admin.backup.sync();
  await fleet.client.producer().send([0, 1].map((partition) => ({ topic: 'orders', partition, value: 'a' })));
  await fleet.broker(2).stop();
  assert.equal((await admin.backup.list())[0].topics[0].offsetCount, 2);
});

for (const isRepaired of [true, false]) {
  test(`a shutdown after refused uploads exits with ${isRepaired ? '0 if the store works again' : '1'}`, async () => {
    using directory = storeDirectory();
    const store = join(directory.path, 'store');
    const flags = [`--backup.url=${pathToFileURL(store)}`, '--backup.interval-ms=1h', '--listen.client.port=0'];
    await using server = fleetmq(['server', `--data.folder=${directory.path}/data`, ...flags]);
    await using client = await connect({ url: (await server.ready()).url });
    await client.admin.topics.create('orders');
    await client.admin.backup.sync();
    const tails = join(dirname(objectsOf(store, 'points')[0]), '../tails');
    writeFileSync(tails, 'not a directory');
    await write(client, 'orders', ['a']);
    await assert.rejects(client.admin.backup.sync(), /ENOTDIR/);
    assert.match((await client.admin.backup.status()).problem, /ENOTDIR/);
    if (isRepaired) rmSync(tails);
    const { code, stderr } = await server.stop();
    assert.deepEqual(
      [code, objectsOf(store, 'tails').length, /not backed up before the shutdown/.test(stderr)],
      isRepaired ? [0, 1, false] : [1, 0, true],
    );
  });
}
