/** The calls that the page's client and the full one share behave alike, with valid and invalid arguments. live.test.ts has more on views. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { codec, connect as connectPage } from '@fleetmq/client/page';
import { connect as connectFull } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { fetchOverHttp2 } from './testing/http2-fetch.ts';

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const topics = { chat: { partitions: 1 }, presence: {}, output: {} };
const fleet = opened.use(await startFleet({ brokers: 1, controllers: 1, topics }));
const { client: backend, url } = fleet;
const json = { value: codec.json() };
for (const name of ['echo', 'idle'])
  await backend.admin.queues.create(name, { streamTopic: 'output', keepResultsMs: 600_000 });
backend.queue('echo', json).work(async (job) => {
  await job.write('chunk');
  return job.value;
});

/** Connect's protocol makes the `debug` of an error's details optional. */
const withoutDebug = (inner) => async (address, init) => {
  const response = await inner(address, init);
  if (response.ok) return response;
  const text = JSON.stringify(await response.json(), (name, value) => (name === 'debug' ? undefined : value));
  return new Response(text, { status: response.status });
};
const kinds = {
  'page over HTTP/1.1': { connect: connectPage, send: withoutDebug(fetch) },
  'page over HTTP/2': { connect: connectPage, send: withoutDebug(fetchOverHttp2(url, opened)) },
  full: { connect: connectFull, send: fetch },
};

/** Resolves with the first snapshot that `isDone` accepts, or rejects with the store's error. */
async function settled(store, isDone = ({ status }) => status === 'ready') {
  await using _store = store;
  const { promise, resolve, reject } = Promise.withResolvers();
  store.subscribe((snapshot) => (snapshot.error ? reject(snapshot.error) : isDone(snapshot) && resolve(snapshot)));
  return await promise;
}

function enter(client, { topic = 'presence', room = 'invalid', subject = 'ann', state, options }) {
  const presence = client.presence(topic, room, { subject });
  presence.set(state, options);
  return settled(presence, ({ members }) => members.length > 0);
}

async function changeKeys(client, keys) {
  const view = client.view({ topic: 'chat', onlyKeys: ['a'], perKey: true });
  view.subscribe(() => undefined);
  await view.load();
  view.setKeys(keys);
  await settled(view);
}

const huge = 'x'.repeat(5_000_000);
const badNames = [42, null, '', '\ud800', huge, {}];
const badKeyLists = [null, 'a', [42], [''], ['\ud800'], [huge], { prefix: '' }, { prefix: 42 }, { prefix: huge }];
const badJobs = [
  ...badNames,
  undefined,
  'x'.repeat(201),
  { partition: 0, offset: -1 },
  { partition: '\ud800', offset: 0 },
];
const add = (client, options) => client.queue('idle').add('job', options);
/** A call, and the values for which it fails with INVALID_REQUEST. */
const invalidCalls = {
  'send: topic': [(client, topic) => client.producer().send(topic, 'v'), [...badNames, 'a b']],
  'send: value': [(client, value) => client.producer().send('chat', value), [undefined, 42, {}, '\ud800']],
  'send: key': [(client, key) => client.producer().send('chat', 'v', { key }), [42, '\ud800', {}]],
  'send: headers': [
    (client, headers) => client.producer().send('chat', 'v', { headers }),
    ['a', new Date(), { a: 1 }, { '\ud800': 'a' }, [[1, 'a']], [42]],
  ],
  'queue: name': [(client, name) => client.queue(name).result('id'), [...badNames, 'a b']],
  'add: value': [(client, value) => client.queue('idle').add(value), [undefined, null, 42]],
  'add: jobId': [(client, jobId) => add(client, { jobId }), [42, '', '\ud800', 'x'.repeat(201)]],
  'add: delayMs': [(client, delayMs) => add(client, { delayMs }), [-1, '1', Number.NaN, 2 ** 53, Infinity]],
  'add: ifPending': [(client, ifPending) => add(client, { ifPending }), ['keep', 'drop']],
  'result: job': [(client, job) => client.queue('idle').result(job), badJobs],
  'stream: job': [(client, job) => client.queue('idle').stream(job).next(), badJobs],
  'cancel: job': [(client, job) => client.queue('idle').cancel(job), badJobs],
  'view: topic': [(client, topic) => client.view({ topic, onlyKeys: ['a'] }).load(), [...badNames, undefined]],
  'view: onlyKeys': [(client, onlyKeys) => client.view({ topic: 'chat', onlyKeys }).load(), badKeyLists],
  'view: limit': [(client, limit) => client.view({ topic: 'chat', onlyKeys: ['a'], limit }).load(), [0, 1.5, '1']],
  'setKeys: keys': [changeKeys, badKeyLists],
  'presence: topic': [(client, topic) => enter(client, { topic }), badNames],
  'presence: room': [(client, room) => enter(client, { room }), badNames],
  'presence: subject': [(client, subject) => enter(client, { subject }), badNames],
  'set: state': [(client, state) => enter(client, { state }), [huge]],
  'set: forMs': [(client, forMs) => enter(client, { options: { forMs } }), [0, '1', 1n, Infinity]],
};

const bytes = Uint8Array.of(255);
const repeated = [
  ['b', bytes],
  ['a', 'text'],
  ['a', ''],
];
/** Each form of `headers`, with how many of those above it has. */
const headerForms = [
  [{ b: bytes, a: 'text' }, 2],
  [new Map(repeated.slice(0, 2)), 2],
  [repeated, 3],
  [repeated.map(([key, value]) => ({ key, value: Buffer.from(value) })), 3],
];

