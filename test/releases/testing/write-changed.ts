/** Writes the sixth cluster of a release fixture, which `changed.test.ts` reads. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { durationFromMs, timestampFromMs } from '@bufbuild/protobuf/wkt';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { storeDirectory } from '../../backup/cluster.ts';
import { stubOf } from '../../messages/testing/calls.ts';
import {
  backlogValues,
  byAnn,
  changedIds,
  dayMs,
  parkedSettings,
  resultIds,
  resultOf,
  storeSettings,
} from './contents.ts';
import { pack } from './release.ts';
import { untilCount } from './write-parked.ts';

/** `library` is the release's `@fleetmq/client/node`. */
export async function writeChanged(startFleet, library) {
  using directory = storeDirectory();
  const fleet = await startFleet({
    controllers: 1,
    brokers: 1,
    storage: { folder: join(directory.path, 'data') },
    settings: storeSettings(directory.path, parkedSettings),
  });
  const { client } = fleet;
  await writeResults(client, library);
  await writeBacklog(client);
  await writeAddedOrder(client);
  const intendedMs = await writeIntendedTime(fleet);
  await writeChanges(client, library);
  await client.admin.backup.sync();
  await fleet[Symbol.asyncDispose]();
  return { files: pack(directory.path), writtenAtMs: Date.now(), intendedMs };
}

async function writeResults(client, { codec }) {
  await client.admin.queues.create('results', { keepResultsMs: 30 * dayMs });
  const queue = client.queue('results', { value: codec.string });
  await queue.addMany(resultIds.map((jobId, index) => ({ value: jobId, jobId, ...(index === 0 && byAnn) })));
  await using _worker = queue.work(({ value }) => resultOf(value), { concurrency: 50 });
  await queue.result(resultIds.at(-1));
  await untilCount(client, 'results', 'waiting', 0);
}

/** Its unread jobs include the duplicate of a discarded job, and an erased one. */
async function writeBacklog(client) {
  const { queues } = client.admin;
  await queues.create('backlog', { attempts: 1 });
  const queue = client.queue('backlog');
  await queue.add('original', { jobId: 'once' });
  const worker = queue.work(() => Promise.reject(new Error('no')));
  await untilCount(client, 'backlog', 'dead', 1);
  await worker.close();

  await queue.addMany(backlogValues.map((value) => ({ value })));
  await waitFor('a full look-ahead', async () => {
    const { waiting, unread } = await queues.describe('backlog');
    return waiting - unread >= 2_000;
  });
  await queue.add('duplicate', { jobId: 'once' });
  await queue.add('erased', byAnn);
  // A discard by position would store a cancelled ID, which is an older kind of data.
  await queues.discard('backlog', 'dead');
  await client.admin.erase('backlog', { subject: 'ann' });
  assert.equal(
    (await queues.describe('backlog')).unread,
    1,
    'the duplicate is unread, and the erased job does not count',
  );
}

async function writeAddedOrder(client) {
  await client.admin.queues.create('added', { order: 'added' });
  await client.queue('added').add('first', { delayMs: 2 * dayMs });
  await client.queue('added').add('second', { delayMs: dayMs });
  await untilCount(client, 'added', 'delayed', 2);
}

/** Returns the time that the job was meant for. It is due a few seconds later, as if its request had been slow. */
async function writeIntendedTime({ client, url }) {
  await client.admin.queues.create('timed');
  await using stub = stubOf(url);
  const intendedMs = Date.now() + dayMs;
  const timing = { delay: durationFromMs(dayMs + 3_000), intendedTime: timestampFromMs(intendedMs) };
  await stub.publish({ topic: 'timed', messages: [{ key: 'k', text: 'first', ...timing }] });
  await untilCount(client, 'timed', 'delayed', 1);
  return intendedMs;
}

async function writeChanges(client, { NonRetriableError }) {
  const { queues } = client.admin;
  await queues.create('changes');
  const queue = client.queue('changes');
  const [dead, cancelled, promoted] = await queue.addMany(
    changedIds.map((jobId) => ({ value: jobId, jobId, delayMs: dayMs })),
  );
  await untilCount(client, 'changes', 'delayed', changedIds.length);
  await queues.retry('changes', [dead]);
  const worker = queue.work(() => Promise.reject(new NonRetriableError('no such address')));
  await untilCount(client, 'changes', 'dead', 1);
  await worker.close();
  await queue.cancel(cancelled);
  await queues.retry('changes', [promoted]);
}
