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
