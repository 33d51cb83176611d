/** The backup guide's remedy for erased records and deleted rows that are still in the store. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { codec } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const lag = { 'max.compaction.lag.ms': '1000' };
const topics = {
  messages: { erasable: 'true', 'retention.ms': '-1', ...lag },
  todos: { 'cleanup.policy': 'compact', ...lag },
};

test('a backup in a new store has nothing that has left the disks, and everything else', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-erased-'));
  const start = (store) => {
    const url = pathToFileURL(join(home.path, store)).href;
    const broker = { 'backup.url': url, 'backup.interval-ms': 200, 'broker.compaction-check-ms': 200 };
    return startFleet({
      controllers: 1,
      brokers: 1,
      storage: { folder: join(home.path, 'data') },
      settings: { broker },
    });
  };
  const hasSecret = (store) =>
    readdirSync(join(home.path, store), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .some(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes('secret of ann'));
  const valuesOf = async ({ client }, topic) => {
    const records = await Array.fromAsync(
      client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string }),
    );
    return records.flatMap(({ value }) => value ?? []);
  };
  {
    await using fleet = await start('old');
    const { admin } = fleet.client;
    const producer = fleet.client.producer({ compression: 'none' });
    for (const [topic, config] of Object.entries(topics)) {
      await admin.createTopic(topic, { partitions: 1, config });
      for (const key of ['ann', 'bob']) await producer.send(topic, `secret of ${key}`, { key });
    }
    await admin.backup.sync();
    await admin.erase('messages', { key: 'ann' });
    await producer.send('todos', null, { key: 'ann' });
    for (const topic in topics) await waitFor('the removal', async () => (await valuesOf(fleet, topic)).length === 1);
  }
  {
    await using fleet = await start('new');
    const { admin } = fleet.client;
    await admin.backup.sync();
    for (const topic in topics) {
      await admin.deleteTopic(topic);
      await admin.backup.restore((await admin.backup.plan({ topic })).restoreId);
      await waitFor('the restore', async () => String(await valuesOf(fleet, topic)) === 'secret of bob', {
        retryErrors: true,
      });
    }
  }
  assert.deepEqual(['old', 'new'].map(hasSecret), [true, false]);
});
