/** Feeds that join and leave an open Watch: what UpdateWatch allows on a secured cluster, and how both clients use it. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect as connectPage } from '@fleetmq/client/page';
import { connect as connectFull } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { startSecondGateway } from '../query/testing/query-calls.ts';
import { ownKeys, pagesOf } from './testing/pages.ts';

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const topics = {
  chat: { partitions: 1, config: { erasable: true } },
  members: { config: { 'cleanup.policy': 'compact' } },
  presence: {},
  output: {},
};
const settings = { gateway: { 'limits.feeds-per-subject': 3 } };
const fleet = opened.use(await startFleet({ secure: true, brokers: 1, controllers: 1, topics, settings }));
const { client: backend } = fleet;
const pageOf = pagesOf(fleet, opened);
const say = (key, value) => backend.producer().send('chat', value, { key });
const feedOf = (key) => ({ topic: 'chat', keys: [key] });
const times = (length, each) => Array.from({ length }, (_, index) => each(index));

/** `seen` gets a line for each start, message and failure of a feed. */
async function watch(rpc, feeds) {
  const ending = new AbortController();
  const responses = rpc.watch({ feeds, asText: true, continueOnError: true }, { signal: ending.signal });
  const { promise, resolve } = Promise.withResolvers();
  const seen = [];
  const started = new Set();
  async function read() {
    for await (const { watchId, updates } of responses) {
      resolve(watchId);
      for (const { feed, messages, error } of updates) {
        if (error || !started.has(feed)) seen.push(`${feed} ${error?.code ?? 'started'}`);
        started.add(feed);
        seen.push(...messages.map(({ text }) => `${feed} ${text}`));
      }
    }
  }
  const ended = read().then(() => 'OK', String);
  const watchId = await promise;
  return {
    seen,
    ended,
    update: (fields, caller = rpc) => caller.updateWatch({ watchId, ...fields }),
    sees: (line) =>
      waitFor(
        () => `"${line}" in ${seen}`,
        () => seen.includes(line),
      ),
    [Symbol.dispose]: () => ending.abort(),
  };
}

test('an added feed has the permissions and limits of its Watch, and a removed one frees its share', async () => {
  using stream = await watch((await pageOf('ann')).rpc, [feedOf('ann/0'), feedOf('ann/1')]);
  const steps = [
    [feedOf('bob/secret'), 'UNAUTHORIZED'],
    [{ topic: 'chat' }, 'INVALID_REQUEST'],
    [feedOf('ann/4'), 'started'],
    [feedOf('ann/5'), 'LIMIT_EXCEEDED'],
  ];
  await Promise.all([stream.sees('0 started'), stream.sees('1 started')]);
  for (const [at, [feed, outcome]] of steps.entries()) {
    await stream.update({ firstIndex: 2 + at, add: [feed] });
    await stream.sees(`${2 + at} ${outcome}`);
  }
  stream.seen.length = 0;
  await stream.update({ remove: [1, 99] });
  for (const _attempt of [1, 2]) await stream.update({ firstIndex: 6, add: [feedOf('ann/6')] });
  await stream.sees('6 started');
  for (const index of [1, 5, 6, 0, 4]) await say(`ann/${index}`, 'hello');
  await Promise.all([0, 4, 6].map((index) => stream.sees(`${index} hello`)));
  assert.deepEqual(stream.seen.sort(), ['0 hello', '4 hello', '6 hello', '6 started']);
  await assert.rejects(stream.update({ add: [feedOf('ann/7')] }), /first_index is 0, expected 7/);
  await assert.rejects(stream.update({ firstIndex: 8, add: [feedOf('ann/8')] }), /first_index is 8, expected 7/);

  await stream.update({ remove: [0, 4, 6] });
  assert.equal(await stream.ended, 'OK');
  await assert.rejects(stream.update({}), /no such Watch/);
});

test('only the token of a Watch can change it, and its revocation ends the added feeds', async () => {
  using stream = await watch((await pageOf('bob')).rpc, [feedOf('bob/0')]);
  for (const { rpc } of [await pageOf('eve'), await pageOf('bob', ownKeys('other'))])
    await assert.rejects(stream.update({ remove: [0] }, rpc), /no such Watch/);
  await stream.update({ firstIndex: 1, add: [feedOf('bob/1')] });
  await Promise.all([stream.sees('0 started'), stream.sees('1 started')]);
  await say('bob/0', 'hello');
  await stream.sees('0 hello');
  await backend.revokeTokens({ subject: 'bob' });
  assert.match(await stream.ended, /no longer valid/);
});

test('a tab leaves its room when its feed is removed', async () => {
  const room = { name: 'cy/room', enter: { state: '1' } };
  const { rpc, client } = await pageOf('cy');
  using stream = await watch(rpc, [feedOf('cy/0')]);
  await using presence = client.presence('presence', room.name);
  presence.subscribe(() => undefined);
  await stream.update({ firstIndex: 1, add: [{ topic: 'presence', room }] });
  await waitFor('the entry', () => presence.snapshot().members.length === 1);
  await stream.update({ remove: [1] });
  await waitFor('the leave', () => {
    fleet.clock.advance(100);
    return presence.snapshot().members.length === 0;
  });
  await say('cy/0', 'hello');
  await stream.sees('0 hello');
});

