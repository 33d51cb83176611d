/** `connect({ defaults: '0.8' })` changes three defaults, and nothing for a client without it. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { connect as connectPage } from '@fleetmq/client/page';
import { connect as connectWeb } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const cluster = { controllers: 1, brokers: 1, topics: { t: {} }, settings: { broker: { 'groups.partitions': 1 } } };
const fleet = await startFleet(cluster);
after(() => fleet[Symbol.asyncDispose]());
await fleet.client.producer().send('t', 'old');
const { url } = fleet;
const defaults = '0.8';

function readAll(client, options) {
  const consumer = client.consumer({ topic: 't', until: 'end', value: codec.string, ...options });
  return Array.fromAsync(consumer, ({ value }) => value);
}

for (const [platform, open] of Object.entries({ node: connect, web: connectWeb })) {
  test(`the client is strict, unless strict is false (${platform})`, async () => {
    const refusal = { code: 'INVALID_CONFIG', message: /does not accept "colour"/ };
    await assert.rejects(open({ url, defaults, colour: 'red' }), refusal);
    await using strict = await open({ url, defaults });
    assert.throws(() => strict.producer({ colour: 'red' }), refusal);

    await using lenient = await open({ url, defaults, strict: false, colour: 'red' });
    assert.deepEqual(await readAll(lenient, { group: `lenient-${platform}`, colour: 'red' }), ['old']);
    assert.throws(() => lenient.consumer({ topic: 't', group: 'g', fromBeginning: false }), /did you mean from\?/);
  });

  test(`a new group reads the existing records, unless it has a from (${platform})`, async () => {
    await using client = await open({ url, defaults });
    assert.deepEqual(await readAll(client, { group: `absent-${platform}` }), ['old']);
    assert.deepEqual(await readAll(client, { group: `undefined-${platform}`, from: undefined }), ['old']);
    assert.deepEqual(await readAll(client, { group: `latest-${platform}`, from: 'latest' }), []);
    assert.deepEqual(await readAll(client, {}), []);

    await using plain = await open({ url, strict: true });
    assert.deepEqual(await readAll(plain, { group: `plain-${platform}` }), []);
  });

  test(`the number 0.8 and the release's full version select the same defaults (${platform})`, async () => {
    for (const spelling of [0.8, '0.8.0']) {
      await using client = await open({ url, defaults: spelling });
      assert.deepEqual(await readAll(client, { group: `${spelling}-${platform}` }), ['old']);
    }
  });

  test(`an application's own key of that name is still ignored, with a warning (${platform})`, async (t) => {
    const { mock } = t.mock.method(console, 'warn', () => undefined);
    for (const [index, own] of [{ retries: 3 }, 'production', true].entries()) {
      await using client = await open({ url, defaults: own });
      assert.deepEqual(await readAll(client, { group: `own-${platform}-${index}`, colour: 'red' }), []);
    }
    if (platform === 'node') assert.match(mock.calls.map((call) => call.arguments).join(), /defaults/);
  });
}

for (const [platform, open] of Object.entries({ node: connect, web: connectWeb, page: connectPage })) {
  test(`"0.8" is the only version that a strict client accepts (${platform})`, async () => {
    await using client = await open({ url, defaults });
    assert.equal(client.connectionState, 'connected');
    for (const value of ['0.9', '', 0.9, true, false]) {
      const message = `defaults is ${JSON.stringify(value)}, expected the string "0.8"`;
      await assert.rejects(open({ url, defaults: value, strict: true }), { code: 'INVALID_CONFIG', message });
    }
  });
}

test('in Node, only a feed without an end or a timeout of its own outlasts a long outage', async (t) => {
  await using stopping = await startFleet(cluster);
  const { clock } = stopping;
  const client = await connect({ url: stopping.url, clock, defaults });
  const plain = await connect({ url: stopping.url, clock });
  // A member cannot leave its group without a server, so closing may fail.
  t.after(() => Promise.allSettled([client.close({ timeoutMs: 100 }), plain.close({ timeoutMs: 100 })]));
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
    ...feedsOf(plain, 'plain', {}),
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
