/** A page has one stream for all its feeds, and polls if a proxy holds that back. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { codec, connect } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const settings = { gateway: { 'limits.feeds-per-subject': 700 } };
const fleet = await startFleet({ secure: true, brokers: 1, settings });
after(() => fleet[Symbol.asyncDispose]());
setDefaultCACertificates([fleet.security.ca]);
const backend = fleet.client;
const producer = backend.producer({ compression: 'none' });
for (const name of ['chat', 'bulk', 'secret']) await backend.admin.topics.create(name, { partitions: 1 });
await backend.admin.topics.create('names', { partitions: 1, config: { 'cleanup.policy': 'compact' } });
await backend.admin.queues.create('jobs', { partitions: 1, keepResultsMs: 60_000 });
const scope = ['chat', 'bulk', 'names', 'jobs'].map((resourceName) => ({
  operation: 'ALL',
  resourceType: 'topic',
  resourceName,
}));
const times = (length, each) => Array.from({ length }, (_, index) => each(index));
const say = (rooms, value) => producer.send(rooms.map((key) => ({ topic: 'chat', key, value })));

/** `proxy` stands between the page and the gateway. */
async function openPage(t, subject, proxy = fetch) {
  const requests = [];
  const recording = (url, init) => {
    requests.push({ method: String(url).split('/').at(-1), signal: init.signal });
    return proxy(url, init);
  };
  const { token } = await backend.createToken({ subject, scope });
  const client = await connect({ url: fleet.url, auth: { token }, fetch: recording });
  t.after(() => client.close());
  const streams = () => requests.filter(({ method }) => /Subscribe|OpenFeeds|AwaitJobs/.test(method));
  const follow = (options) => {
    const feed = { values: [], error: undefined };
    const consumer = client.consumer({ topic: 'chat', from: { last: 5 }, value: codec.string, ...options });
    Array.fromAsync(consumer, ({ value }) => feed.values.push(value)).catch((error) => {
      feed.error = error;
    });
    return feed;
  };
  const openStreams = () => streams().filter(({ signal }) => !signal.aborted);
  return { client, token, streams, openStreams, follow };
}

async function assertAllGet(feeds, values) {
  await waitFor('the records', () => feeds.every((feed) => feed.error || feed.values.length >= values.length));
  for (const feed of feeds) assert.deepEqual(feed, { values, error: undefined });
}

test('300 rooms, a table and an awaited job share a stream, which a denied feed does not end', async (t) => {
  const page = await openPage(t, 'ann');
  const rooms = times(300, (index) => `ann ${index}`);
  await say(rooms, 'old');
  const feeds = rooms.map((room) => page.follow({ onlyKeys: [room] }));
  const table = await page.client.table('names', { value: codec.string });
  const result = page.client.queue('jobs').result(await backend.queue('jobs').add('job'));
  await assertAllGet(feeds, ['old']);
  assert.ok(page.streams().length < 30, `${page.streams().length} streams were opened`);

  const denied = page.follow({ topic: undefined, assignment: [{ topic: 'secret', partition: 0 }], from: 0 });
  await say(rooms, 'new');
  await producer.send('names', 'Ann', { key: 'ann' });
  await assertAllGet(feeds, ['old', 'new']);
  await waitFor('the denial and the row', () => denied.error?.code === 'UNAUTHORIZED' && table.get('ann') === 'Ann');
  await waitFor('a single stream', () => page.openStreams().length === 1);
  await using _worker = backend.queue('jobs').work(() => 'done');
  assert.equal(await result, 'done');
});

