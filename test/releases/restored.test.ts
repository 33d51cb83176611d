/** A release's restored cluster opens intact, with the other data of `metadata.version` 20. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { readAll, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { stubOf, textsOf } from '../messages/testing/calls.ts';
import { age } from './testing/age.ts';
import { finishedJobs, published, pulling, subjectAcl, taskSettings, wholeSegments } from './testing/contents.ts';
import { releases } from './testing/release.ts';
import { startFrozen } from './testing/start-frozen.ts';

for (const { version, restored } of releases().filter((release) => 'restored' in release)) {
  test(`release ${version} after a restore`, async (t) => {
    using directory = storeDirectory();
    await using fleet = await startFrozen(t, restored, directory.path);
    const { client } = fleet;
    const { admin } = client;

    const [{ clientHost }] = (await admin.groups.describe(pulling.group)).members;
    assert.equal(clientHost, version === '0.5.0' ? '' : '127.0.0.1');

    await waitFor('a restore point', () => admin.backup.sync(), { retryErrors: true });
    assert.equal((await admin.backup.progress(restored.restoreId)).state, 'done');
    assert.deepEqual((await admin.backup.list()).find(({ isOwn }) => isOwn).origin, restored.origin);
    assert.partialDeepStrictEqual(await admin.acls.list(), [subjectAcl]);
    assert.partialDeepStrictEqual((await admin.topics.describe('orders')).topic.config, wholeSegments);

    await using stub = stubOf(fleet.url);
    await stub.publish(published);
    await client.producer().send('orders', 'two teas', { key: 'b' });
    assert.deepEqual(await valuesOf(client, 'orders'), ['one tea', 'two teas']);
    assert.deepEqual(textsOf(await stub.pull({ ...pulling, cursor: restored.cursor })), ['two teas']);

    assert.partialDeepStrictEqual((await admin.queues.describe('tasks')).settings, taskSettings);
    const queue = client.queue('tasks', { value: codec.string });
    await queue.add('duplicate', { jobId: 'sync', ifPending: 'keep' });
    const runs = [];
    const worker = queue.work(({ value }) => {
      runs.push(value);
      if (value === 'last') throw new Error('no');
    });
    await waitFor('a dead job', async () => (await admin.queues.describe('tasks')).dead === 1);
    await worker.close();
    assert.deepEqual(runs, ['first', 'second', 'last', 'last']);

    assert.ok((await readAll(client, 'thinned')).length < finishedJobs / 2);
    await age(fleet, 365);
    const parked = await Array.fromAsync(admin.queues.jobs('thinned'));
    assert.deepEqual(
      parked.map(({ value, state }) => `${Buffer.from(value)} ${state}`),
      ['dead dead'],
    );
  });
}
