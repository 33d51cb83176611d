import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { numbered, startBackedUp, storeDirectory, valuesOf, write } from '../../backup/cluster.ts';
import { remoteObjects } from '../../tiering/cluster.ts';
import { Guide, needsBash } from '../testing/guide.ts';

const hourMs = 3_600_000;

test(
  "the tiered storage guide's topic moves records to the store after six hours, and still serves them",
  needsBash,
  async () => {
    using store = storeDirectory();
    await using fleet = await startBackedUp(store.path, { broker: { 'broker.retention-check-ms': '100ms' } });
    await using guide = new Guide('docs/operating/tiered-storage.md', { env: { FLEETMQ_URL: fleet.url } });
    await guide.sh('remote.storage.enable=true');
    guide.end();

    const values = numbered(0, 10, 800);
    await write(fleet.client, 'events', values);
    await fleet.client.admin.backup.sync();
    assert.deepEqual(remoteObjects(store.path), []);
    // This is also past the default retention of 7 days.
    await fleet.clock.advance(8 * 24 * hourMs);
    await waitFor('the records to leave the disk', async () => {
      const partitions = await fleet.client.admin.listOffsets('events', 'latest', { sizes: true });
      return partitions.every(({ sizeBytes }) => sizeBytes === 0);
    });
    assert.notDeepEqual(remoteObjects(store.path), []);
    assert.deepEqual(await valuesOf(fleet.client, 'events'), values);
  },
);
