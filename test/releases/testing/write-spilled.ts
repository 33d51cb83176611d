/** Writes the ninth cluster of a release fixture, which `spilled.test.ts` reads. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { chunksOf } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { storeDirectory } from '../../backup/cluster.ts';
import {
  byAnn,
  keptMs,
  paymentIds,
  reportCount,
  settings,
  spilledSettings,
  storeSettings,
  streamed,
} from './contents.ts';
import { pack } from './release.ts';
import { untilCount } from './write-parked.ts';

const stateTopic = '__queues~state';

export async function writeSpilled(startFleet) {
  using directory = storeDirectory();
  const storage = { folder: join(directory.path, 'data') };
  const start = (settings) => startFleet({ controllers: 1, brokers: 1, storage, settings });
  const broker = { ...settings.broker, ...spilledSettings, 'broker.compaction-check-ms': 100 };
  const fleet = await start({ broker });
  await writeSpilledIds(fleet.client);
  await writeLostResults(fleet.client);
  await writeStream(fleet.client);
  await compactState(fleet.client);
  await fleet[Symbol.asyncDispose]();

  // The backup begins only now, because it would keep every earlier state too.
  const backedUp = await start(storeSettings(directory.path, spilledSettings));
  const { admin } = backedUp.client;
  for (const name of ['payments', 'reports'])
    assert.partialDeepStrictEqual(await admin.queues.describe(name), { waiting: 0, running: 0 });
  await admin.backup.sync();
  await backedUp[Symbol.asyncDispose]();
  return { files: pack(directory.path), writtenAtMs: Date.now() };
}

/** Keeps the fixture small. */
async function compactState({ admin }) {
  await admin.topics.configure(stateTopic, { config: { 'max.compaction.lag.ms': 1 } });
  await waitFor('the compaction of the state', async () => {
    const partitions = await admin.listOffsets(stateTopic, 'latest', { sizes: true });
    return partitions.every(({ sizeBytes }) => sizeBytes < 200_000);
  });
  await admin.topics.configure(stateTopic, { remove: ['max.compaction.lag.ms'] });
}

async function complete(client, name, jobs) {
  const queue = client.queue(name);
  for (const chunk of chunksOf(jobs, 2_000)) await queue.addMany(chunk);
  let runCount = 0;
  await using _worker = queue.work(() => void runCount++, { concurrency: 1_000 });
  await waitFor(`the jobs of ${name}`, () => runCount >= jobs.length);
  await untilCount(client, name, 'running', 0);
}

async function writeSpilledIds(client) {
  await client.admin.queues.create('payments', { deduplicationMs: keptMs });
  const jobs = paymentIds.map((jobId) => ({ value: '', jobId }));
  await complete(client, 'payments', jobs);
}

async function writeLostResults(client) {
  await client.admin.queues.create('reports', { keepResultsMs: keptMs });
  await complete(client, 'reports', Array(reportCount).fill({ value: '', ...byAnn }));
  await complete(client, 'reports', [{ value: '', jobId: 'last' }]);
  // The loss outlasts the other results, which would make the fixture large.
  await client.admin.erase('reports', { subject: 'ann' });
  const { keptResultsMs } = await client.admin.queues.describe('reports');
  assert.ok(keptResultsMs < keptMs, 'results have been dropped early');
}

async function writeStream(client) {
  await client.admin.topics.create('answers-output', { config: { 'retention.ms': '-1' } });
  await client.admin.queues.create('answers', { streamTopic: 'answers-output', keepResultsMs: keptMs });
  const queue = client.queue('answers');
  await using _worker = queue.work(async (job) => {
    for (const chunk of streamed.chunks) await job.write(chunk);
    return streamed.result;
  });
  await queue.result(await queue.add('why?', { jobId: 'question' }));
}