test('a reader that has stopped holds up no other, and misses nothing', async (t) => {
  const page = await openPage(t, 'bob');
  const feed = page.follow({ onlyKeys: ['bob'] });
  const slow = page.client.consumer({
    topic: 'bulk',
    from: 'earliest',
    maxBytesInFlight: 100_000,
    until: { count: 80 },
  });
  await slow.start();
  await say(['bob'], 'before');
  await assertAllGet([feed], ['before']);
  for (const _ of times(80, String)) await producer.send('bulk', new Uint8Array(100_000));
  // The slow feed has left the stream, so that the other is sent alone.
  await waitFor('the slow feed to leave', () => page.openStreams().at(-1)?.method === 'SubscribeKeys');
  await say(['bob'], 'after');
  await assertAllGet([feed], ['before', 'after']);
  assert.deepEqual(await Array.fromAsync(slow, ({ offset }) => offset), times(80, Number));
});

/** Passes a response on only when it is complete, or in pieces of at least `bytes`. */
const buffering = (bytes) => async (url, init) => {
  const response = await fetch(url, init);
  const held = [];
  const flush = (output) => output.enqueue(Buffer.concat(held.splice(0)));
  const transform = (chunk, output) => {
    held.push(chunk);
    if (Buffer.concat(held).length >= bytes) flush(output);
  };
  return new Response(response.body.pipeThrough(new TransformStream({ transform, flush })), response);
};

test('behind a buffering proxy a page polls, and an idle poll stays open', { concurrency: true }, async (t) => {
  const behind = (bytes) => async (t) => {
    const room = `cy ${bytes}`;
    const long = 'x'.repeat(10_000);
    await say([room], long);
    const page = await openPage(t, 'cy', buffering(bytes));
    const feeds = [page.follow({ onlyKeys: [room] })];
    await assertAllGet(feeds, [long]);
    await say([room], 'live');
    await assertAllGet(feeds, [long, 'live']);

    // Neither heartbeats nor other users' records end a poll.
    const idle = page.client.consumer({ topic: 'names', heartbeatMs: 100 });
    await idle.start();
    await say([room], 'last');
    await assertAllGet(feeds, [long, 'live', 'last']);
    const before = page.streams().length;
    for (const _ of times(50, String)) await say(['someone else'], 'noise');
    assert.ok(page.streams().length - before <= 3, `${page.streams().length - before} polls`);
  };
  await Promise.all([Infinity, 4096].map((bytes) => t.test(`of ${bytes} bytes`, behind(bytes))));
});

test('feeds and waits have calls of their own at a gateway that lacks OpenFeeds', async (t) => {
  const old = (url, init) => fetch(String(url).replace('FeedService', 'UnknownService'), init);
  const page = await openPage(t, 'di', old);
  const rooms = ['di 1', 'di 2', 'di 3'];
  const feeds = rooms.map((room) => page.follow({ onlyKeys: [room] }));
  const result = page.client.queue('jobs').result(await backend.queue('jobs').add('job'));
  await say(rooms, 'hello');
  await assertAllGet(feeds, ['hello']);
  await waitFor('four calls', () => page.openStreams().length === 4);
  await using _worker = backend.queue('jobs').work(() => 'done');
  assert.equal(await result, 'done');
});

test('revoking the token ends the feeds on the stream', async (t) => {
  const page = await openPage(t, 'eve');
  const rooms = ['eve 1', 'eve 2'];
  const feeds = rooms.map((room) => page.follow({ onlyKeys: [room] }));
  await say(rooms, 'hello');
  await assertAllGet(feeds, ['hello']);
  await using other = await connect({ url: fleet.url, auth: { token: page.token } });
  await other.logout();
  await waitFor('the end of the feeds', () => feeds.every(({ error }) => error?.code === 'UNAUTHENTICATED'));
});

test("a feed beyond the subject's limit is refused alone", async (t) => {
  const page = await openPage(t, 'flo');
  const feeds = times(701, () => page.follow({ onlyKeys: ['flo'], from: 0, unavailableTimeoutMs: 1 }));
  await waitFor('the refusal', () => feeds.some(({ error }) => /limits.feeds-per-subject/.test(error?.message)));
  await say(['flo'], 'hello');
  await waitFor('the others', () => feeds.some(({ values }) => values.length === 1));
});