test("the full client's views apply a codec for keys, also if its bytes are not text", async () => {
  const binary = { encode: (key) => Uint8Array.of(Number(key)), decode: ([byte]) => String(byte) };
  const scope = [{ operation: 'READ', resourceType: 'key', resourceName: 'chat', keysFrom: 'members' }];
  const { client } = await pageOf('di', scope);
  for (const key of [binary, codec.json()]) {
    const setRow = (room, value) =>
      backend.producer().send('members', value, { key: Buffer.concat([Buffer.from('di/'), key.encode(room)]) });
    for (const room of ['200', '201']) await setRow(room, '{}');
    const post = (room, value) => backend.producer({ key }).send('chat', value, { key: room });
    await post('200', 'old');
    await using view = client.view({ topic: 'chat', onlyKeys: ['200', '201'], key, value: codec.string });
    view.subscribe(() => undefined);
    const shown = () =>
      view
        .snapshot()
        .records.map((record) => `${record.key} ${record.value}`)
        .join();
    const shows = (expected) =>
      waitFor(
        () => `${expected} in ${shown()}, ${view.snapshot().error}`,
        () => shown() === expected,
      );
    await shows('200 old');
    await post('201', 'kept');
    const { partition, offset } = await post('200', 'erased');
    await shows('200 old,201 kept,200 erased');
    await backend.admin.erase('chat', { key: key.encode('200'), partition, offset });
    await shows('200 old,201 kept');
    await setRow('200', null);
    await shows('201 kept');
    assert.deepEqual(view.snapshot().deniedKeys, ['200']);
  }
});

test('a backend follows more jobs than one Watch takes', async () => {
  await backend.admin.queues.create('many', { streamTopic: 'output', keepResultsMs: 600_000 });
  const queue = backend.queue('many');
  const job = await queue.add('question');
  const streams = times(1_001, () => Array.fromAsync(queue.stream(job), ({ type }) => type));
  await using _worker = queue.work((each) => each.write('chunk'));
  assert.deepEqual(new Set((await Promise.all(streams)).map(String)), new Set(['chunk,result']));
});

for (const [kind, connect] of Object.entries({ page: connectPage, full: connectFull })) {
  test(`${kind}: a job's stream has no gap or duplicate while other feeds come and go, at any gateway`, async () => {
    await using cluster = await startFleet({ controllers: 1, brokers: 1, topics });
    await using gateways = new AsyncDisposableStack();
    let own = gateways.use(await startSecondGateway(cluster));
    let route = (_method) => own.url;
    let watchCount = 0;
    function balancing(url, init) {
      const method = url.split('/').at(-1);
      // A probe has no feeds.
      if (method === 'Watch' && Buffer.from(init.body).includes('answers')) watchCount++;
      return fetch(url.replace(cluster.url, route(method)), init);
    }
    await using client = await connect({ url: cluster.url, fetch: balancing });
    await cluster.client.admin.queues.create('answers', { streamTopic: 'output', keepResultsMs: 600_000 });
    const running = Promise.withResolvers();
    const finishing = Promise.withResolvers();
    await using _worker = cluster.client.queue('answers').work((job) => {
      running.resolve(job);
      return finishing.promise;
    });
    const chunks = [];
    const events = client.queue('answers').stream(await client.queue('answers').add('question'));
    const reading = Array.fromAsync(events, ({ chunk }) => chunk && chunks.push(Number(chunk)));
    const job = await running.promise;
    let written = 0;
    async function openAndCloseFeeds() {
      for (const _ of times(3, String)) {
        const key = `room ${written}`;
        await using view = client.view({ topic: 'chat', onlyKeys: [key] });
        await using presence = client.presence('presence', key, { subject: 'ann' });
        view.subscribe(() => undefined);
        presence.set();
        await Promise.all([job.write(String(written++)), view.load()]);
        await cluster.client.producer().send('chat', 'live', { key });
        await waitFor('both feeds', () => view.snapshot().records.length + presence.snapshot().members.length === 2);
        await job.write(String(written++));
      }
      await waitFor('the chunks', () => chunks.length >= written);
    }
    try {
      await openAndCloseFeeds();
      assert.equal(watchCount, 1);
      const restarting = own.stop().then(async () => {
        own = gateways.use(await startSecondGateway(cluster));
      });
      await Promise.all([restarting, openAndCloseFeeds()]);
      const before = watchCount;
      route = (method) => (method === 'UpdateWatch' ? cluster.url : own.url);
      await openAndCloseFeeds();
      assert.ok(watchCount > before);
    } finally {
      finishing.resolve();
    }
    await reading;
    assert.deepEqual(chunks, times(written, Number));
  });
}
