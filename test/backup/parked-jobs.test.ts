/** A parked job keeps only its own record, on every replica and in the backup. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { NonRetriableError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { restore, startBackedUp, storeDirectory } from './cluster.ts';

const dayMs = 86_400_000;
const mebibyte = 1_048_576;

function logBytes(folder: string, topicId: string): number {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) => path.includes(topicId));
  return paths.reduce((sum, path) => sum + (statSync(join(folder, path), { throwIfNoEntry: false })?.size ?? 0), 0);
}

test('the jobs that finish after a dead and a delayed one leave the disks, and those two survive a failover and a restore', async () => {
  using store = storeDirectory();
  using disks = storeDirectory();
  await using fleet = await startBackedUp(store.path, { brokers: 2, storage: { folder: disks.path } });
  const { client } = fleet;
  const config = { 'segment.bytes': '256KiB', 'max.message.bytes': '256KiB', 'min.insync.replicas': '1' };
  const { topicId } = await client.admin.queues.create('q', { replicationFactor: 2, config });
  const queue = client.queue('q');
  const fill = async () => {
    for (let batch = 0; batch < 24; batch++)
      await queue.addMany(Array.from({ length: 16 }, () => ({ value: randomBytes(8_192) })));
    await fleet.waitForIdleQueue('q');
  };
  const isSmall = (id) => async () => {
    fleet.clock.advance(2_000);
    await client.admin.backup.sync();
    return logBytes(disks.path, id) < 2 * mebibyte;
  };
  const worker = queue.work(({ value }) => (value.length < 9 ? Promise.reject(new NonRetriableError('no')) : 0), {
    concurrency: 64,
  });
  await queue.addMany([{ value: 'dead' }, { value: randomBytes(8_192) }]);
  await fill();
  await queue.add('reminder', { delayMs: 300 * dayMs });
  await fill();
  await worker.close();
  assert.ok(logBytes(disks.path, topicId) > 0);
  await waitFor('small logs', isSmall(topicId));

  const leader = fleet.broker(await fleet.waitForLeader('q', 0));
  await leader.kill();
  await leader.start();
  await fleet.waitForActiveBrokers(2);
  // The backup takes a few rounds to replace its chunks. A copy is measured long before it could compact itself.
  let copies = 0;
  const restoresLittle = async () => {
    await client.admin.backup.sync();
    await restore(client, { topic: 'q', as: `copy${++copies}` });
    return logBytes(disks.path, (await client.admin.topics.describe(`copy${copies}`)).topic.topicId) < 2 * mebibyte;
  };
  while (!(await restoresLittle())) assert.ok(copies < 5, 'the backup still has the finished jobs');
  for (const name of ['q', `copy${copies}`]) {
    const jobs = await Array.fromAsync(client.admin.queues.jobs(name));
    assert.deepEqual(
      jobs.map(({ value, state }) => `${Buffer.from(value)} ${state}`),
      ['dead dead', 'reminder delayed'],
    );
  }
});
