/** Until a cluster is at metadata.version 24, it stores only what release 0.8.0 can. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { restore, startBackedUp, storeDirectory, valuesOf, write } from '../backup/cluster.ts';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { settings as releaseSettings } from '../releases/testing/contents.ts';
import { releases, unpack } from '../releases/testing/release.ts';
import { large, mib, textOf } from './testing/records.ts';

test('large records and many headers need the level', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-level-'));
  const release = releases().find(({ version }) => version === '0.2.0');
  unpack(release, directory.path);
  const storage = { folder: directory.path };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, storage, settings: releaseSettings });
  const { admin } = fleet.client;
  await admin.features.update({ levels: { 'metadata.version': 23 } });
  await admin.topics.create('rows', { partitions: 1, config: large });
  const limit = async () =>
    (await admin.topics.describe('rows')).config.find(({ name }) => name === 'max.message.bytes');
  using wire = await connectWire(fleet.url);
  const headers = Array(1_001).fill(['h', '']);
  const writeLarge = () => wire.produce('rows', [{ value: textOf('row', 5 * mib) }]);
  const writeHeaders = () => wire.produce('rows', [{ value: 'x', headers }]);
  assert.equal((await limit()).value, String(3 * mib));
  assert.deepEqual([await writeLarge(), await writeHeaders()], ['MESSAGE_TOO_LARGE', 'INVALID_RECORD']);
  await assert.rejects(fleet.client.producer().send('rows', 'x', { headers }), { message: /limit is 1000$/ });

  await admin.features.update({ levels: { 'metadata.version': 24 } });
  await waitFor('many headers', async () => (await writeHeaders()) === 0);
  assert.equal(await writeLarge(), 'MESSAGE_TOO_LARGE');
  await admin.topics.configure('rows', { config: large });
  assert.equal((await limit()).value, String(15 * mib));
  await waitFor('a large record', async () => (await writeLarge()) === 1);
});

test('a topic for large records is restored only at the level', async () => {
  using store = storeDirectory();
  {
    await using lost = await startBackedUp(store.path, { topics: { large: { partitions: 1, config: large } } });
    await write(lost.client, 'large', ['a row']);
    await lost.client.admin.backup.sync();
  }
  using directory = storeDirectory();
  const release = releases().find(({ version }) => version === '0.2.0');
  unpack(release, directory.path);
  const broker = { ...releaseSettings.broker, 'backup.restore-url': pathToFileURL(store.path).href };
  const settings = { ...releaseSettings, broker };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, storage: { folder: directory.path }, settings });
  const { features } = fleet.client.admin;
  await features.update({ levels: { 'metadata.version': 23 } });
  const attempt = () => restore(fleet.client, { topic: 'large' });
  const refusal = /large records of large needs metadata\.version 24, and the cluster is at 23: run/;
  await waitFor('the refusal', () => attempt().then(assert.fail, ({ message }) => refusal.test(message)));

  await features.update({ levels: { 'metadata.version': 24 } });
  await waitFor('the restore', attempt, { retryErrors: true });
  assert.deepEqual(await valuesOf(fleet.client, 'large'), ['a row']);
});
