/**
 * The Python and Go workers finish a backlog behind two gateways, through kills. FLEETMQ_TEST_JOBS sets its size. Every language's
 * worker also outlasts a proxy that has lost its route.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet, startTestFleet } from '@fleetmq/testkit';
import { startProxy } from '../client/testing/refusing-proxy.ts';
import { startBalancer } from '../conformance/balancer.ts';
import { languages, loginOf, longWait, startProgram } from './testing/programs.ts';
import { startSecondGateway } from './testing/second-gateway.ts';

const { Python, Go } = languages;
const size = { controllers: 1, brokers: 3 };
const jobCount = Number(process.env.FLEETMQ_TEST_JOBS ?? 1_000);
/** The backlog grows by one part before each event, so every event finds workers with jobs. */
const partCount = 4;

test('no job is lost when workers, a gateway and the coordinator die', { skip: Python.skip || Go.skip }, async (t) => {
  await using stack = new AsyncDisposableStack();
  const flags = { broker: ['--groups.partitions=1'] };
  const fleet = stack.use(await startTestFleet({ ...size, flags, secure: true, inMemory: true }));
  const secondGateway = await startSecondGateway(fleet.processes, size, stack);
  const ports = [secondGateway.listeners.client.port, fleet.processes.ports.gateway.client];
  const viaFirst = loginOf(fleet);
  const viaSecond = { ...viaFirst, FLEETMQ_URL: `https://127.0.0.1:${stack.use(await startBalancer(ports)).port}` };
  const { admin } = fleet.client;
  await admin.queues.create('emails', { partitions: 3, replicationFactor: 3, leaseMs: 5_000 });
  const emails = fleet.client.queue('emails', { value: codec.string });

  const workers = [];
  const startBoth = (login) => [Python, Go].map(({ worker }) => stack.use(startProgram(worker(), login)));
  const lines = () => workers.flatMap((worker) => worker.lines);
  const runCount = () => workers.reduce((sum, worker) => sum + worker.lines.length, 0);
  const logs = () => workers.map(({ log }) => log).join('\n');
  const until = (what, probe) => waitFor(() => `${what}:\n${logs()}`, probe, { ...longWait, intervalMs: 5 });
  let added = 0;
  /** Adds a part, and returns when the workers are in the middle of it. */
  const advance = async () => {
    const length = Math.ceil(jobCount / partCount);
    const from = added;
    added += length;
    const adding = Promise.all(Array.from({ length }, (_, n) => emails.add(String(from + n))));
    await until('the next part', () => runCount() >= from + length / 4);
    return { adding };
  };

  const victims = startBoth(viaFirst);
  workers.push(...victims, ...startBoth(viaSecond));
  const events = [
    () => until('every worker', () => workers.every((worker) => worker.lines.length > 0) || runCount() >= added),
    async () => {
      await Promise.all(victims.map((victim) => victim.stop('SIGKILL')));
      workers.push(...startBoth(viaFirst));
    },
    () => secondGateway.signal('SIGKILL'),
    () => fleet.processes.kill('broker', coordinatorId),
  ];
  const { coordinatorId } = await admin.queues.describe('emails');
  for (const event of events) {
    const { adding } = await advance();
    await Promise.all([event(), adding]);
  }
  await until('every job', () => runCount() >= added && new Set(lines()).size >= added);
  await waitFor('the last completions', async () => (await admin.queues.describe('emails')).running === 0);
  for (const worker of workers.filter((each) => !victims.includes(each)))
    assert.equal(await worker.stop(), 0, worker.log);

  const handled = new Set(lines());
  const missing = Array.from({ length: added }, (_, n) => n).filter((n) => !handled.has(`sent to ${n}`));
  assert.deepEqual(missing, []);
  assert.partialDeepStrictEqual(await admin.queues.describe('emails'), { waiting: 0, delayed: 0, running: 0, dead: 0 });
  // Only the last job of a killed worker, and those that a survivor was told it had lost, may run twice.
  const lossCount = logs().match(/no longer leased/g)?.length ?? 0;
  const repeats = runCount() - added;
  assert.ok(repeats <= victims.length + lossCount, `${repeats} jobs ran twice`);
  t.diagnostic(`${added} jobs, ${repeats} repeats, runs by worker: ${workers.map((each) => each.lines.length)}`);
});

const notFound = { status: 404, headers: { 'content-type': 'text/plain' }, body: '404 page not found\n' };
const maintenance = { status: 200, headers: { 'content-type': 'text/html' }, body: '<h1>Back soon</h1>' };
const forbidden = { status: 403, headers: { 'content-type': 'application/json' }, body: '{"message":"Forbidden"}' };

async function assertFails(program) {
  const describe = () => `the program's exit:\n${program.log}`;
  await waitFor(describe, () => program.child.exitCode !== null);
  assert.notEqual(program.child.exitCode, 0);
}

for (const [name, { skip, worker }] of Object.entries(languages)) {
  test(`${name}: only a wrong URL and the gateway's own errors end a worker`, { skip }, async () => {
    await using fleet = await startFleet({ secure: true, controllers: 1, brokers: 1 });
    const { queues } = fleet.client.admin;
    await queues.create('emails', { partitions: 1 });
    const emails = fleet.client.queue('emails', { value: codec.string });
    using proxy = await startProxy(fleet);
    const login = { ...loginOf(fleet), FLEETMQ_URL: proxy.url };
    proxy.respond = () => notFound;
    using misdirected = startProgram(worker(), login);
    await assertFails(misdirected);
    assert.deepEqual(proxy.refused, ['Work']);

    const pending = [undefined, notFound, maintenance, forbidden];
    proxy.respond = () => pending.shift();
    await emails.add('before');
    using program = startProgram(worker(), login);
    await program.until('the end of the outage', () => pending.length === 0);
    await emails.add('after');
    await program.until('the second job', () => program.lines.includes('sent to after'));

    await queues.delete('emails');
    await assertFails(program);
  });
}
