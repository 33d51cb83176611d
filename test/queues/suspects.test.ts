/** A process runs one suspect at a time, which is a job whose lease has expired twice, whichever queues and workers have them. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { createClient } from '@connectrpc/connect';
import { codec, connect } from '@fleetmq/client/node';
import { QueueService } from '@fleetmq/gen/client/queue';
import { createLaneTransport } from '@fleetmq/rpc';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 3 });
const transport = createLaneTransport({ baseUrl: fleet.url });
after(() => transport[Symbol.asyncDispose]().finally(() => fleet[Symbol.asyncDispose]()));
const rpc = createClient(QueueService, transport);
const { client } = fleet;
const { queues } = client.admin;
const value = codec.string;
const describeAll = (names) => Promise.all(names.map((name) => queues.describe(name)));

/** Creates at least four queues, on more than one broker. Each has one suspect, and leases that no longer expire. */
async function createSuspects(prefix, valueAt = () => 'suspect') {
  const names = [];
  const coordinators = new Set();
  while (names.length < 4 || coordinators.size < 2) {
    const { name } = await queues.create(`${prefix}${names.length}`, { leaseMs: 1_000 });
    await client.queue(name).add(valueAt(names.length));
    coordinators.add((await queues.describe(name)).coordinatorId);
    names.push(name);
  }
  for (const workerId of ['crashed', 'crashed again']) {
    const poll = { workerId, requestId: 1, maxJobs: 1, maxWait: { seconds: 30n } };
    for (const queue of names) assert.equal((await rpc.pollJobs({ queue, ...poll })).jobs.length, 1);
    await waitFor('the leases to expire', async () => (await describeAll(names)).every(({ running }) => running === 0));
  }
  for (const name of names) await queues.configure(name, { leaseMs: 600_000 });
  return names;
}

const workers = {
  'a prefix worker': ({ prefix, handler, options }) => client.work({ queuePrefix: prefix, value }, handler, options),
  'plain workers'({ names, handler, options }) {
    for (const name of names) client.queue(name, { value }).work(handler, options);
  },
  async 'plain workers of separate clients'({ names, handler, options, stack }) {
    const clients = await Promise.all(names.map(() => connect({ url: fleet.url })));
    for (const [index, name] of names.entries())
      stack.use(clients[index]).queue(name, { value }).work(handler, options);
  },
  async 'plain workers that start one after another'({ names, handler, options }) {
    for (const name of names) {
      client.queue(name, { value }).work(handler, options);
      await queues.describe(name);
    }
  },
};

for (const [index, [kind, start]] of Object.entries(workers).entries()) {
  test(`with ${kind}, suspects run one at a time, and other jobs run beside them`, async () => {
    const prefix = `kind-${index}.`;
    const names = await createSuspects(prefix);
    await using stack = new AsyncDisposableStack();
    const ending = new AbortController();
    using _ = { [Symbol.dispose]: () => ending.abort() };
    const finishers = [];
    let ordinaryRuns = 0;
    const handler = (job) => (job.value === 'suspect' ? new Promise((end) => finishers.push(end)) : ordinaryRuns++);
    await start({ prefix, names, handler, stack, options: { concurrency: 16, signal: ending.signal } });
    for (let round = 1; round <= names.length; round++) {
      await waitFor(`suspect ${round}`, () => finishers.length >= round);
      // A queue's suspect is older than this job, so it would be leased first.
      for (const name of names) await client.queue(name).add('ordinary');
      await waitFor('the ordinary jobs', () => ordinaryRuns === round * names.length);
      assert.equal(finishers.length, round);
      finishers.at(-1)();
    }
    for (const name of names) await fleet.waitForIdleQueue(name);
    for (const { dead } of await describeAll(names)) assert.equal(dead, 0);
  });
}

test('a request that has waited since its worker was the only one does not lease a second suspect', async () => {
  const [early, late] = await createSuspects('late.');
  await queues.pause(early);
  const runs = [];
  const finished = Promise.withResolvers();
  let [running, runningMax] = [0, 0];
  const handler = async (job) => {
    runs.push(job.value);
    if (job.value !== 'suspect') return;
    runningMax = Math.max(runningMax, ++running);
    await finished.promise;
    running--;
  };
  await using _first = client.queue(early, { value }).work(handler, { concurrency: 2 });
  await waitFor('the waiting request', async () => (await queues.describe(early)).workers === 1);
  await using _second = client.queue(late, { value }).work(handler, { concurrency: 2 });
  for (const [index, name] of [late, early].entries()) {
    await queues.resume(name);
    await client.queue(name).add('ordinary');
    await waitFor('the ordinary job', () => runs.filter((run) => run === 'ordinary').length > index);
  }
  finished.resolve();
  for (const name of [early, late]) await fleet.waitForIdleQueue(name);
  assert.deepEqual([runs.length, runningMax], [4, 1]);
});

test("a job that kills a prefix worker's process takes no other tenant's job with it", async (t) => {
  const names = await createSuspects('tenant.', (index) => (index === 1 ? 'poison' : 'slow'));
  function startWorker() {
    const file = fileURLToPath(new URL('./testing/prefix-worker.ts', import.meta.url));
    const child = spawn(process.execPath, [file, fleet.url, 'tenant.'], { stdio: 'inherit' });
    t.after(() => child.kill('SIGKILL'));
    return child;
  }
  assert.deepEqual(await once(startWorker(), 'exit'), [null, 'SIGKILL']);
  await waitFor('the lease to expire', async () => {
    fleet.clock.advance(60_000);
    return (await describeAll(names)).every(({ running }) => running === 0);
  });
  startWorker();
  for (const name of names) await fleet.waitForIdleQueue(name);
  assert.deepEqual(
    (await describeAll(names)).map(({ dead }) => dead),
    names.map((_, index) => (index === 1 ? 1 : 0)),
  );
});
