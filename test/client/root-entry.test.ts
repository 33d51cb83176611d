/** `connect` from `@fleetmq/client` works on every platform, and defaults to a local server. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import * as node from '@fleetmq/client';
import { startFleet } from '@fleetmq/testkit';
import { withLocalAddress } from '../../packages/client/src/root-options.ts';
import * as web from '../../packages/client/src/root-web.ts';

const settings = { broker: { 'groups.partitions': 1 } };
const fleet = await startFleet({ controllers: 1, brokers: 1, topics: { t: {} }, settings });
after(() => fleet[Symbol.asyncDispose]());
await fleet.client.producer().send('t', 'old');
const { url } = fleet;

test('both platforms export the same names', () => {
  assert.deepEqual(Object.keys(web), Object.keys(node));
});

for (const [platform, { connect }] of Object.entries({ node, web })) {
  test(`an argument that is not an object is refused, and never replaced by the local address (${platform})`, async () => {
    for (const address of [url, new URL(url)]) await assert.rejects(connect(address), /as connect\(\{ url \}\)/);
    await assert.rejects(connect([url]), /expected an object/);
  });
}

test('Node can connect to brokers, and a browser cannot', async () => {
  const { brokers } = fleet;
  assert.equal(brokers.length, 1);
  await using client = await node.connect({ brokers });
  assert.equal(client.connectionState, 'connected');
  await assert.rejects(web.connect({ brokers }), /does not accept "brokers"/);
});

test('without an address, the client calls the default port of this machine', async () => {
  assert.equal(withLocalAddress({}).url, '127.0.0.1:7600');
  const origins = new Set();
  function redirected(input, init) {
    const { origin, pathname } = new URL(input);
    origins.add(origin);
    return fetch(url + pathname, init);
  }
  await using _client = await web.connect({ fetch: redirected });
  assert.deepEqual([...origins], ['http://127.0.0.1:7600']);
});

test("the web client's run, which first loads its code, can be closed or aborted meanwhile", async () => {
  const values = [];
  const eachRecord = ({ value }) => values.push(value);
  const options = { topic: 't', group: 'loading', until: 'end', value: web.codec.string };
  await using closing = await web.connect({ url });
  const consumer = closing.consumer(options);
  await Promise.all([consumer.run({ eachRecord }), consumer.close()]);

  await using aborting = await web.connect({ url });
  const stop = new AbortController();
  const running = aborting.consumer({ ...options, signal: stop.signal }).run({ eachRecord });
  stop.abort();
  await assert.rejects(running, { code: 'CANCELLED' });
  assert.deepEqual(values, []);

  await using finishing = await web.connect({ url });
  await finishing.consumer(options).run({ eachRecord });
  assert.deepEqual(values, ['old']);
});
