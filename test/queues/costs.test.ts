/** What jobs write, and results that exceed `queues.memory-bytes` many times over. */
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { codec } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { restore, storeDirectory } from '../backup/cluster.ts';
import { numbered } from './testing/start-queue.ts';

const store = storeDirectory();
const broker = { 'queues.memory-bytes': '1MiB', 'backup.url': pathToFileURL(store.path).href, 'groups.partitions': 1 };
const fleet = await startFleet({ controllers: 1, brokers: 1, settings: { broker } });
after(() => fleet[Symbol.asyncDispose]().finally(() => store[Symbol.dispose]()));
const { queues, backup } = fleet.client.admin;
const idOf = (value) => `${value}`.padStart(36, '0');

async function createWithJobs(name, count, settings = {}) {
  await queues.create(name, settings);
  const queue = fleet.client.queue(name, { value: codec.json() });
  const receipts = await queue.addMany(numbered(count).map(({ value }) => ({ value, jobId: idOf(value) })));
  return { queue, receipts };
}

/** Restore points are left out, because their number depends on the time. */
async function backedUpBytes() {
  await backup.sync();
  const names = readdirSync(store.path, { recursive: true }).filter((name) => !name.includes('points'));
  const files = names.map((name) => statSync(join(store.path, name), { throwIfNoEntry: false }));
  return files.reduce((sum, file) => sum + (file?.isFile() ? file.size : 0), 0);
}

test('a job adds under 1 kB to the backup, and under 10 kB if it fails three times', async () => {
  const fail = ({ value, attempt }) => Promise.reject(new Error(`${value} ${attempt}`.padEnd(500, '.')));
  for (const [name, handler, bytesMax] of [
    ['completed', () => undefined, 1_000],
    ['dead', fail, 10_000],
  ]) {
    const before = await backedUpBytes();
    const { queue } = await createWithJobs(name, 128, { backoffMs: 1 });
    let count = 0;
    await using worker = queue.work(handler);
    worker.on(name, () => count++);
    await waitFor(`the jobs to be ${name}`, () => count === 128);
    const bytes = ((await backedUpBytes()) - before) / count;
    assert.ok(bytes > 100 && bytes < bytesMax, `${name}: ${bytes} bytes`);
  }
});

test('every result can be awaited, looked up and listed, also after a restart and a restore', async () => {
  const { queue, receipts } = await createWithJobs('results', 400, { keepResultsMs: 3_600_000 });
  const duplicate = await queue.add(-1, { jobId: idOf(0) });
  const resultOf = (value) => `${value}`.padEnd(value % 100 < 25 ? 60_000 : 10);
  {
    await using _worker = queue.work(({ value }) => resultOf(value), { concurrency: 4 });
    await fleet.waitForIdleQueue('results');
  }
  const assertKept = async (name) => {
    const reading = fleet.client.queue(name);
    const results = await Promise.all(
      [...receipts, duplicate].map(({ partition, offset }) => reading.result({ partition, offset })),
    );
    assert.ok(results.every((result, value) => result === resultOf(value % 400)));
    for (const value of [1, 150, 399]) assert.equal((await reading.job(idOf(value))).result, resultOf(value));
    const listed = await Array.fromAsync(queues.jobs(name, { state: 'completed' }));
    assert.deepEqual(
      listed.map(({ id }) => id).sort(),
      numbered(400).map(({ value }) => idOf(value)),
    );
    assert.ok(listed.every(({ finishedAtMs }, index) => index === 0 || finishedAtMs <= listed[index - 1].finishedAtMs));
  };
  await assertKept('results');
  await fleet.broker(1).kill();
  await fleet.broker(1).start();
  await assertKept('results');
  await backup.sync();
  await restore(fleet.client, { topic: 'results', as: 'copy' });
  await assertKept('copy');
});

test('a drain does not turn a delayed duplicate in the backlog into a job', async () => {
  const { queue } = await createWithJobs('drained', 1);
  for (const part of 'abc')
    await queue.addMany(numbered(3_333).map(({ value }) => ({ value, key: part + idOf(value) })));
  const options = { jobId: idOf(0), delayMs: 3_600_000, checkDuplicate: true };
  assert.equal((await queue.add(-1, options)).isDuplicate, true);
  assert.ok((await queues.describe('drained')).unread > 0);
  assert.equal((await queues.drain('drained')).count, 10_000);
  assert.equal((await queues.describe('drained')).delayed, 0);
  assert.equal((await queue.add(-1, options)).isDuplicate, false);
});
