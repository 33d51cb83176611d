/** Writes the fourth cluster of a release fixture, which `parked.test.ts` reads. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { storeDirectory } from '../../backup/cluster.ts';
import {
  dayMs,
  debounced,
  failureOf,
  parkedCounts,
  parkedQueueSettings,
  parkedSettings,
  parkedValues,
  storeSettings,
} from './contents.ts';
import { pack } from './release.ts';

/** `library` is the release's `@fleetmq/client/node`. */
export async function writeParked(startFleet, library) {
  using directory = storeDirectory();
  const fleet = await startFleet({
    controllers: 1,
    brokers: 1,
    storage: { folder: join(directory.path, 'data') },
    settings: storeSettings(directory.path, parkedSettings),
  });
  const { client } = fleet;
  const lastDueMs = await writeParkedJobs(client, library);
  await writeHeldJob(client, library);
  const firstAddedMs = await writeReplacements(client);
  await writeOverdueJobs(client);
  await client.admin.backup.sync();
  const { restoreId } = await client.admin.backup.plan({ topic: 'parked', as: 'copy' });
  await fleet[Symbol.asyncDispose]();

  const files = pack(directory.path);
  const plan = Object.keys(files).find((path) => path.endsWith('.plan'));
  assert.ok(files[plan].length < 10_000, "the plan only refers to the queue's state");
  return { files, writtenAtMs: Date.now(), lastDueMs, firstAddedMs, restoreId };
}

export function untilCount({ admin }, name, state, count) {
  return waitFor(
    `${count} ${state} jobs in ${name}`,
    async () => (await admin.queues.describe(name))[state] === count,
    { timeoutMs: 120_000 },
  );
}

/** Returns the due time of the first delayed job. Each further one is due a second earlier. */
async function writeParkedJobs(client, { codec, NonRetriableError }) {
  await client.admin.queues.create('parked', parkedQueueSettings);
  const queue = client.queue('parked', { value: codec.string });
  const add = (state, optionsOf = (_index) => ({})) =>
    queue.addMany(parkedValues(state).map((value, index) => ({ value, jobId: value, ...optionsOf(index) })));
  const handle = ({ value }) => {
    if (value.startsWith('dead')) throw Object.assign(new NonRetriableError(''), failureOf(value));
  };
  await add('dead');
  await add('completed');
  const worker = queue.work(handle, { concurrency: 500 });
  await untilCount(client, 'parked', 'waiting', 0);
  await worker.close();

  const lastDueMs = Date.now() + 30 * dayMs;
  await add('delayed', (index) => ({ at: new Date(lastDueMs - 1_000 * index) }));
  await add('waiting', () => ({ key: 'busy' }));
  await untilCount(client, 'parked', 'delayed', parkedCounts.delayed);
  await untilCount(client, 'parked', 'unread', 0);
  return lastDueMs;
}

async function writeHeldJob(client, { codec, PostponeError }) {
  await client.admin.queues.create('held');
  const queue = client.queue('held', { value: codec.string });
  await queue.addMany([{ value: 'original' }, { value: 'held up' }]);
  await using _worker = queue.work(async (job) => {
    await job.updateValue('saved');
    throw new PostponeError('rate limited', { delayMs: dayMs, holdQueue: true });
  });
  await untilCount(client, 'held', 'delayed', 1);
}

/** Returns when the first job with the ID `page` was added. The dead job at offset 0 has been replaced too. */
async function writeReplacements(client) {
  await client.admin.queues.create('debounced', { attempts: 1 });
  const queue = client.queue('debounced');
  await queue.add('dead', { jobId: 'page', ifPending: 'replace' });
  await using _worker = queue.work(() => Promise.reject(new Error('no')));
  await untilCount(client, 'debounced', 'dead', 1);
  const { addedAtMs } = await queue.job(await queue.add('first', debounced));
  await queue.add('second', debounced);
  await untilCount(client, 'debounced', 'unread', 0);
  return addedAtMs;
}

/** Their due times are before their appends. */
async function writeOverdueJobs(client) {
  await client.admin.queues.create('overdue');
  for (const year of [2022, 2020, 2021])
    await client.queue('overdue').add(String(year), { key: 'k', at: new Date(Date.UTC(year, 0)) });
  await untilCount(client, 'overdue', 'unread', 0);
}
