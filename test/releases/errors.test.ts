/**
 * How today's clients handle what a release lacks. The client takes a response without FleetMQ's error detail for a proxy's, so every
 * release must send that detail for an RPC that it lacks.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { codec, connect as connectPage } from '@fleetmq/client/page';
import { connect as connectWeb } from '@fleetmq/client/web';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { mainOf } from '@fleetmq/testkit';
import { storeDirectory } from '../backup/cluster.ts';
import { checkOut, hasCommit } from './testing/checkout.ts';

const commits = {
  '0.1.0': 'f92ba57',
  '0.2.0': 'b8d4c467',
  '0.3.0': 'ec5c6f04',
  '0.4.0': 'f9332421',
  '0.5.0': 'c5763d55',
  '0.6.0': '571d92d8',
  '0.7.0': '51b52005',
  '0.8.0': 'bdd0ea92',
  '0.9.0': '6f9300a9',
};
const known = MetadataService.method.getClusterMetadata;
const unknownMethods = [
  { ...known, name: 'Later' },
  { ...known, parent: { ...MetadataService, typeName: 'fleetmq.v9.LaterService' } },
];
const transports = [connect, connectWeb, (options) => connectWeb({ ...options, protocol: 'grpc-web' })];

for (const [version, commit] of Object.entries(commits)) {
  const skip = !hasCommit(commit) && 'needs the git history';
  test(`an RPC that ${version} lacks is not taken for an outage`, { skip }, async () => {
    using directory = storeDirectory();
    checkOut(commit, directory.path);
    const { startFleet } = await import(join(directory.path, 'packages/testkit/src/index.ts'));
    await using fleet = await startFleet({ controllers: 1, brokers: 1 });
    for (const open of transports) {
      await using client = await open({ url: fleet.url });
      for (const method of unknownMethods) {
        await assert.rejects(client.admin.callIdempotent(method, {}, {}), { code: 'UNIMPLEMENTED' });
      }
    }
  });
}

const needsHistory = { skip: !hasCommit(commits['0.8.0']) && 'needs the git history' };

test("0.8.0 refuses compact chunks, which neither a page's stream nor its views notice", needsHistory, async () => {
  using directory = storeDirectory();
  checkOut(commits['0.8.0'], directory.path);
  const { startFleet } = await import(join(directory.path, 'packages/testkit/src/index.ts'));
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { chat: {}, output: {} } });
  await using backend = await connect({ url: fleet.url });
  await backend.admin.queues.create('answers', { streamTopic: 'output', keepResultsMs: 600_000 });
  await using _worker = backend.queue('answers').work((job) => void ['one', 'two'].map(job.write));
  const job = await backend.queue('answers').add('question');
  const chunksOf = async (client) =>
    (await Array.fromAsync(client.queue('answers').stream(job))).flatMap(({ chunk }) => chunk ?? []);
  assert.deepEqual(await chunksOf(backend), ['one', 'two']);

  let compactCount = 0;
  function counting(address, init) {
    if (Buffer.from(init.body).includes('"compact"')) compactCount++;
    return fetch(address, init);
  }
  await using page = await connectPage({ url: fleet.url, fetch: counting });
  await backend.producer().send('chat', 'before', { key: 'room' });
  const view = page.view({ topic: 'chat', onlyKeys: ['room'], value: codec.string });
  const states = new Set();
  view.subscribe(({ status }) => states.add(status));
  page.on('connection', (state) => states.add(state));
  await view.load();
  assert.deepEqual(await chunksOf(page), ['one', 'two']);
  const refusedCount = compactCount;
  assert.deepEqual(await chunksOf(page), ['one', 'two']);
  assert.ok(refusedCount > 0 && compactCount === refusedCount, 'only the first stream asks for compact chunks');
  await backend.producer().send('chat', 'after', { key: 'room' });
  await waitFor('both messages', () => view.snapshot().records.length === 2);
  assert.deepEqual([...states], ['loading', 'ready']);
});

test("a page's stream continues when a load balancer moves it to a gateway of 0.8.0", needsHistory, async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-mixed-'));
  checkOut(commits['0.8.0'], join(directory.path, 'release'));
  const released = (role) => join(directory.path, 'release/services', role, 'src/main.ts');
  let build = released;
  await using fleet = await startFleetProcesses({
    controllers: 1,
    brokers: 1,
    dataFolder: join(directory.path, 'data'),
    entryPoint: (role) => build(role),
  });
  await using backend = await connect({ url: fleet.url });
  await waitFor('the topic', () => backend.admin.createTopic('output', { ifNotExists: true }).then(() => true), {
    retryErrors: true,
  });
  await backend.admin.queues.create('answers', { streamTopic: 'output', keepResultsMs: 600_000, leaseMs: 600_000 });
  const isMoved = Promise.withResolvers();
  await using _worker = backend.queue('answers').work(async (job) => {
    await job.write('one');
    await isMoved.promise;
    await job.write('two');
  });
  async function useGateway(next) {
    build = next;
    await fleet.restart('gateway', 1);
  }

  await useGateway(mainOf);
  await using page = await connectPage({ url: fleet.url });
  const queue = page.queue('answers');
  const events = queue.stream(await queue.add('question'));
  assert.equal((await events.next()).value.chunk, 'one');
  await useGateway(released);
  isMoved.resolve();
  assert.deepEqual(await Array.fromAsync(events), [
    { type: 'chunk', chunk: 'two' },
    { type: 'result', result: undefined },
  ]);
});
