/** Today's client with many idle workers, where a gateway or a broker of release 0.6.0 cannot share their waits. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { checkOut, hasCommit } from './testing/checkout.ts';

const commit = '571d92d855c6aa98b358255bd6919b7fbb873111';
const skip = !hasCommit(commit) && 'needs the git history';

test('every worker waits and gets its job on a cluster with one upgraded broker', { skip }, async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-idle-'));
  const release = join(directory.path, 'release');
  checkOut(commit, release);
  let brokers = 0;
  const rootOf = (role) => (role === 'broker' && ++brokers === 1 ? join(import.meta.dirname, '../..') : release);
  await using fleet = await startFleetProcesses({
    controllers: 1,
    brokers: 2,
    dataFolder: join(directory.path, 'data'),
    entryPoint: (role) => join(rootOf(role), 'services', role, 'src/main.ts'),
  });
  await using client = await connect({ url: fleet.url });
  const { queues } = client.admin;
  const names = Array.from({ length: 16 }, (_, index) => `q${index}`);
  // The upgraded broker then has more remote partitions than it reads in calls of their own.
  const options = { partitions: 8, ifNotExists: true };
  for (const name of names) await waitFor('the queue', () => queues.create(name, options), { retryErrors: true });
  const runs = [];
  for (const name of names) client.queue(name).work(() => void runs.push(name));
  await waitFor('the workers', async () => (await queues.list()).every(({ workers }) => workers === 1));
  const jobs = Array.from({ length: 20 }, (_, index) => ({ value: 'x', key: `k${index}` }));
  for (const name of names) await client.queue(name).addMany(jobs);
  await waitFor('the jobs', () => runs.length >= jobs.length * names.length);
  assert.deepEqual(runs.sort(), names.flatMap((name) => jobs.map(() => name)).sort());
});
