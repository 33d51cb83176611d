/** A release's remote logs and time-dependent data open intact. The clock starts at the time when they were frozen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { readAll, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { age } from './testing/age.ts';
import { partitionAcl, rateLimit, tieredValues } from './testing/contents.ts';
import { releases } from './testing/release.ts';
import { startFrozen } from './testing/start-frozen.ts';

for (const { version, withStore } of releases().filter((release) => 'withStore' in release)) {
  test(`release ${version} with a store`, async (t) => {
    using directory = storeDirectory();
    await using fleet = await startFrozen(t, withStore, directory.path);
    const { client } = fleet;
    const { admin } = client;
    const queue = client.queue('reports', { value: codec.string });

    assert.deepEqual(await queue.result('finished'), { pages: 3 });
    assert.deepEqual((await admin.queues.describe('reports')).settings.rateLimit, rateLimit);
    assert.partialDeepStrictEqual(await admin.acls.list(), [partitionAcl]);
    assert.deepEqual(await valuesOf(client, 'tiered'), tieredValues);

    // A cluster that already expires single records continues to.
    await age(fleet, 6);
    await client.producer().send('sessions', 'new', { key: 'new' });
    assert.deepEqual(await valuesOf(client, 'sessions'), ['old', 'new']);
    await age(fleet, 2);
    assert.deepEqual(await valuesOf(client, 'sessions'), ['new']);

    await age(fleet, 360);
    const runs = new Set();
    await using _ = queue.work(({ value }) => void runs.add(value));
    await waitFor('the due jobs', () => runs.has('scheduled') && runs.has('delayed'));
    assert.equal(runs.size, 2);
    const records = await readAll(client, 'tiered');
    assert.deepEqual(
      records.map(({ value }) => value),
      tieredValues,
    );
    assert.ok(records.every(({ timestampMs }) => withStore.writtenAtMs - timestampMs < 3_600_000));
  });
}
