/** How a client uses its connections: path prefixes, and long streams beside short calls. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connect } from '../node.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { connect as connectWeb } from '../web.ts';

test('the path of a URL is put before the path of each call', async (t) => {
  const paths = [];
  const proxy = createServer((request, response) => {
    paths.push(request.url);
    response.writeHead(404).end();
  }).listen(0, '127.0.0.1');
  t.after(() => proxy.close());
  await once(proxy, 'listening');
  const url = `127.0.0.1:${proxy.address().port}/eu/staging/`;
  const fetch = async (input) => {
    paths.push(new URL(input).pathname);
    return new Response(null, { status: 404 });
  };
  await assert.rejects(connect({ url }), { code: 'UNIMPLEMENTED' });
  await assert.rejects(connectWeb({ url, fetch }), { code: 'UNIMPLEMENTED' });
  assert.equal(paths.length, 2);
  for (const path of paths) assert.match(path, /^\/eu\/staging\/rustmq\.[\w.]+\/GetClusterMetadata$/);
});

/** Every consumer gets a record, while producers and admin calls keep working. */
async function assertNoneStarves(client) {
  const consumers = Array.from({ length: 12 }, () => client.consumer({ topic: 't' }));
  await Promise.all(consumers.map((consumer) => consumer.start()));
  const served = new Set();
  const loops = consumers.map(async (consumer) => {
    for await (const _ of consumer) served.add(consumer);
  });
  for (let n = 0; n < 12; n++) await client.producer({ lingerMs: 0 }).send('t', 'x');
  await waitFor('every consumer to get a record', () => served.size === consumers.length);
  assert.equal((await client.admin.topics.list()).length, 1);
  await client.close();
  await Promise.all(loops);
}

test("in Node, consumers and producers may outnumber a connection's streams", async (t) => {
  await using cluster = await FakeCluster.start();
  const gateway = await cluster.startGateway({ streamsPerConnectionMax: 4 });
  t.after(() => gateway.close({ drainMs: 0 }));
  await assertNoneStarves(await connect({ url: gateway.address.url }));
});

test('in a browser, subscriptions leave two of the six HTTP/1.1 connections free', async (t) => {
  await using cluster = await FakeCluster.start();
  globalThis.document = {};
  t.after(() => delete globalThis.document);
  const subscriptions = [];
  let mostOpen = 0;
  const counting = (input, init) => {
    if (String(input).endsWith('/Subscribe')) subscriptions.push(init.signal);
    mostOpen = Math.max(mostOpen, subscriptions.filter(({ aborted }) => !aborted).length);
    return fetch(input, init);
  };
  await assertNoneStarves(await connectWeb({ url: cluster.url, fetch: counting }));
  assert.equal(mostOpen, 4);
});
