/** Today's worker for a prefix, where coordinators of release 0.7.0 cannot be watched. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { checkOut, hasCommit } from './testing/checkout.ts';

const commit = '51b5200555a60f10aa1cf9fcda264b51108ae9b6';
const skip = !hasCommit(commit) && 'needs the git history';

test('a worker for a prefix polls the queues of release 0.7.0, also those that are created later', {
  skip,
}, async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-prefix-'));
  const release = join(directory.path, 'release');
  checkOut(commit, release);
  await using fleet = await startFleetProcesses({
    controllers: 1,
    brokers: 1,
    dataFolder: join(directory.path, 'data'),
    entryPoint: (role) => join(release, 'services', role, 'src/main.ts'),
  });
  await using client = await connect({ url: fleet.url });
  const runs = [];
  client.work({ queuePrefix: 'q.' }, (job) => void runs.push(job.queue), { concurrency: 4 });
  const names = Array.from({ length: 8 }, (_, index) => `q.${index}`);
  const create = (name) => client.admin.queues.create(name, { ifNotExists: true });
  for (const name of names) await waitFor('the queue', () => create(name), { retryErrors: true });
  const jobs = Array.from({ length: 50 }, () => ({ value: 'x' }));
  for (const round of [1, 2]) {
    for (const name of names) await client.queue(name).addMany(jobs);
    await waitFor('the jobs', () => runs.length >= round * jobs.length * names.length);
  }
  assert.deepEqual(
    runs.sort(),
    names.flatMap((name) => Array(2 * jobs.length).fill(name)),
  );
});
