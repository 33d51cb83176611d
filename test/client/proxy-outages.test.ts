/** Whatever a proxy returns in place of its gateway is an outage, for every transport and feature. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { codec, connect } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { startProxy } from './testing/refusing-proxy.ts';

const fleet = await startFleet({ secure: true, controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
setDefaultCACertificates([fleet.security.ca]);
const { admin } = fleet.client;
const login = { username: fleet.security.user, password: fleet.security.password };
/** Most tests share a token, because each login with a password takes much CPU time. */
const issuer = await connect({ url: fleet.url, ping: false });
const auth = { token: (await issuer.login(login)).token };
await issuer.close();
const value = codec.string;

const page = (status, type, body) => ({ status, headers: { 'content-type': type }, body });
const grpc = (status) => ({ status: 200, headers: { 'content-type': 'application/grpc', 'grpc-status': status } });
const notFound = { status: 404 };
const responses = [
  ...[204, 400, 401, 403, 404, 405, 421, 429, 500, 501].map((status) => ({ status })),
  { status: 302, headers: { location: '/login' } },
  page(404, 'text/plain', '404 page not found\n'),
  page(200, 'text/html', '<h1>Back soon</h1>'),
  page(404, 'application/json', '{"code":"unimplemented","message":"no route"}'),
  page(403, 'application/json', 'not JSON'),
  ...['0', '1', '7', '12', '13', '16'].map(grpc),
];
const transports = {
  node: connect,
  connect: connectWeb,
  'grpc-web': (options) => connectWeb({ ...options, protocol: 'grpc-web' }),
};

/** Returns a function that waits until the feed has yielded exactly the given values. */
function follow(records) {
  const values = [];
  let failure: unknown;
  Array.fromAsync(records, (record) => values.push(record.value)).catch((error) => {
    failure = error;
  });
  return async (expected) => {
    await waitFor('the records', () => failure !== undefined || values.length >= expected.length);
    assert.ifError(failure);
    assert.deepEqual(values, expected);
  };
}

function describeTransport(name, open) {
  describe(name, { concurrency: true }, () => {
    test('every foreign response is retried, and shows in the connection state', async () => {
      using proxy = await startProxy(fleet);
      await using client = await open({ url: proxy.url, auth });
      for (const response of responses) {
        const states = [];
        const stopListening = client.on('connection', (state) => states.push(state));
        proxy.respond = () => (states.length === 0 ? response : undefined);
        await client.ping();
        assert.deepEqual(states, ['reconnecting', 'connected'], JSON.stringify(response));
        stopListening();
      }
    });

    test('every feature outlasts an outage, and the feeds share a stream afterwards', async () => {
      const [topic, ledger, rows, jobs] = ['events', 'ledger', 'rows', 'jobs'].map((kind) => `${name}-${kind}`);
      for (const each of [topic, ledger]) await admin.topics.create(each, { partitions: 1 });
      await admin.topics.create(rows, { partitions: 1, config: { 'cleanup.policy': 'compact' } });
      await admin.queues.create(jobs, { partitions: 1, keepResultsMs: 600_000 });
      using proxy = await startProxy(fleet);
      await using client = await open({ url: proxy.url, auth: login, timeoutMs: 120_000 });
      const feeds = [{}, { onlyKeys: ['k'] }, { group: name }].map((options) =>
        follow(client.consumer({ topic, from: 'earliest', value, ...options })),
      );
      const producer = client.producer();
      const transactional = client.transactionalProducer({ transactionalId: name });
      const table = await client.table(rows, { value: codec.json() });
      const queue = client.queue(jobs, { value });
      queue.work((job) => job.value);
      const sent = [];
      for (const response of [undefined, notFound, { status: 401 }, page(200, 'text/html', '<p>'), grpc('12')]) {
        // Each method is refused once, so the later steps of an operation meet the outage too.
        proxy.refused = [];
        proxy.respond = (method) => (proxy.refused.includes(method) ? undefined : response);
        proxy.cut();
        const text = `round ${sent.length}`;
        sent.push(text);
        const [result] = await Promise.all([
          queue.add(text).then((job) => queue.result(job)),
          producer.send(topic, text, { key: 'k' }),
          transactional.transaction((transaction) => transaction.send(ledger, text)),
          table.update('rounds', (count = 0) => count + 1),
          client.history({ topic, onlyKeys: ['k'] }),
          client.renewToken(),
        ]);
        assert.equal(result, text);
        assert.equal(table.get('rounds'), sent.length);
        for (const assertGets of feeds) await assertGets(sent);
      }
      if (name !== 'node') await waitFor('one stream', () => proxy.streams() === 'OpenFeeds');
    });

    test('a wrong URL fails with the first response, also on a later call', async () => {
      using proxy = await startProxy(fleet);
      proxy.respond = () => notFound;
      await using client = await open({ url: proxy.url, ping: false });
      for (const _ of [1, 2]) await assert.rejects(client.ping(), { code: 'UNIMPLEMENTED', retriable: false });
      assert.deepEqual([proxy.refused.length, client.connectionState], [2, 'connecting']);
    });

    test('a wrong path at the gateway itself is not retried', async () => {
      await assert.rejects(open({ url: `${fleet.url}/wrong`, auth }), { code: 'UNIMPLEMENTED', retriable: false });
    });

    test('a new client fails over from an address without a route', async () => {
      using proxy = await startProxy(fleet);
      proxy.respond = () => notFound;
      await using client = await open({ url: [proxy.url, fleet.url], auth });
      assert.notDeepEqual(proxy.refused, []);
      assert.equal(client.connectionState, 'connected');
    });

    test('a call that keeps being refused has an unknown outcome', async () => {
      using proxy = await startProxy(fleet);
      await using client = await open({ url: proxy.url, auth });
      proxy.respond = () => notFound;
      await assert.rejects(client.admin.topics.create('refused', { timeoutMs: 1000 }), {
        retriable: true,
        outcomeUnknown: true,
      });
    });

    test('413 is not an outage', async () => {
      using proxy = await startProxy(fleet);
      await using client = await open({ url: proxy.url, auth });
      for (const response of [{ status: 413 }, page(413, 'text/html', '<p>'), page(413, 'application/json', '{}')]) {
        proxy.respond = () => response;
        await assert.rejects(client.ping(), { code: 'REQUEST_TOO_LARGE' });
      }
    });

    for (const status of name === 'node' ? [] : [403, 404]) {
      test(`feeds have streams of their own if the proxy blocks only OpenFeeds, with ${status}`, async () => {
        const topic = `${name}-${status}`;
        await admin.topics.create(topic, { partitions: 1 });
        using proxy = await startProxy(fleet);
        proxy.respond = (method) => (method === 'OpenFeeds' ? { status } : undefined);
        await using client = await open({ url: proxy.url, auth });
        const states = [];
        client.on('connection', (state) => states.push(state));
        const feeds = [1, 2].map(() => follow(client.consumer({ topic, from: 'earliest', value })));
        await client.producer().send(topic, 'hello');
        for (const assertGets of feeds) await assertGets(['hello']);
        await waitFor('two streams', () => proxy.streams() === 'Subscribe,Subscribe');
        assert.deepEqual(states, []);
      });
    }
  });
}

describe('behind a proxy', { concurrency: true }, () => {
  for (const [name, open] of Object.entries(transports)) describeTransport(name, open);
});
