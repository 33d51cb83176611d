/** `fleetmq server` with `backup.restore-on-start`, as real processes. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request as forward } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { connect } from '@fleetmq/client/node';
import { seaweedSkip, startSeaweed } from '@fleetmq/shared/testing/seaweed';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { remoteObjects, tiered, untilOffloaded } from '../tiering/cluster.ts';
import { numbered, objectsOf, restore, startBackedUp, valuesOf, write } from './cluster.ts';
import { hosts, startEmpty } from './hosts.ts';

const patience = { timeoutMs: 120_000 };
const withoutSetting = '--backup.restore-on-start=false';

test('a server whose disk is deleted five times, once during its restore, comes back with its records', {
  skip: seaweedSkip(),
}, async (t) => {
  await using seaweed = await startSeaweed();
  await seaweed.createBucket('backups');
  let onRecordsRead: (() => void) | undefined;
  const proxy = createServer((request, response) => {
    const { method, url, headers } = request;
    if (onRecordsRead && method === 'GET' && url.includes('/chunks/')) return onRecordsRead();
    const reply = (upstream) => upstream.pipe(response.writeHead(upstream.statusCode, upstream.headers));
    request.pipe(forward(seaweed.endpoint + url, { method, headers }, reply).on('error', () => response.destroy()));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close().closeAllConnections());
  const endpoint = `--backup.s3.endpoint=http://127.0.0.1:${proxy.address().port}`;
  const { path, spawn, start } = hosts(t, '--backup.url=s3://backups/shop', endpoint, '--backup.chunk-bytes=4KiB');
  const killWhileRestoring = async () => {
    const { promise, resolve } = Promise.withResolvers();
    onRecordsRead = resolve;
    const server = spawn('disk');
    await Promise.race([promise, server.ready().then(() => assert.fail('the port opened during the restore'))]);
    await server.stop('SIGKILL');
    onRecordsRead = undefined;
  };
  const deleteDisk = () => rmSync(join(path, 'disk'), { recursive: true });

  let server = await start('disk', startEmpty);
  let values = [];
  for (let round = 1; round <= 4; round++) {
    const added = numbered(values.length, values.length + 20, 500);
    await write(server.client, 'orders', added.slice(0, 15));
    const writtenMs = Date.now();
    await waitFor(
      'the backup',
      async () => (await server.client.admin.backup.status()).backupTimeMs > writtenMs,
      patience,
    );
    await write(server.client, 'orders', added.slice(15));
    await server.stop('SIGKILL');
    deleteDisk();
    // The second restore loses its disk too, and the third continues on the same one.
    if (round === 2 || round === 3) await killWhileRestoring();
    if (round === 2) deleteDisk();
    server = await start('disk');
    const safeCount = values.length + 15;
    values = await valuesOf(server.client, 'orders');
    assert.deepEqual(values, numbered(0, Math.max(values.length, safeCount), 500));
  }
});

test('a server refuses writes without its store, and after it was replaced while frozen', async (t) => {
  const { store, start } = hosts(t);
  const old = await start('old', startEmpty);
  const send = (value) => old.client.producer({ idempotent: false, deliveryTimeoutMs: 3_000 }).send('orders', value);
  renameSync(store, `${store}.away`);
  await waitFor('the lease to end', () => old.stderr().includes('stopped accepting writes'), patience);
  await assert.rejects(send('refused'));
  await assert.rejects(old.client.admin.topics.create('refused', { timeoutMs: 3_000 }), /backup.lease-ms/);
  assert.deepEqual(await valuesOf(old.client, 'orders'), []);
  renameSync(`${store}.away`, store);
  await write(old.client, 'orders', ['accepted']);
  await old.client.admin.backup.sync();

  process.kill(old.pid, 'SIGSTOP');
  const next = await start('next');
  const late = send('late');
  process.kill(old.pid, 'SIGCONT');
  await assert.rejects(late);
  assert.deepEqual(await valuesOf(next.client, 'orders'), ['accepted']);
});

test('a server does not start empty, open or incomplete by accident', async (t) => {
  const { store, spawn, start } = hosts(t);
  await assert.rejects(spawn('a').ready(), /exit 1.*has no backup.*backup.start-empty/s);
  assert.ok(!existsSync(store));
  await assert.rejects(spawn('a', '--security.mode=secured').ready(), /password-file, listen.client.tls-cert/);

  const plain = await start('a', withoutSetting);
  await write(plain.client, 'orders', ['a']);
  await plain.client.admin.users.set('alice', 'a long enough password');
  await plain.stop();
  await assert.rejects(spawn('b').ready(), /security.mode is required because the backup has users/);
  const [tail] = objectsOf(store, 'tails');
  renameSync(tail, `${tail}.away`);
  await assert.rejects(spawn('b', '--security.mode=open').ready(), /the backup is incomplete/);
  renameSync(`${tail}.away`, tail);
  assert.deepEqual(await valuesOf((await start('b', '--security.mode=open')).client, 'orders'), ['a']);
});

test('a restore by hand is a drill until it restarts with the setting, and replaced backups expire', async (t) => {
  const { store, start } = hosts(t, '--backup.name=shop');
  const first = await start('a', startEmpty);
  await write(first.client, 'orders', ['good']);
  const at = await first.client.admin.backup.sync();
  await write(first.client, 'orders', ['bad']);
  const [{ clusterId }] = await first.client.admin.backup.list();
  await first.stop();
  const goBack = async (disk, ...flags) => {
    const { client, stop } = await start(disk, withoutSetting, ...flags);
    await client.admin.topics.delete('orders');
    await restore(client, { clusterId, at });
    await stop();
  };
  const served = async (disk) => {
    const { client, stop } = await start(disk);
    return valuesOf(client, 'orders').finally(stop);
  };
  await goBack('drill', '--backup.name=drill');
  assert.deepEqual(await served('b'), ['good', 'bad']);
  await goBack('c');
  assert.deepEqual(await served('c'), ['good']);
  const settings = { broker: { 'backup.restore-url': pathToFileURL(store).href } };
  await using reader = await startBackedUp(store, { settings });
  assert.equal((await reader.client.admin.backup.plan({ clusterId: 'shop' })).topics[0].offsetCount, 1);

  const { client } = await start('d', '--backup.retention-ms=1s');
  const clusters = () => readdirSync(store).filter((name) => name.length === clusterId.length);
  await waitFor("only the drill's and the last backup", () => clusters().length === 2, patience);
  assert.deepEqual([await valuesOf(client, 'orders'), (await client.admin.backup.verify()).problems], [['good'], []]);
});

test('a server takes over again if its successor fails to start', async (t) => {
  const { store, spawn, start } = hosts(t);
  const old = await start('old', startEmpty);
  await write(old.client, 'orders', ['a'.repeat(500)]);
  await old.client.admin.backup.sync();
  // A plan does not read the records, so the successor fails only after it has taken over.
  const [tail] = objectsOf(store, 'tails');
  writeFileSync(tail, readFileSync(tail).fill('?', 300, 301));
  await assert.rejects(spawn('next').ready(), /the backup is incomplete/);
  const urls = () => [...old.stderr().matchAll(/"url":"([^"]+)","message":"the server is ready"/g)];
  await waitFor('the second start', () => urls().length === 2, patience);
  await using client = await connect({ url: urls()[1][1] });
  await write(client, 'orders', ['b']);
  assert.equal((await valuesOf(client, 'orders')).length, 2);
  assert.equal((await old.stop()).code, 0);
});

test('a server refuses writes that it cannot back up, and its successor says that records are missing', async (t) => {
  const { store, start } = hosts(t);
  const old = await start('old', startEmpty);
  const [{ clusterId }] = await old.client.admin.backup.list();
  writeFileSync(join(store, clusterId, 'tails'), 'not a directory');
  await write(old.client, 'orders', ['late']);
  await waitFor('the refusal', () => old.stderr().includes('refused until they can be backed up'), patience);
  const next = await start('next', '--backup.shutdown-ms=1s');
  await waitFor('the error', () => next.stderr().includes('did not finish its last upload'));
});

test('a tiered topic comes back, even if a server dies during its copy, and outlives the first objects', async (t) => {
  const { store, start } = hosts(t, '--backup.retention-ms=2s');
  const values = numbered(0, 100, 60_000);
  const first = await start('first', startEmpty);
  await first.client.admin.topics.configure('orders', { config: { ...tiered, 'local.retention.ms': '1' } });
  await write(first.client, 'orders', values);
  await untilOffloaded(first.client, 'orders');
  await first.stop('SIGTERM');
  // A corrupt object stalls the copy, but keeps no port closed.
  const [oldest] = remoteObjects(store);
  const intact = readFileSync(oldest);
  writeFileSync(oldest, intact.with(-100, intact.at(-100) ^ 1));
  const second = await start('second');
  await write(second.client, 'orders', ['second']);
  await second.client.admin.backup.sync();
  const { clusterId } = (await second.client.admin.backup.list()).find(({ isOwn }) => isOwn);
  await second.stop('SIGKILL');

  const { client } = await start('third');
  await waitFor('the second backup to be deleted', () => !existsSync(join(store, clusterId)), patience);
  assert.equal((await client.admin.backup.status()).blockedRestoreIds.length, 1);
  assert.ok(existsSync(oldest));
  writeFileSync(oldest, intact);
  await waitFor('the first backup to be deleted', () => !existsSync(join(oldest, '../../..')), patience);
  assert.deepEqual(await valuesOf(client, 'orders'), [...values, 'second']);
});
