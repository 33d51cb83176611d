/** Today's worker for a prefix, where servers of release 0.8.0 lack PollQueues. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connectObserved } from '../queues/testing/observed-client.ts';
import { checkOut, hasCommit } from './testing/checkout.ts';

const commit = 'bdd0ea92dfa8bca55feaec70d6eb19bdbe5fe35f';
const skip = !hasCommit(commit) && 'needs the git history';

/** Runs jobs on a cluster in which only the `upgraded` roles have today's code, and returns the number of PollQueues calls. */
async function runJobs(upgraded) {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-prefix-'));
  const release = join(directory.path, 'release');
  checkOut(commit, release);
  const rootOf = (role) => (upgraded.includes(role) ? join(import.meta.dirname, '../..') : release);
  await using fleet = await startFleetProcesses({
    controllers: 1,
    brokers: 1,
    dataFolder: join(directory.path, 'data'),
    entryPoint: (role) => join(rootOf(role), 'services', role, 'src/main.ts'),
  });
  await using observed = await connectObserved(fleet.url);
  const { client } = observed;
  const names = Array.from({ length: 8 }, (_, index) => `q.${index}`);
  const jobs = Array.from({ length: 20 }, () => ({ value: 'x' }));
  for (const name of names) {
    await waitFor('the queue', () => client.admin.queues.create(name, { ifNotExists: true }), { retryErrors: true });
    await client.queue(name).addMany(jobs);
  }
  const [runs, errors] = [[], []];
  const options = { concurrency: 4, onError: (error) => errors.push(error) };
  const worker = client.work({ queuePrefix: 'q.' }, (job) => void runs.push(job.queue), options);
  await waitFor('the jobs', () => runs.length >= jobs.length * names.length);
  await worker.close();
  assert.deepEqual([runs.sort(), errors], [names.flatMap((name) => jobs.map(() => name)), []]);
  assert.ok(observed.count('PollJobs') > names.length);
  return observed.count('PollQueues');
}

test('a worker for a prefix never calls PollQueues on release 0.8.0', { skip }, async () => {
  assert.equal(await runJobs([]), 0);
});

test('it stops calling PollQueues if the broker is upgraded and the gateway is not', { skip }, async () => {
  const calls = await runJobs(['broker']);
  assert.ok(calls > 0 && calls <= 4, `${calls} calls`);
});
