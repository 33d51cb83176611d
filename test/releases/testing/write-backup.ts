/** Freezes a small backup with every kind of object, as `backups/FORMAT.json.gz`. backups.test.ts restores it. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { numbered, objectsOf, startBackedUp, storeDirectory, write } from '../../backup/cluster.ts';

using store = storeDirectory();
const broker = { 'backup.chunk-bytes': '4 KiB', 'backup.interval-ms': '1h', 'broker.compaction-check-ms': '100ms' };
const prices = { config: { 'cleanup.policy': 'compact', 'segment.bytes': '4 KiB' } };
await using fleet = await startBackedUp(store.path, { broker, topics: { orders: {}, invoices: {}, gone: {}, prices } });
const { client } = fleet;
const { admin } = client;
await admin.users.set('billing', 'a long enough password');
await admin.acls.create({
  principal: 'User:billing',
  operation: 'READ',
  resourceType: 'topic',
  resourceName: 'orders',
});
await admin.quotas.set({ user: 'billing', consumeBytesPerSecond: 1_000_000 });
await write(client, 'orders', numbered(0, 12, 800));
await admin.deleteRecords([{ topic: 'orders', partition: 0, beforeOffset: 2 }]);
await write(client, 'gone', ['deleted']);
await using producer = client.producer();
for (const value of numbered(0, 60, 500)) await producer.send({ topic: 'prices', key: 'tea', value });
const { topicId } = (await admin.topics.describe('prices')).topic;
await waitFor('a base', async () => {
  await admin.backup.sync();
  const chunks = objectsOf(store.path, 'chunks').filter((path) => path.includes(topicId));
  return new Set(chunks.map((path) => path.split(topicId)[1]?.split('-')[2])).size > 1;
});
await admin.topics.delete('gone');
await using transactional = client.transactionalProducer({ transactionalId: 'billing' });
for (const offset of [3, 4]) {
  await transactional.transaction(async (transaction) => {
    await transaction.send('invoices', `invoice ${offset}`);
    await transaction.commitOffsets('billing', [{ topic: 'orders', partition: 0, offset }]);
    if (offset === 4) await admin.backup.sync();
  });
}
const paths = readdirSync(store.path, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
const files = paths
  .map(({ parentPath, name }) => join(parentPath, name))
  .map((path) => [relative(store.path, path), readFileSync(path, 'base64')]);
writeFileSync(
  new URL(`../backups/${process.argv[2]}.json.gz`, import.meta.url),
  gzipSync(JSON.stringify(Object.fromEntries(files))),
);
