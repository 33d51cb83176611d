/** What a prefix worker saves with PollQueues, counted in calls and appends, and what it does when that call fails. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { CoordinatorHost } from '../../services/broker/src/shell/coordinators/coordinator-host.ts';
import { QueueRunner } from '../../services/broker/src/shell/queues/queue-runner.ts';
import { connectObserved } from './testing/observed-client.ts';
import { numbered } from './testing/start-queue.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1, settings: { broker: { 'groups.partitions': 2 } } });
after(() => fleet[Symbol.asyncDispose]());
const { queues } = fleet.client.admin;
const value = codec.json();
/** This is how a proxy responds that allows only the older RPCs. */
const refuse = async () => new Response('forbidden', { status: 403 });

/** The leases are so long that a job which is leased and not delivered would never run. */
async function createQueues(prefix, length) {
  const names = Array.from({ length }, (_, index) => `${prefix}${index}`);
  await Promise.all(names.map((name) => queues.create(name, { partitions: 1, leaseMs: 3_600_000 })));
  return names;
}

async function addJobs(names, count) {
  await Promise.all(names.map((name) => fleet.client.queue(name, { value }).addMany(numbered(count))));
  return names.flatMap((name) => numbered(count).map((job) => `${name} ${job.value} 1`));
}

/** Runs a prefix worker until it has completed the jobs, each of which must run once, in its first attempt. */
async function runJobs(client, queuePrefix, jobs, concurrency) {
  const [runs, errors] = [[], []];
  const handler = (job) => void runs.push(`${job.queue} ${job.value} ${job.attempt}`);
  const worker = client.work({ queuePrefix, value }, handler, { concurrency, onError: (error) => errors.push(error) });
  let completed = 0;
  worker.on('completed', () => completed++);
  await waitFor(
    () => `${completed} of ${jobs.length} jobs are completed, with the errors [${errors}]`,
    () => completed >= jobs.length,
  );
  await worker.close();
  assert.deepEqual([runs.toSorted(), errors], [jobs.toSorted(), []]);
}

test('with 40 busy tenants, a job costs a fraction of the calls and appends that it does with PollJobs', async (t) => {
  const names = await createQueues('busy.', 40);
  let appends = 0;
  const { call } = CoordinatorHost.prototype;
  t.mock.method(CoordinatorHost.prototype, 'call', function (decide) {
    return call.call(this, (...args) => {
      const decision = decide(...args);
      if (decision.records.length > 0) appends++;
      return decision;
    });
  });
  async function costs(onPollQueues) {
    const jobs = await addJobs(names, 20);
    await using observed = await connectObserved(fleet.url, onPollQueues);
    appends = 0;
    await runJobs(observed.client, 'busy.', jobs, 26);
    return { calls: observed.count('PollJobs') + observed.count('PollQueues'), appends };
  }
  const [joint, separate] = [await costs(), await costs(refuse)];
  const text = JSON.stringify({ joint, separate });
  assert.ok(joint.calls * 3 < separate.calls, text);
  assert.ok(joint.appends * 3 < separate.appends, text);
});

test('a lost response leases no job twice, and strands none', async () => {
  const names = await createQueues('lost.', 5);
  const jobs = await addJobs(names, 20);
  let calls = 0;
  await using observed = await connectObserved(fleet.url, async (send) => {
    const response = await send();
    if (calls++ % 3 > 0) return response;
    await response.arrayBuffer();
    throw new TypeError('fetch failed');
  });
  await runJobs(observed.client, 'lost.', jobs, 8);
  assert.ok(calls > 3, `${calls} calls`);
  for (const name of names) assert.partialDeepStrictEqual(await queues.describe(name), { waiting: 0, running: 0 });
});

for (const status of [403, 404, 503]) {
  test(`a worker whose PollQueues calls get HTTP status ${status} soon uses only PollJobs`, async () => {
    const prefix = `refused-${status}.`;
    const jobs = await addJobs(await createQueues(prefix, 5), 20);
    await using observed = await connectObserved(fleet.url, async () => new Response('no', { status }));
    await runJobs(observed.client, prefix, jobs, 2);
    const calls = observed.count('PollQueues');
    assert.ok(calls > 0 && calls < 20, `${calls} calls`);
  });
}

test('a worker has one ID in all its queues', async () => {
  const names = await createQueues('named.', 3);
  await addJobs(names, 1);
  const finished = Promise.withResolvers();
  let runs = 0;
  const handler = () => ++runs && finished.promise;
  await using _worker = fleet.client.work({ queuePrefix: 'named.' }, handler, { concurrency: 3 });
  await waitFor('the jobs', () => runs === 3);
  const jobs = await Promise.all(names.map((name) => Array.fromAsync(queues.jobs(name))));
  finished.resolve();
  const ids = new Set(jobs.flat().map(({ workerId }) => workerId));
  assert.deepEqual([ids.size, ids.has(undefined)], [1, false]);
});

test('a worker without a free slot counts among the workers of a queue with ready jobs, until it has gone', async (t) => {
  const [busy, starved] = await createQueues('full.', 2);
  await addJobs([busy], 1);
  const [started, finished] = [Promise.withResolvers(), Promise.withResolvers()];
  t.after(() => finished.resolve());
  const worker = fleet.client.work({ queuePrefix: 'full.' }, () => started.resolve() ?? finished.promise);
  await started.promise;
  const polls = t.mock.method(QueueRunner.prototype, 'poll');
  const pollCount = () => polls.mock.calls.filter((call) => call.this.topic.name === starved).length;
  await addJobs([starved], 1);
  // Together, these rounds take longer than the coordinator remembers a poll.
  for (let round = 0; round < 3; round++) {
    await queues.describe(starved);
    const before = pollCount();
    await waitFor('the next poll', () => {
      if (pollCount() > before) return true;
      fleet.clock.advance(500);
    });
    assert.partialDeepStrictEqual(await queues.describe(starved), { waiting: 1, running: 0, workers: 1 });
  }
  const closed = worker.close();
  finished.resolve();
  await closed;
  fleet.clock.advance(10_001);
  assert.partialDeepStrictEqual(await queues.describe(starved), { waiting: 1, workers: 0 });
});
