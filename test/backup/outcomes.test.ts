/** A restore whose coordinator finds the brokers' files outdated or missing. */
import assert from 'node:assert/strict';
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { RestorePlans } from '../../services/broker/src/shell/backup/restoring/restore-plans.ts';
import { numbered, objectsOf, restore, startBackedUp, storeDirectory, valuesOf, write } from './cluster.ts';

const values = numbered(0, 20, 800);
const manual = { 'backup.chunk-bytes': '4 KiB', 'backup.interval-ms': '1h' };
const retrying = { retryErrors: true };

/** Returns the directory of a store with the backup of a lost cluster, and one for the next cluster's disks. */
async function afterDisaster(directory: string) {
  const [store, folder] = ['store', 'data'].map((name) => join(directory, name));
  await using old = await startBackedUp(store, { topics: { orders: {} }, broker: manual });
  await write(old.client, 'orders', values);
  await old.client.admin.backup.sync();
  return { store, folder };
}

function fileOf(folder: string, name: string) {
  const paths = globSync(join(folder, '**', 'backup', name));
  assert.equal(paths.length, 1);
  return paths[0];
}

test('a coordinator that was down during a restore reports it as done, and does not start it again', async () => {
  using directory = storeDirectory();
  const { store } = await afterDisaster(directory.path);
  await using fresh = await startBackedUp(store, { brokers: 2 });
  const { backup } = fresh.client.admin;
  const { restoreId } = await backup.plan({ replicationFactor: 1 });
  await fresh.broker(1).stop();
  assert.equal((await backup.restore(restoreId)).state, 'done');
  await fresh.broker(2).stop();
  await fresh.broker(1).start();
  const { state, isOpen, restoredOffsets } = await waitFor('a response', () => backup.progress(restoreId), retrying);
  assert.deepEqual([state, isOpen, restoredOffsets], ['done', true, values.length]);
  assert.equal((await backup.restore(restoreId)).state, 'done');
});

test("the backup names the cluster's origin although no broker has its file", async () => {
  using directory = storeDirectory();
  const { store, folder } = await afterDisaster(directory.path);
  await using fresh = await startBackedUp(store, { storage: { folder }, broker: manual });
  const { backup } = fresh.client.admin;
  await backup.sync();
  const { plan } = await restore(fresh.client);
  await fresh.broker(1).kill();
  rmSync(fileOf(folder, 'origin'));
  await fresh.broker(1).start();
  await waitFor('a restore point', () => backup.sync(), retrying);
  const { origin } = (await backup.list()).find(({ isOwn }) => isOwn);
  assert.deepEqual(origin, { clusterId: plan.clusterId, timeMs: plan.timeMs });
});

test('the record of an earlier attempt does not open topics that lack records', async () => {
  using directory = storeDirectory();
  const { store, folder } = await afterDisaster(directory.path);
  const [chunk] = objectsOf(store, 'chunks');
  await using fresh = await startBackedUp(store, { storage: { folder }, broker: manual });
  const { admin } = fresh.client;
  const { restoreId } = (await restore(fresh.client)).plan;
  const path = fileOf(folder, '*.record');
  const [earlier, intact] = [readFileSync(path), readFileSync(chunk)];
  await admin.topics.delete('orders');
  await waitFor('a second attempt to be possible', async () => {
    rmSync(path, { force: true });
    return (await admin.backup.progress(restoreId)).state === 'inactive';
  });
  writeFileSync(chunk, Buffer.from(intact).fill('?', intact.length - 100, intact.length - 99));
  assert.equal((await admin.backup.restore(restoreId)).state, 'blocked');

  await fresh.broker(1).kill();
  writeFileSync(path, earlier);
  await fresh.broker(1).start();
  const { state, isOpen } = await waitFor(
    'the restore to stop',
    async () => {
      const progress = await admin.backup.progress(restoreId);
      return progress.state !== 'running' && progress;
    },
    retrying,
  );
  assert.deepEqual([state, isOpen], ['blocked', false]);
  writeFileSync(chunk, intact);
  assert.equal((await admin.backup.restore(restoreId)).state, 'done');
  assert.deepEqual(await valuesOf(fresh.client, 'orders'), values);
});

test('a partial restore remembers what it has skipped, although the disk refused that record once', async (t) => {
  using directory = storeDirectory();
  const { store, folder } = await afterDisaster(directory.path);
  rmSync(objectsOf(store, 'chunks')[1]);
  const { saveRecord } = RestorePlans.prototype;
  let refusals = 0;
  t.mock.method(RestorePlans.prototype, 'saveRecord', function (restoreId, record, signal) {
    if (record.skipped.length > 0 && refusals++ === 0) throw new DomainError('DISK_FULL', 'the disk is full');
    return saveRecord.call(this, restoreId, record, signal);
  });
  await using fresh = await startBackedUp(store, { storage: { folder }, broker: manual });
  const { restoreId } = (await restore(fresh.client, {}, true)).plan;
  await fresh.broker(1).kill();
  await fresh.broker(1).start();
  const { state, problems } = await waitFor(
    'a response',
    () => fresh.client.admin.backup.progress(restoreId),
    retrying,
  );
  assert.deepEqual([state, problems.length], ['done', 1]);
});

test("a stalled coordinator's outdated record does not erase what a partial restore has skipped", async (t) => {
  using directory = storeDirectory();
  const { store } = await afterDisaster(directory.path);
  rmSync(objectsOf(store, 'chunks')[1]);
  const saves = t.mock.method(RestorePlans.prototype, 'saveRecord');
  await using fresh = await startBackedUp(store, { brokers: 2 });
  const { restoreId } = (await restore(fresh.client, {}, true)).plan;
  const [{ this: plans, arguments: firstSave }] = saves.mock.calls;
  assert.deepEqual(firstSave[1].skipped, []);
  await plans.saveRecord(restoreId, firstSave[1], t.signal);
  const { record } = await plans.read(restoreId, t.signal);
  assert.deepEqual([record.revision, record.skipped.length], [1, 1]);
});
