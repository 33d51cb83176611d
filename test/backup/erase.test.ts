/** Erasing waits for the backup, and a restore erases again whatever the backup still has. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { restore, startBackedUp, storeDirectory, valuesOf } from './cluster.ts';

test('an erased record leaves a cluster that is backed up, and the cluster that restores it', async () => {
  using store = storeDirectory();
  const options = { broker: { 'broker.compaction-check-ms': 100 } };
  const untilErased = ({ client }) =>
    waitFor('the erasure', async () => !(await valuesOf(client, 'chat')).includes('secret'));
  {
    await using old = await startBackedUp(store.path, options);
    const { admin } = old.client;
    await admin.topics.create('chat', { partitions: 1, config: { erasable: true, 'max.compaction.lag.ms': 200 } });
    const producer = old.client.producer();
    await producer.send(['first', 'secret'].map((value) => ({ topic: 'chat', key: 'room', value })));
    await admin.backup.sync();
    await admin.erase('chat', { key: 'room', offset: 1 });
    await untilErased(old);
    await producer.send('chat', 'last', { key: 'room' });
    await admin.backup.sync();
  }
  await using fresh = await startBackedUp(store.path, options);
  await restore(fresh.client);
  await untilErased(fresh);
  assert.deepEqual(await valuesOf(fresh.client, 'chat'), ['first', 'last']);
});
