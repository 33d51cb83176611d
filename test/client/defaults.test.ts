/** Every entry point has the same defaults. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { connect as connectRoot } from '@fleetmq/client';
import { codec, connect } from '@fleetmq/client/node';
import { connect as connectPage } from '@fleetmq/client/page';
import { connect as connectWeb } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet, startTestFleet } from '@fleetmq/testkit';

const cluster = { controllers: 1, brokers: 1, topics: { t: {} }, settings: { broker: { 'groups.partitions': 1 } } };
const fleet = await startFleet(cluster);
after(() => fleet[Symbol.asyncDispose]());
await fleet.client.producer().send('t', 'old');
const { url } = fleet;

function readAll(client, options) {
  const consumer = client.consumer({ topic: 't', until: 'end', value: codec.string, ...options });
  return Array.fromAsync(consumer, ({ value }) => value);
}

const connects = { root: connectRoot, node: connect, web: connectWeb };

for (const [name, open] of Object.entries({ ...connects, testkit: undefined })) {
  test(`a new group and a bounded read start at the earliest record, unless they have a from (${name})`, async () => {
    await using own = await open?.({ url });
    const client = own ?? fleet.client;
    assert.deepEqual(await readAll(client, { group: `absent-${name}` }), ['old']);
    assert.deepEqual(await readAll(client, { group: `undefined-${name}`, from: undefined }), ['old']);
    assert.deepEqual(await readAll(client, { group: `latest-${name}`, from: 'latest' }), []);
    for (const until of ['end', 1, new Date(), { count: 1 }])
      assert.deepEqual(await readAll(client, { until }), ['old']);
    assert.deepEqual(await readAll(client, { topic: undefined, assignment: [{ topic: 't', partition: 0 }] }), ['old']);
    assert.deepEqual(await readAll(client, { from: 'latest' }), []);

    await using tail = client.consumer({ topic: 't' });
    await tail.start();
    assert.equal(tail.position('t', 0), 1);
  });
}

for (const [name, open] of Object.entries({ ...connects, page: connectPage })) {
  test(`an unknown option is refused, and no option turns that off (${name})`, async () => {
    for (const unknown of [{ colour: 'red' }, { strict: false }, { defaults: '0.8' }]) {
      await assert.rejects(open({ url, ...unknown }), { code: 'INVALID_CONFIG', message: /does not accept/ });
    }
    await using client = await open({ url });
    assert.throws(() => client.producer({ colour: 'red' }), /does not accept "colour"/);
  });
}

test('the test kit refuses unknown and malformed options of its own', async () => {
  const mistakes = [
    [() => startFleet({ broker: 1 }), /does not accept "broker"/],
    [() => startFleet({ settings: { brokers: {} } }), /settings does not accept "brokers"/],
    [() => startFleet({ storage: { dir: 'data' } }), /storage does not accept "dir"/],
    [() => startFleet({ secure: 'false' }), /secure is 'false'/],
    [() => startTestFleet({ topics: {} }), /does not accept "topics"/],
    [() => startTestFleet({ flags: { brokers: [] } }), /flags does not accept "brokers"/],
  ];
  for (const [start, message] of mistakes) await assert.rejects(start, { code: 'INVALID_CONFIG', message });
});

test('in Node, only a feed without an end or a timeout of its own outlasts a long outage', async (t) => {
  await using stopping = await startFleet(cluster);
  const { clock } = stopping;
  const client = await connect({ url: stopping.url, clock });
  // A member cannot leave its group without a server, so closing may fail.
  t.after(() => client.close({ timeoutMs: 100 }).catch(() => undefined));
  await client.producer().send('t', 'first');
  const read = { topic: 't', from: 'earliest' };
  const feedsOf = (owner, name, options) => ({
    [`${name} consumer`]: owner.consumer({ ...read, ...options }),
    [`${name} group`]: owner.consumer({ ...read, ...options, group: name }),
    [`${name} query`]: owner.query({ ...read, ...options, follow: true }),
    [`${name} events`]: owner.events({ ...read, ...options }),
  });
  const lasting = feedsOf(client, 'lasting', {});
  const failing = {
    ...feedsOf(client, 'limited', { unavailableTimeoutMs: 60_000 }),
    'ending consumer': client.consumer({ ...read, until: { count: 2 } }),
    'ending group': client.consumer({ ...read, until: { count: 2 }, group: 'ending' }),
  };
  const feeds = Object.entries({ ...lasting, ...failing });
  const started = new Set();
  const ended = new Set();
  async function follow([name, feed]) {
    try {
      for await (const _item of feed) started.add(name);
    } finally {
      ended.add(name);
    }
  }
  void Promise.allSettled(feeds.map(follow));
  await waitFor('every feed has started', () => started.size === feeds.length);

  await stopping[Symbol.asyncDispose]();
  const hourLaterMs = clock.monotonicMs() + 3_600_000;
  await waitFor('an hour has passed, and the feeds with a limit have failed', () => {
    clock.advance(60_000);
    return clock.monotonicMs() > hourLaterMs && Object.keys(failing).every((name) => ended.has(name));
  });
  assert.deepEqual(ended, new Set(Object.keys(failing)));
});
