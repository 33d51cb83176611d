/** Workers and brokers that are killed, as real processes. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';

const fleet = await startTestFleet({ controllers: 1, brokers: 3, inMemory: true });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { queues } = client.admin;

function startWorker(t, name) {
  const file = fileURLToPath(new URL('./testing/worker.ts', import.meta.url));
  const child = spawn(process.execPath, [file, fleet.url, name], { stdio: 'inherit' });
  t.after(() => child.kill('SIGKILL'));
  return child;
}

const until = (name, isWanted) => waitFor(`the jobs of ${name}`, async () => isWanted(await queues.describe(name)));
const isDrained = ({ waiting, delayed, running }) => waiting + delayed + running === 0;

test('the jobs of a killed worker go to another, and the crash is not a failure', async (t) => {
  await queues.create('killed', { leaseMs: 2000, attempts: 1 });
  const queue = client.queue('killed', { value: codec.string });
  await queue.addMany(['a', 'b'].map((value) => ({ value })));
  const child = startWorker(t, 'killed');
  await until('killed', ({ running }) => running === 2);
  const jobs = [];
  await using _worker = queue.work((job) => jobs.push(job));
  child.kill('SIGKILL');
  await until('killed', isDrained);
  assert.deepEqual(jobs.map(({ value, attempt }) => `${value} ${attempt}`).sort(), ['a 2', 'b 2']);
  assert.match(jobs[0].lastError, /the lease expired/);
});

test('a job that kills its worker is dead after three runs, and takes no others with it', async (t) => {
  await queues.create('poisoned', { leaseMs: 1000 });
  await client.queue('poisoned').addMany(['a', 'poison', 'b'].map((value) => ({ value })));
  for (let run = 1; run <= 3; run++) {
    assert.deepEqual(await once(startWorker(t, 'poisoned'), 'exit'), [null, 'SIGKILL']);
    await until('poisoned', ({ running }) => running === 0);
  }
  startWorker(t, 'poisoned');
  await until('poisoned', isDrained);
  const left = await Array.fromAsync(queues.jobs('poisoned'));
  assert.deepEqual(
    left.map(({ value, state, attempt }) => [codec.string.decode(value), state, attempt]),
    [['poison', 'dead', 3]],
  );
});

test('workers for a prefix run each job once when a broker is killed, with and without a gateway', async () => {
  const names = Array.from({ length: 20 }, (_, index) => `tenant.${index}`);
  for (const name of names) await queues.create(name, { replicationFactor: 3, leaseMs: 60_000 });
  await using direct = await connect({ brokers: fleet.brokers });
  const jobs = Array.from({ length: 50 }, (_, value) => ({ value: String(value) }));
  const addTo = (some) => Promise.all(some.map((name) => client.queue(name).addMany(jobs)));
  await addTo(names.slice(0, 10));
  const { coordinatorId } = await queues.describe(names[0]);
  const done = [];
  let killed: Promise<unknown> | undefined;
  const handler = async ({ queue, value }) => {
    if (done.push(`${queue} ${value}`) === 100) killed = fleet.processes.kill('broker', coordinatorId);
    await killed;
  };
  const source = { queuePrefix: 'tenant.', value: codec.string };
  await using _first = client.work(source, handler, { concurrency: 8 });
  await using _second = direct.work(source, handler, { concurrency: 8 });
  await waitFor('the kill', () => killed !== undefined);
  await killed;
  await addTo(names.slice(10));
  for (const name of names) await until(name, isDrained);
  assert.deepEqual(done.sort(), names.flatMap((name) => jobs.map(({ value }) => `${name} ${value}`)).sort());
  await fleet.processes.restart('broker', coordinatorId);
});

test("each job runs once and in its key's order when the coordinator's broker is killed", async () => {
  await queues.create('failover', { partitions: 3, replicationFactor: 3, leaseMs: 60_000 });
  await using direct = await connect({ brokers: fleet.brokers });
  const options = { value: codec.json() };
  const jobs = Array.from({ length: 2000 }, (_, value) => ({ value, key: String(value % 40) }));
  await client.queue('failover', options).addMany(jobs);
  const { coordinatorId } = await queues.describe('failover');
  const done = [];
  let killed: Promise<unknown> | undefined;
  const handler = async ({ value }) => {
    if (done.push(value) !== 500) return;
    killed = fleet.processes.kill('broker', coordinatorId);
    await killed;
  };
  await using _first = client.queue('failover', options).work(handler, { concurrency: 16 });
  await using _second = direct.queue('failover', options).work(handler, { concurrency: 16 });
  await waitFor('the kill', () => killed !== undefined);
  await until('failover', isDrained);
  assert.notEqual((await queues.describe('failover')).coordinatorId, coordinatorId);
  const byKey = (values) => Object.groupBy(values, (value) => value % 40);
  assert.deepEqual(byKey(done), byKey(jobs.map(({ value }) => value)));
});

test('an idle worker closes while the cluster is unreachable', async () => {
  await queues.create('unreachable', { replicationFactor: 2 });
  const worker = client.queue('unreachable').work(assert.fail);
  const hurried = client.queue('unreachable').work(assert.fail);
  await until('unreachable', ({ workers }) => workers === 2);
  await fleet.processes.kill('gateway', 1);
  await Promise.all([worker.close(), hurried.close({ timeoutMs: 50 })]);
});
