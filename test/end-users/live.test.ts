/** Views and presence on a secured cluster, through a connection that the tests cut. live-page.test.ts runs them with the page's client. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createConnection, createServer } from 'node:net';
import { after, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { fromBinary } from '@bufbuild/protobuf';
import { codec, connect } from '@fleetmq/client/node';
import { connect as connectPage } from '@fleetmq/client/page';
import { connect as connectWeb } from '@fleetmq/client/web';
import { HistoryRequestSchema } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import * as fc from 'fast-check';

const isPage = import.meta.url.endsWith('?page');
const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const topics = {
  messages: { partitions: 3, config: { erasable: true } },
  members: { config: { 'cleanup.policy': 'compact' } },
  presence: {},
};
const fleet = opened.use(await startFleet({ secure: true, brokers: 1, controllers: 1, topics }));
const { client: backend } = fleet;
setDefaultCACertificates([fleet.security.ca]);
const json = { value: codec.json() };
const members = await backend.table('members', json);
const producer = backend.producer(json);

const sockets = new Set();
let isCut = false;
const proxy = createServer((socket) => {
  const upstream = createConnection(new URL(fleet.url).port, '127.0.0.1');
  for (const [from, to] of [
    [socket, upstream],
    [upstream, socket],
  ])
    from
      .on('error', () => undefined)
      .on('close', () => to.destroy())
      .pipe(to);
  sockets.add(socket);
  if (isCut) socket.destroy();
}).unref();
await once(proxy.listen(0, '127.0.0.1'), 'listening');

function setCut(value) {
  isCut = value;
  if (isCut) for (const socket of sockets) socket.destroy();
}

async function pageOf(subject, rooms, options = {}) {
  for (const room of rooms) await members.set(`${subject}/${room}`, {});
  const scope = ['messages', 'presence'].map((resourceName) => ({
    operation: 'ALL',
    resourceType: 'key',
    resourceName,
    keysFrom: 'members',
  }));
  const { token } = await backend.createToken({ subject, scope });
  const url = `https://127.0.0.1:${proxy.address().port}`;
  if (isPage) return opened.use(await connectPage({ url, auth: { token }, ...options }));
  if (options.fetch) return opened.use(await connectWeb({ url, auth: { token }, ...options }));
  return opened.use(await connect({ url, tls: { ca: fleet.security.ca }, auth: { token }, ...options }));
}

function shows(store, expected, read = ({ records }) => records.map(({ value }) => value)) {
  const describe = () =>
    `${JSON.stringify(expected)} in ${JSON.stringify(store.snapshot())}, ${store.snapshot().error}`;
  return waitFor(
    describe,
    () => store.snapshot().status === 'ready' && isDeepStrictEqual(read(store.snapshot()), expected),
  );
}

test('a view equals the log through outages, erasures and changes of keys', async () => {
  const step = fc.record({
    kind: fc.constantFrom(...'post post post post post erase erase cut keys check'.split(' ')),
    number: fc.nat(5),
    chosen: fc.subarray([0, 1, 2]),
  });
  let run = 0;
  const property = fc.property(
    fc.array(step, { minLength: 30, maxLength: 50 }),
    fc.boolean(),
    async (steps, perKey) => {
      const rooms = [0, 1, 2].map((room) => `${run}-${room}`);
      await using page = await pageOf(`user-${run++}`, rooms);
      let keys = rooms;
      const log = [];
      const view = page.view({ topic: 'messages', onlyKeys: keys, limit: 3, perKey, ...json });
      view.subscribe(({ records }) => assert.ok(records.every(({ key }) => keys.includes(key))));
      const check = (limit) => {
        setCut(false);
        const own = log.filter(({ key }) => keys.includes(key));
        const isShown = (record, at) =>
          own.slice(at).filter(({ key }) => !perKey || key === record.key).length <= limit;
        return shows(
          view,
          own.filter(isShown).map(({ value }) => value),
        );
      };
      const post = async (value, key, partition) => {
        // No two records have the same time, so the order of partitions is certain.
        fleet.clock.advance(5);
        log.push({ key, value, ...(await producer.send('messages', value, { key, partition })) });
      };
      for (const [value, { kind, number, chosen }] of steps.entries()) {
        if (kind === 'post') await post(value, rooms[number % 3], chosen[0]);
        else if (kind === 'erase') {
          for (const { key, partition, offset } of log.splice(-1 - number, 1))
            await backend.admin.erase('messages', { key, partition, offset });
        } else if (kind === 'keys') {
          keys = chosen.map((room) => rooms[room]);
          view.setKeys(keys);
        } else if (kind === 'cut') setCut(true);
        else await check(3);
      }
      await check(3);
      // Once the view has these, no record is in flight that could lengthen it after `loadOlder`.
      if (keys.length > 0) for (const partition of [0, 1, 2]) await post(`last in ${partition}`, keys[0], partition);
      await check(3);
      await Promise.all([view.loadOlder(), view.loadOlder()]);
      await check(6);
      await view.loadOlder();
      await check(9);
    },
  );
  await fc.assert(property, { numRuns: 8, endOnFailure: true }).finally(() => setCut(false));
});

test('a lost room or an invalid value does not fail the rest, and losing all empties the view', async () => {
  const page = await pageOf('ann', ['a', 'b']);
  for (const key of ['a', 'b', 'secret']) await producer.send('messages', key, { key, partition: 0 });
  await backend.producer().send('messages', '{', { key: 'a' });
  for (const perKey of [true, false]) {
    await using view = page.view({ topic: 'messages', onlyKeys: ['a', 'b', 'secret'], perKey, ...json });
    assert.partialDeepStrictEqual(await view.load(), { deniedKeys: ['secret'], invalidCount: 1 });
    view.subscribe(() => undefined);
    await shows(view, ['a', 'b']);
    await members.delete('ann/b');
    await shows(view, ['a']);
    await members.delete('ann/a');
    await waitFor('the denial', () => view.snapshot().error?.code === 'UNAUTHORIZED');
    assert.deepEqual(view.snapshot().records, []);
    for (const room of ['a', 'b']) await members.set(`ann/${room}`, {});
    view.reload();
    await shows(view, ['a', 'b']);
  }
});

test("a view starts from a server's rendering, and only an author can edit", async () => {
  const [ann, eve] = [await pageOf('ann', ['edits']), await pageOf('eve', ['edits'])];
  const post = (page, value) => page.producer(json).send('messages', value, { key: 'edits' });
  const options = { topic: 'messages', onlyKeys: ['edits'], ...json, idOf: ({ value }) => value.id };
  for (const id of [1, 2]) await post(ann, { id, text: 'old' });
  const rendered = await backend.view(options).load();
  const initial = JSON.parse(JSON.stringify(rendered));
  assert.deepEqual(initial, rendered);
  await post(eve, { id: 1, text: 'forged' });
  const view = ann.view({ ...options, initial });
  assert.equal(view.snapshot(), initial);
  view.subscribe(({ records }) => assert.ok(records.length >= 2));
  const lines = ({ records }) => records.map(({ subject, value }) => `${subject} ${value.text}`);
  await shows(view, ['ann old', 'ann old', 'eve forged'], lines);
  const before = view.snapshot().records;
  await post(ann, { id: 1, text: 'new' });
  await shows(view, ['ann new', 'ann old', 'eve forged'], lines);
  const [edited, unchanged] = view.snapshot().records;
  assert.deepEqual([edited.id, edited.replaces, unchanged === before[1]], [before[0].id, [before[0]], true]);
  await ann.close();
  await assert.rejects(view.load(), { code: 'CANCELLED' });
});

test('a view reports a mistaken option, and waits for a missing topic', async () => {
  const { token } = await backend.createToken({
    scope: [{ operation: 'READ', resourceType: 'topic', resourceName: '*' }],
  });
  const page = await pageOf('anyone', [], { auth: { token } });
  await assert.rejects(page.view({ topic: 'messages', onlyKeys: ['a'], limt: 1 }).load(), /limit/);
  await assert.rejects(page.view({ topic: 'messages', onlyKeys: [''] }).load(), { code: 'INVALID_REQUEST' });
  await using view = page.view({ topic: 'late', onlyKeys: { prefix: 'a' }, perKey: true, limit: 1, ...json });
  view.subscribe(() => undefined);
  await waitFor('the error', () => view.snapshot().error?.code === 'TOPIC_NOT_FOUND');
  await backend.admin.topics.create('late');
  for (const [value, key] of ['a1', 'a2', 'a1', 'b'].entries()) await producer.send('late', value, { key });
  await shows(view, [1, 2]);
});

test('presence lists each user once, under its own subject', async () => {
  const names = ({ members }) => members.map(({ subject, state }) => `${subject} ${state}`);
  const gone = { tab: 'x', sequence: 1, ttlMs: 50_000, ageMs: 0 };
  await producer.send('presence', gone, { key: 'hall', headers: { 'fleetmq-subject': 'crashed' } });
  fleet.clock.advance(60_000);
  const watcher = (await pageOf('bob', ['hall'])).presence('presence', 'hall');
  watcher.subscribe(() => undefined);
  await shows(watcher, [], names);
  const pages = [await pageOf('ann', ['hall']), await pageOf('ann', [])];
  const [one, two] = pages.map((page) => page.presence('presence', 'hall', { subject: 'bob' }));
  one.set('reading');
  await shows(watcher, ['ann reading'], names);
  const unsubscribe = two.subscribe(() => undefined);
  two.set('typing', { forMs: 600_000 });
  await shows(watcher, ['ann typing'], names);
  unsubscribe();
  await shows(watcher, ['ann reading'], names);
  one.set('typing', { forMs: 200 });
  await shows(watcher, ['ann undefined'], names);
  await pages[0].close();
  await shows(watcher, [], names);

  await using nameless = backend.presence('presence', 'hall');
  nameless.set();
  await waitFor('the advice', () => /option subject/.test(nameless.snapshot().error?.message));
  backend.presence('presence', 'hall', { subject: 'bot' }).set('idle');
  await shows(watcher, ['bot idle'], names);
});

test('a view that was closed loads again, and other keys do not inherit its state', async () => {
  const page = await pageOf('cy', ['again']);
  for (const value of [1, 2]) await producer.send('messages', value, { key: 'again' });
  const view = page.view({ topic: 'messages', onlyKeys: ['again', 'secret'], limit: 1, ...json });
  view.subscribe(() => undefined);
  await view.close();
  assert.partialDeepStrictEqual(await view.load(), { hasOlder: true, deniedKeys: ['secret'] });
  view.setKeys([]);
  assert.deepEqual([view.snapshot().hasOlder, view.snapshot().deniedKeys], [false, []]);
});

test('a state that is set after the last subscriber has gone does not enter the room again', async () => {
  const page = await pageOf('dan', ['left']);
  const states = ({ members }) => members.map(({ state }) => state);
  const [left, other] = [0, 1].map(() => page.presence('presence', 'left'));
  other.subscribe(() => undefined);
  const unsubscribe = left.subscribe(() => undefined);
  left.set('here');
  await shows(other, ['here'], states);
  unsubscribe();
  await shows(other, [], states);
  left.set('late');
  other.set();
  await shows(other, [undefined], states);
});

test('loadOlder works right after the first subscriber, as when a rendered list is already scrolled to its top', async () => {
  for (const value of [1, 2, 3]) await producer.send('messages', value, { key: 'top' });
  const options = { topic: 'messages', onlyKeys: ['top'], limit: 1, ...json };
  const page = await pageOf('gil', ['top']);
  const view = page.view({ ...options, initial: await backend.view(options).load() });
  view.subscribe(() => undefined);
  await view.loadOlder();
  assert.deepEqual(
    view.snapshot().records.map(({ value }) => value),
    [2, 3],
  );
});

test('a state that is too long is an error until the next one, and the others stay listed', async () => {
  const states = ({ members }) => members.map(({ state }) => state);
  await using bot = backend.presence('presence', 'long', { subject: 'bot' });
  bot.set('here');
  await shows(bot, ['here'], states);
  const presence = (await pageOf('hal', ['long'])).presence('presence', 'long');
  presence.set('x'.repeat(1_000));
  await waitFor('the refusal', () => /at most 1000 characters/.test(presence.snapshot().error?.message));
  assert.deepEqual(states(presence.snapshot()), ['here']);
  presence.set('short');
  await shows(presence, ['here', 'short'], states);
});

test('after loadOlder, 1,000 new records push out nothing that the user is reading', async () => {
  const range = (from, to) => Array.from({ length: to - from }, (_, at) => from + at);
  const post = (values) => Promise.all(values.map((value) => producer.send('messages', value, { key: 'back' })));
  await post(range(0, 10));
  await using view = (await pageOf('hugo', ['back'])).view({
    topic: 'messages',
    onlyKeys: ['back'],
    limit: 2,
    ...json,
  });
  view.subscribe(() => undefined);
  await shows(view, [8, 9]);
  await view.loadOlder();
  await post(range(10, 1_010));
  await shows(view, range(6, 1_010));
  await post([1_010]);
  await shows(view, range(7, 1_011));
});

if (!isPage)
  test('a user who logs out leaves the room', async () => {
    const page = await pageOf('ida', ['out']);
    await using watcher = backend.presence('presence', 'out');
    watcher.subscribe(() => undefined);
    page.presence('presence', 'out').set();
    await shows(watcher, 1, ({ members }) => members.length);
    await page.logout();
    await shows(watcher, 0, ({ members }) => members.length);
  });

test('a list of rooms loads only the rooms that are added, and stays live meanwhile', async () => {
  let beforeHistory = (_keys) => undefined;
  const ownFetch = async (url, init) => {
    const read = () => (isPage ? JSON.parse(init.body) : fromBinary(HistoryRequestSchema, init.body));
    if (url.endsWith('/History')) await beforeHistory(read().keys);
    return fetch(url, init);
  };
  const page = await pageOf('jo', ['old', 'gone', 'new'], { fetch: ownFetch });
  for (const key of ['new', 'gone', 'old']) await producer.send('messages', key, { key, partition: 0 });
  const view = page.view({ topic: 'messages', onlyKeys: ['old', 'gone'], perKey: true, limit: 1, ...json });
  view.subscribe(() => undefined);
  await shows(view, ['gone', 'old']);
  const released = Promise.withResolvers();
  const requested = [];
  beforeHistory = (keys) => requested.push(keys) && released.promise;
  view.setKeys(['old', 'new']);
  await producer.send('messages', 'meanwhile', { key: 'old', partition: 0 });
  await waitFor('the message', () => view.snapshot().records[0].value === 'meanwhile');
  assert.equal(view.snapshot().status, 'loading');
  released.resolve();
  await shows(view, ['new', 'meanwhile']);
  assert.deepEqual(requested, [['new']]);

  await producer.send('messages', 'later', { key: 'later', partition: 0 });
  view.setKeys(['old', 'later']);
  await shows(view, ['later'], ({ deniedKeys }) => deniedKeys);
  await members.set('jo/later', {});
  view.setKeys(['old', 'later', 'gone']);
  await shows(view, ['gone', 'meanwhile', 'later']);
});

test('after a long outage, a view loads its newest records instead of the whole backlog', async () => {
  const page = await pageOf('kim', ['backlog']);
  let readCount = 0;
  const view = page.view({ topic: 'messages', onlyKeys: ['backlog'], limit: 1, ...json, idOf: () => void readCount++ });
  view.subscribe(() => undefined);
  await shows(view, []);
  setCut(true);
  const values = [...Array(10_000).fill('x'.repeat(1_000)), 'newest'];
  await Promise.all(values.map((value) => producer.send('messages', value, { key: 'backlog' })));
  setCut(false);
  await shows(view, ['newest']);
  assert.ok(readCount < 5_000, `it has read ${readCount} records`);
});

test('a view and a presence recover from a token function that fails at first', async () => {
  const scope = ['messages', 'presence'].map((resourceName) => ({
    operation: 'ALL',
    resourceType: 'key',
    resourceName,
    key: 'lobby',
  }));
  let failure = new Error('HTTP 502');
  async function token() {
    if (failure !== undefined) throw failure;
    return (await backend.createToken({ subject: 'lee', scope })).token;
  }
  const page = await pageOf('lee', [], { auth: { token }, ping: false });
  const view = page.view({ topic: 'messages', onlyKeys: ['lobby'] });
  const presence = page.presence('presence', 'lobby');
  presence.set('here');
  view.subscribe(() => undefined);
  await waitFor('both errors', () => [view, presence].every((store) => /502/.test(store.snapshot().error?.message)));
  failure = undefined;
  await shows(view, []);
  await shows(presence, [{ subject: 'lee', state: 'here' }], ({ members }) => members);
});
