/** A queue keeps more job IDs than its memory holds, and says when a limit makes it forget some. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { execute } from '../../apps/cli/src/testing/terminal.ts';
import { cleared, raised } from '../health/conditions.ts';

const start = () =>
  startFleet({
    controllers: 1,
    brokers: 1,
    settings: { broker: { 'queues.memory-bytes': '1MiB', 'groups.partitions': 1 } },
  });

async function restart(fleet) {
  await fleet.broker(1).kill();
  await fleet.broker(1).start();
}

/** Runs `count` jobs with the IDs `order-N`, and returns the worker and how often each ID has run. */
async function run(queue, count) {
  const runs = new Map();
  const worker = queue.work(({ id }) => void runs.set(id, (runs.get(id) ?? 0) + 1), {
    concurrency: 1_000,
    onError() {},
  });
  for (let first = 0; first < count; first += 2_000) {
    await queue.addMany(Array.from({ length: 2_000 }, (_, n) => ({ value: 'charge', jobId: `order-${first + n}` })));
    await waitFor(`job ${first}`, () => runs.size >= first);
  }
  await waitFor('the last job', () => runs.size === count);
  return { runs, [Symbol.asyncDispose]: () => worker.close() };
}

test('IDs that would fill the memory twice are all recognized, also after a restart, until a purge', async () => {
  await using fleet = await start();
  const { queues } = fleet.client.admin;
  await queues.create('payments');
  const queue = fleet.client.queue('payments');
  await using work = await run(queue, 100_000);
  const add = async (jobId, options) =>
    (await queue.add('again', { jobId, checkDuplicate: true, ...options })).isDuplicate;
  for (const restarts of [false, true]) {
    if (restarts) await restart(fleet);
    for (const n of [0, 1, 31_000, 64_000, 99_999]) assert.equal(await add(`order-${n}`), true, `order-${n}`);
    assert.equal((await queue.job('order-2')).state, 'completed');
    assert.equal((await queues.describe('payments')).keptIdsMs, undefined);
  }
  assert.equal(await add('order-3', { ifPending: 'keep' }), false);
  await waitFor('the job that takes over an ID', () => work.runs.get('order-3') === 2);
  await queues.purge('payments');
  assert.equal(await add('order-4'), false);
  await waitFor('the job with a purged ID', () => work.runs.get('order-4') === 2);
  assert.deepEqual(
    [...work.runs].filter(([, count]) => count > 1).map(([id]) => id),
    ['order-3', 'order-4'],
  );
});

test('results that are dropped early are reported, also after a restart, until the advice is followed', async () => {
  await using fleet = await start();
  const { client, url } = fleet;
  await client.admin.queues.create('reports', { keepResultsMs: 3_600_000 });
  await using _work = await run(client.queue('reports'), 30_000);
  await client.admin.queues.describe('reports');
  await restart(fleet);
  assert.ok((await client.admin.queues.describe('reports')).keptResultsMs < 3_600_000);
  const { subject, message, unhealthy } = await raised(client, 'QUEUE_FORGETS_EARLY');
  assert.deepEqual([subject, unhealthy], ['queue reports', true]);
  assert.match(message, /dropped results before queue\.results\.ms/);
  assert.match(
    (await execute(['queue', 'describe', 'reports'], { url })).out,
    /problem: .* results are kept for only \d/,
  );
  await client.admin.queues.configure('reports', { keepResultsMs: 1 });
  await cleared(client);
});