for (const [kind, { connect, send }] of Object.entries(kinds)) {
  const open = async (ownFetch = send) => opened.use(await connect({ url, fetch: ownFetch }));

  /** Returns a client whose calls of the methods with these names wait until `release` is called. */
  async function slowClient(names: RegExp) {
    const { promise, resolve: release } = Promise.withResolvers();
    const client = await open(async (address, init) => {
      if (names.test(address)) await promise;
      return await send(address, init);
    });
    return { client, release };
  }

  describe(kind, () => {
    test('an invalid argument fails only its own call', async () => {
      const client = await open();
      const events = [];
      const view = client.view({ topic: 'chat', onlyKeys: [kind] });
      view.subscribe(({ error }) => error && events.push(error));
      client.on('connection', (state) => events.push(state));
      const failures = Object.entries(invalidCalls).flatMap(([name, [call, values]]) =>
        values.map((value, index) =>
          assert.rejects(async () => call(client, value), { code: 'INVALID_REQUEST' }, `${name} ${index}`),
        ),
      );
      await Promise.all([...failures, add(client), enter(client, { room: kind })]);
      await assert.rejects(client.producer().send('chat', huge), { code: 'RECORD_TOO_LARGE' });
      await assert.rejects(client.queue('missing').add('job'), { code: 'TOPIC_NOT_FOUND' });
      await client.producer().send('chat', 'v', { key: kind });
      await waitFor('the message', () => view.snapshot().records.length === 1);
      assert.deepEqual(events, []);
    });

    test('a message is stored as given, in every form of its arguments', async () => {
      const client = await open();
      const read = async (sent) => {
        const { offset: from } = await sent;
        return (
          await Array.fromAsync(backend.consumer({ topic: 'chat', key: codec.string, from, until: from + 1 }))
        )[0];
      };
      for (const [headers, count] of headerForms) {
        const record = await read(client.producer().send('chat', bytes, { headers }));
        const stored = record.headers.map(({ key, value }) => [key, Buffer.from(value)]);
        assert.deepEqual(
          stored,
          repeated.slice(0, count).map(([key, value]) => [key, Buffer.from(value)]),
        );
      }
      for (const key of [undefined, null, '', 'é'])
        assert.equal((await read(client.producer().send('chat', '', { key, timeoutMs: Infinity }))).key, key ?? null);
      assert.equal((await read(client.producer().send('chat', null, { key: 'gone' }))).value, null);
      const value = { encode: (number) => Uint8Array.of(number) };
      assert.deepEqual([...(await read(client.producer({ value }).send('chat', 7))).value], [7]);
      await assert.rejects(client.producer().send('chat', 'v', { signal: AbortSignal.abort() }), { code: 'CANCELLED' });
    });

    test('a job is found by its receipt, its position and its ID, even before its add has finished', async () => {
      const { client, release } = await slowClient(/Publish|Produce/);
      const queue = client.queue('echo', json);
      const adding = queue.add(1, { jobId: kind, key: 'k', delayMs: 0.5, ifPending: 'keep' });
      const early = Promise.all([queue.result(kind), Array.fromAsync(client.queue('echo').stream(kind))]);
      await assert.rejects(queue.result('unrelated'), { state: 'unknown' });
      release();
      const events = [
        { type: 'chunk', chunk: 'chunk' },
        { type: 'result', result: 1 },
      ];
      assert.deepEqual(await early, [1, events]);
      const receipt = await adding;
      for (const job of [receipt, { partition: receipt.partition, offset: receipt.offset }]) {
        assert.deepEqual([await queue.result(job), await queue.cancel(job)], [1, false]);
        assert.deepEqual(await Array.fromAsync(queue.stream(job)), events);
      }
    });

    test('a cancel does not overtake its add, even if that was aborted and the client closes', async () => {
      const { client, release } = await slowClient(/Publish|Produce/);
      const jobId = `stop ${kind}`;
      const stop = new AbortController();
      const adding = add(client, { jobId, signal: stop.signal });
      stop.abort();
      await assert.rejects(adding, { code: 'CANCELLED' });
      await assert.rejects(client.queue('idle').cancel(jobId, { timeoutMs: 1 }), { code: 'TIMEOUT' });
      const cancelling = client.queue('idle').cancel(jobId);
      assert.equal(await client.queue('idle').cancel('unrelated'), false);
      release();
      await client.close();
      assert.equal(await cancelling, true);
    });

    for (const by of ['ID', 'receipt'])
      test(`an add does not overtake the cancel of its ID by ${by}, and later jobs stay behind it`, async () => {
        const { client, release } = await slowClient(/CancelJob|DiscardJobs/);
        const jobId = `again by ${by} ${kind}`;
        const queue = client.queue('idle', json);
        const first = await queue.add({ turn: 1 }, { jobId, key: 'k' });
        const cancelling = queue.cancel(by === 'ID' ? jobId : first);
        const value = { turn: 2 };
        const adding = Promise.all([queue.add(value, { jobId, key: 'k' }), queue.add({}, { key: 'k' })]);
        value.turn = 3;
        await client.queue('echo', json).result(await client.queue('echo', json).add(0));
        release();
        const [second, later] = await adding;
        assert.deepEqual([await cancelling, later.offset > second.offset], [true, true]);
        const found = await backend.queue('idle', json).job(jobId);
        assert.partialDeepStrictEqual(found, { offset: second.offset, key: 'k', value: { turn: 2 } });
      });
  });
}
