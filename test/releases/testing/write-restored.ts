/** Writes the third cluster of a release fixture, which `restored.test.ts` reads. */
import { join } from 'node:path';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { readAll, restore, storeDirectory } from '../../backup/cluster.ts';
import { stubOf } from '../../messages/testing/calls.ts';
import {
  finishedJobs,
  published,
  pulling,
  storeSettings,
  subjectAcl,
  taskSettings,
  tasks,
  wholeSegments,
} from './contents.ts';
import { pack } from './release.ts';

export async function writeRestored(startFleet) {
  using directory = storeDirectory();
  const options = { controllers: 1, brokers: 1, settings: storeSettings(directory.path) };
  const source = await startFleet({ ...options, topics: { orders: { config: wholeSegments } } });
  await source.client.admin.backup.sync();
  await source[Symbol.asyncDispose]();

  const fleet = await startFleet({ ...options, storage: { folder: join(directory.path, 'data') } });
  const { client } = fleet;
  const { restoreId, clusterId, timeMs } = (await restore(client)).plan;
  await client.admin.acls.create(subjectAcl);
  await thinQueue(fleet);

  await client.admin.queues.create('tasks', taskSettings);
  for (const { value, ...jobOptions } of tasks) await client.queue('tasks').add(value, jobOptions);
  await waitFor('the jobs to be read', async () => (await client.admin.queues.describe('tasks')).unread === 0);

  await using stub = stubOf(fleet.url);
  await stub.publish(published);
  const { cursor } = await stub.pull(pulling);
  await fleet[Symbol.asyncDispose]();
  return { files: pack(directory.path), writtenAtMs: Date.now(), restoreId, origin: { clusterId, timeMs }, cursor };
}

async function thinQueue(fleet) {
  const { client } = fleet;
  const config = { 'segment.bytes': '64KiB', 'max.message.bytes': '64KiB' };
  await client.admin.queues.create('thinned', { attempts: 1, config });
  const queue = client.queue('thinned', { compression: 'none' });
  await using _worker = queue.work(({ offset }) => (offset === 0 ? Promise.reject(new Error('no')) : undefined));
  await queue.add('dead');
  for (let count = 0; count < finishedJobs; count++) await queue.add('x'.repeat(8_000));
  await fleet.waitForIdleQueue('thinned');
  const isThinned = async () => {
    fleet.clock.advance(2_000);
    await client.admin.backup.sync();
    return (await readAll(client, 'thinned')).length < finishedJobs / 2;
  };
  await waitFor('compaction', isThinned, { timeoutMs: 120_000 });
}
