/** A broker that is stopped for longer than a lease, as a real process. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { codec, connect } from '@fleetmq/client/node';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';

test('a pause repeats neither a job that ends during it, nor one that runs for more than a lease after it', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-pause-'));
  await using fleet = await startFleetProcesses({
    controllers: 1,
    brokers: 1,
    dataFolder: join(directory.path, 'data'),
    entryPoint: (role) => join(import.meta.dirname, '../../services', role, 'src/main.ts'),
  });
  await using client = await connect({ url: fleet.url });
  // A running controller would fence the broker, and the failover would renew the leases.
  const signal = (name) => ['controller', 'broker'].map((role) => fleet.signal(role, 1, name));
  const leaseMs = 4_000;
  await waitFor('the queue', () => client.admin.queues.create('q', { leaseMs, ifNotExists: true }), {
    retryErrors: true,
  });
  const queue = client.queue('q', { value: codec.string });
  const ends = { short: Promise.withResolvers(), long: Promise.withResolvers(), timer: Promise.withResolvers() };
  const runs = [];
  let losses = 0;
  const handler = async ({ value, signal }) => {
    await sleep(1, undefined, { signal });
    runs.push(value);
    await ends[value].promise;
  };
  queue.work(handler, { concurrency: 8, onError: () => losses++ });
  await queue.addMany([{ value: 'short' }, { value: 'long' }]);
  await waitFor('both jobs', () => runs.length === 2);
  signal('SIGSTOP');
  await waitFor('the leases to run out', () => losses >= 2);
  ends.short.resolve();
  signal('SIGCONT');
  await queue.add('timer', { delayMs: 2 * leaseMs });
  await waitFor('two more leases to pass', () => runs.includes('timer'));
  ends.long.resolve();
  ends.timer.resolve();
  await waitFor('the jobs to complete', async () => (await client.admin.queues.describe('q')).running === 0);
  assert.deepEqual(runs, ['short', 'long', 'timer']);
});
