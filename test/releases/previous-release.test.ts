/** Today's client against the real code of the last release, and that release's clients against today's gateway. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { connect as connectPage } from '@fleetmq/client/page';
import { connect as connectWeb } from '@fleetmq/client/web';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { previousRelease } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { storeDirectory } from '../backup/cluster.ts';
import { checkOut, hasCommit, lastRelease } from './testing/checkout.ts';

const known = MetadataService.method.getClusterMetadata;
const unknownMethods = [
  { ...known, name: 'Later' },
  { ...known, parent: { ...MetadataService, typeName: 'fleetmq.v9.LaterService' } },
];
const transports = [connect, connectWeb, (options) => connectWeb({ ...options, protocol: 'grpc-web' })];

describe('the last release', { skip: !hasCommit(lastRelease) && 'needs the git history' }, () => {
  const opened = new AsyncDisposableStack();
  let url = '';
  let importOld: (path: string) => Promise<object>;

  before(async () => {
    const directory = opened.use(storeDirectory());
    checkOut(lastRelease, directory.path);
    importOld = (path) => import(join(directory.path, 'packages', path));
    const testkit = await importOld('testkit/src/index.ts');
    url = opened.use(await testkit.startFleet({ controllers: 1, brokers: 1 })).url;
  });
  after(() => opened.disposeAsync());

  test('is the oldest that clients and nodes accept', async () => {
    await using client = await connect({ url });
    const { serverVersion } = await client.ping();
    const [major, minor] = serverVersion.split('.').map(Number);
    const [{ level }] = await client.admin.features.list();
    assert.deepEqual({ major, minor, level }, previousRelease);
  });

  // The client takes a response without FleetMQ's error detail for a proxy's, and retries.
  test('refuses an RPC that it lacks in a way that is not taken for an outage', async () => {
    for (const open of transports) {
      await using client = await open({ url });
      for (const method of unknownMethods)
        await assert.rejects(client.admin.callIdempotent(method, {}, {}), { code: 'UNIMPLEMENTED' });
    }
  });

  test("streams a job's output to the full client and to a page", async () => {
    await using client = await connect({ url });
    await using page = await connectPage({ url });
    await client.admin.topics.create('output');
    await client.admin.queues.create('answers', { streamTopic: 'output', keepResultsMs: 600_000 });
    await using _worker = client.queue('answers').work((job) => void ['one', 'two'].map(job.write));
    const job = await client.queue('answers').add('question');
    for (const reader of [client, page]) {
      const events = await Array.fromAsync(reader.queue('answers').stream(job));
      assert.deepEqual(
        events.flatMap(({ chunk }) => chunk ?? []),
        ['one', 'two'],
      );
    }
  });

  for (const gateway of ['its own', "today's"])
    test(`has clients that share views and rooms with today's, at ${gateway} gateway`, async () => {
      await using stack = new AsyncDisposableStack();
      const address = gateway === 'its own' ? url : stack.use(await startFleet({ controllers: 1, brokers: 1 })).url;
      const old = await Promise.all(['node', 'web', 'page'].map((name) => importOld(`client/src/${name}.ts`)));
      const clients = [];
      for (const open of [connect, connectWeb, connectPage, ...old.map((entry) => entry.connect)])
        clients.push(stack.use(await open({ url: address })));
      for (const name of ['chat', 'presence']) await clients[0].admin.topics.create(name);
      const views = clients.map((client) => client.view({ topic: 'chat', onlyKeys: ['room'] }));
      for (const view of views) view.subscribe(() => undefined);
      const post = async (count) => {
        await clients[0].producer().send('chat', 'hello', { key: 'room' });
        await waitFor('the views', () => views.every((view) => view.snapshot().records.length === count));
      };
      await post(1);
      const rooms = clients.map((client, index) => client.presence('presence', 'room', { subject: `user ${index}` }));
      for (const room of rooms) room.set('here');
      await waitFor('the members', () => rooms.every((room) => room.snapshot().members.length === clients.length));
      await post(2);
    });

  test('announces the jobs of new queues to a worker for a prefix', async () => {
    await using client = await connect({ url });
    const runs = [];
    await using _worker = client.work({ queuePrefix: 'q.' }, (job) => void runs.push(job.queue));
    const names = ['q.1', 'q.2', 'q.3'];
    for (const name of names) await client.admin.queues.create(name);
    for (const round of [1, 2]) {
      for (const name of names) await client.queue(name).add('x');
      await waitFor('the jobs', () => runs.length === round * names.length);
    }
    assert.deepEqual(runs.sort(), [...names, ...names].sort());
  });
});
