/** Private rooms: membership from a table, paging through history, and erased or compacted records. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const settings = { broker: { 'broker.compaction-check-ms': 100, 'transactions.partitions': 1 } };
const fleet = await startFleet({ secure: true, brokers: 1, controllers: 1, settings });
const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync().then(() => fleet[Symbol.asyncDispose]()));
const { client: backend } = fleet;
const { admin } = backend;
const producer = backend.producer();
const text = { key: codec.string, value: codec.string };
const compact = { 'cleanup.policy': 'compact' };
const denied = { code: 'UNAUTHORIZED' };

let count = 0;
async function newTopic(partitions = 3, config = {}) {
  const topic = `topic-${count++}`;
  await admin.topics.create(topic, { partitions, config });
  return topic;
}

const grantOf = (topic, keysFrom, more) => ({
  operation: 'ALL',
  resourceType: 'key',
  resourceName: topic,
  keysFrom,
  ...more,
});

/** A page keeps one token. */
async function pageOf(subject, ...scope) {
  const { token } = await backend.createToken({ subject, scope });
  return opened.use(await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth: { token } }));
}

async function newChat(tableConfig = {}, grant = {}) {
  const topic = await newTopic();
  const table = await newTopic(2, { ...compact, ...tableConfig });
  const members = opened.use(await backend.table(table, text));
  const ann = await pageOf('ann', grantOf(topic, table, grant));
  const valuesOf = async (onlyKeys, page = ann) =>
    (await page.history({ topic, onlyKeys, ...text })).records.map(({ value }) => value);
  return { topic, table, members, ann, valuesOf };
}

async function follow(page, options) {
  const consumer = opened.use(page.consumer({ ...text, from: 'earliest', ...options }));
  const values = [];
  const ended = Array.fromAsync(consumer, ({ value }) => values.push(value)).catch((error) => error);
  return { values, ended, has: (length) => waitFor(`${length} records`, () => values.length >= length && values) };
}

test('a row grants its key at once, and nothing else', async () => {
  const { topic, members, ann, valuesOf } = await newChat();
  await Promise.all(['anna/secret', 'bob/secret', 'secret', 'ann/sec'].map((row) => members.set(row, '')));
  await assert.rejects(valuesOf(['secret']), { ...denied, message: /\(subject "ann", key "secret"\)/ });
  await assert.rejects(valuesOf({ prefix: 'sec' }), denied);
  await assert.rejects(ann.producer().send(topic, 'x', { key: 'secret' }), denied);
  await assert.rejects(ann.producer().send(topic, 'x'), denied);
  for (let room = 0; room < 40; room++) {
    await members.set(`ann/é${room}`, '');
    await ann.producer().send(topic, 'hello', { key: `é${room}` });
  }
  const rooms = Array.from({ length: 40 }, (_, room) => `é${room}`);
  assert.equal((await valuesOf(rooms)).length, 40);
  await assert.rejects(valuesOf([...rooms, 'secret']), denied);
});

test('a removal ends only that room, also in a feed of several', async () => {
  const { topic, members, ann } = await newChat();
  const send = (key, value) => producer.send(topic, value, { key });
  for (const room of ['a', 'b']) await Promise.all([members.set(`ann/${room}`, ''), send(room, room)]);
  const lost = [];
  const both = await follow(ann, { topic, onlyKeys: ['a', 'b'], onDenied: (keys) => lost.push(...keys) });
  const one = await follow(ann, { topic, onlyKeys: ['b'] });
  await Promise.all([both.has(2), one.has(1)]);
  await members.delete('ann/b');
  assert.equal((await one.ended).code, 'UNAUTHORIZED');
  assert.deepEqual(await waitFor('the loss', () => lost.length > 0 && lost), ['b']);
  await assert.rejects(ann.producer().send(topic, 'x', { key: 'b' }), denied);
  await send('b', 'secret');
  await send('a', 'later');
  assert.equal((await both.has(3))[2], 'later');
  await members.delete('ann/a');
  assert.equal((await both.ended).code, 'UNAUTHORIZED');
  assert.equal(both.values.length, 3);
});

test('with onDenied, a feed continues a page although a room was lost in between', async () => {
  const { topic, members, ann } = await newChat();
  for (const room of ['a', 'b']) await members.set(`ann/${room}`, '');
  const rooms = { topic, onlyKeys: ['a', 'b'] };
  const { newer } = await ann.history(rooms);
  await members.delete('ann/b');
  await waitFor('the removal', () =>
    ann.history(rooms).then(
      () => false,
      ({ message }) => /not a member/.test(message),
    ),
  );
  await producer.send(['b', 'a'].map((key) => ({ topic, key, value: key })));
  const lost = [];
  const feed = await follow(ann, { ...rooms, from: newer, onDenied: (keys) => lost.push(...keys) });
  assert.deepEqual([await feed.has(1), lost], [['a'], ['b']]);
});

test('a user can have no room, or thousands', async () => {
  const { topic, table, ann } = await newChat();
  await producer.send(topic, 'private', { key: 'other' });
  const none = { topic, onlyKeys: [] };
  const { records, older, newer } = await ann.history(none);
  assert.deepEqual([records, older], [[], undefined]);
  assert.deepEqual(await Array.fromAsync(ann.consumer({ ...none, from: newer, until: 'end' })), []);
  await assert.rejects(backend.table(table, { onlyKeys: [] }), { code: 'INVALID_REQUEST' });

  const onlyKeys = Array.from({ length: 5_000 }, (_, index) => String(index).padStart(36, '0'));
  await producer.send(onlyKeys.map((room) => ({ topic: table, key: `ann/${room}`, value: '' })));
  await producer.send(topic, 'hello', { key: onlyKeys.at(-1) });
  assert.equal((await ann.history({ topic, onlyKeys, perKey: true })).records.length, 1);
  const feed = await follow(ann, { topic, onlyKeys, from: newer });
  assert.deepEqual(await feed.has(1), ['hello']);
});

test('a page can end at a time', async () => {
  const topic = await newTopic();
  const startMs = Date.now() - 60_000;
  for (const second of [0, 1, 2, 3])
    await producer.send(topic, String(second), { key: 'a', timestamp: startMs + 1_000 * second });
  const room = { topic, onlyKeys: ['a'], ...text };
  const { records, newer } = await backend.history({ ...room, limit: 2, before: new Date(startMs + 2_001) });
  const later = await Array.fromAsync(backend.consumer({ ...room, from: newer, until: 'end' }));
  assert.deepEqual(
    [records, later].map((each) => each.map(({ value }) => value)),
    [['1', '2'], ['3']],
  );
});

const endings = {
  'deleted and created again': async ({ table }) => {
    await admin.topics.delete(table);
    await admin.topics.create(table, { config: compact });
    await producer.send(table, '', { key: 'ann/a' });
  },
  'trimmed past the row': async ({ table }) => {
    const ends = await admin.listOffsets(table, 'latest');
    await admin.deleteRecords(
      ends.map((end) => ({ topic: table, partition: end.partition, beforeOffset: end.offset })),
    );
  },
  'given a removal in a new partition': async ({ table }) => {
    await admin.topics.addPartitions(table, 3, { force: true });
    await producer.send(table, null, { key: 'ann/a', partition: 2 });
  },
  'erased by key': ({ table }) => admin.erase(table, { key: 'ann/a' }),
};
for (const [what, end] of Object.entries(endings)) {
  test(`a table that is ${what} grants nothing`, async () => {
    const chat = await newChat({ 'cleanup.policy': 'compact,delete', erasable: true });
    await chat.members.set('ann/a', '');
    await chat.ann.producer().send(chat.topic, 'x', { key: 'a' });
    const feed = await follow(chat.ann, { topic: chat.topic, onlyKeys: ['a'] });
    await feed.has(1);
    await chat.members.close();
    await end(chat);
    assert.equal((await feed.ended).code, 'UNAUTHORIZED');
    await assert.rejects(chat.valuesOf(['a']), denied);
  });
}

test("with a separator, a row also grants a room's table", async () => {
  const [topic, table] = [await newTopic(2, compact), await newTopic(1, compact)];
  await producer.send(table, '', { key: 'ann/a' });
  const ann = await pageOf('ann', grantOf(topic, table, { keySeparator: '/' }));
  await using pins = await ann.table(topic, { ...text, onlyKeys: { prefix: 'a/' } });
  await pins.update('a/1', () => 'pinned');
  assert.equal(pins.get('a/1'), 'pinned');
  for (const prefix of ['a', 'ab/', '/']) await assert.rejects(ann.table(topic, { onlyKeys: { prefix } }), denied);
});

test('a token that could choose its own rows is refused', async () => {
  const grant = grantOf('messages', 'members');
  const write = { operation: 'WRITE', resourceType: 'topic', resourceName: 'members' };
  for (const options of [
    { scope: [grant] },
    { subject: 'a/b', scope: [grant] },
    ...[
      write,
      { ...write, partitions: [0] },
      { ...write, operation: 'ALL', resourceName: 'mem', prefixed: true },
      { ...write, resourceType: 'key', keyPrefix: 'ann/' },
      { ...grant, resourceName: '*' },
      { ...grant, key: 'a' },
      { ...grant, keysFrom: '' },
      { ...write, resourceName: 'other', keysFrom: 'members' },
    ].map((other) => ({ subject: 'ann', scope: [grant, other] })),
  ])
    await assert.rejects(backend.createToken(options), { code: 'INVALID_REQUEST' }, JSON.stringify(options));
});

test("the token's creator needs READ on the table, for as long as the token is used", async () => {
  const { topic, table, members } = await newChat();
  await members.set('ann/a', '');
  await producer.send(topic, 'x', { key: 'a' });
  const password = 'a password of the shop';
  await admin.users.set('shop', password);
  const allow = (operation, resourceType, resourceName) => ({
    principal: 'User:shop',
    operation,
    resourceType,
    resourceName,
  });
  await admin.acls.create([allow('CREATE', 'token', 'shop'), allow('READ', 'topic', topic)]);
  const tls = { ca: fleet.security.ca };
  await using shop = await connect({ url: fleet.url, tls, auth: { username: 'shop', password } });
  const create = () => shop.createToken({ subject: 'ann', scope: [grantOf(topic, table)] });
  await assert.rejects(create(), { ...denied, message: /which keysFrom needs/ });
  await admin.acls.create(allow('READ', 'topic', table));
  await using page = await connect({ url: fleet.url, tls, auth: { token: (await create()).token } });
  const feed = await follow(page, { topic, onlyKeys: ['a'] });
  await feed.has(1);
  await admin.acls.delete(allow('READ', 'topic', table));
  assert.equal((await feed.ended).code, 'UNAUTHORIZED');
});

test('pages reach the start of the history, and a feed continues the newest', async () => {
  const topic = await newTopic(4);
  const values = Array.from({ length: 130 }, (_, index) => String(index));
  // One send gives its records one timestamp, and the rooms are in different partitions.
  await producer.send(values.map((value) => ({ topic, key: 'abcd'[value % 4], value })));
  const room = { topic, onlyKeys: ['a', 'b', 'c'], ...text };
  const newest = await backend.history(room);
  await producer.send(topic, 'live', { key: 'a' });
  const pages = [newest];
  while (pages[0].older !== undefined) pages.unshift(await backend.history({ ...room, before: pages[0].older }));
  const shown = pages.flatMap(({ records }) => records);
  assert.deepEqual(
    pages.map(({ records }) => records.length),
    [48, 50],
  );
  for (const [index, key] of room.onlyKeys.entries()) {
    const own = shown.filter((record) => record.key === key).map(({ value }) => value);
    assert.deepEqual(
      own,
      values.filter((value) => value % 4 === index),
    );
  }
  const rest = await Array.fromAsync(
    backend.consumer({ ...room, from: newest.newer, until: 'end' }),
    ({ value }) => value,
  );
  assert.deepEqual(rest, ['live']);
  await assert.rejects(backend.history({ ...room, befor: newest.older }), { code: 'INVALID_REQUEST' });
  await assert.rejects(backend.history({ ...room, topic: await newTopic(4), before: newest.older }), {
    code: 'TOPIC_NOT_FOUND',
  });
});

test('a page that exceeds one response is complete, also with a limit for each key', async () => {
  const topic = await newTopic(2);
  for (let index = 0; index < 12; index++)
    await producer.send(topic, String(index).padEnd(400_000), { key: 'ab'[index % 2], partition: index < 4 ? 0 : 1 });
  const numbersOf = async (options) =>
    (await backend.history({ topic, onlyKeys: ['a', 'b', 'none'], ...text, ...options })).records.map(({ value }) =>
      Number(value),
    );
  assert.deepEqual(await numbersOf({ limit: 9 }), [3, 4, 5, 6, 7, 8, 9, 10, 11]);
  assert.deepEqual(await numbersOf({ limit: 5, perKey: true }), [2, 3, 4, 5, 6, 7, 8, 9, 10, 11]);
});

test('an erased record is reported to open feeds, and no later reader gets it from a cache', async () => {
  const topic = await newTopic(1, { erasable: true });
  const erased = [];
  const room = { topic, onlyKeys: ['a'], ...text };
  await producer.send(topic, 'first', { key: 'a' });
  const feed = await follow(backend, { ...room, onErase: ({ fromOffset }) => erased.push(fromOffset) });
  await feed.has(1);
  await producer.send(['secret', 'third'].map((value) => ({ topic, key: 'a', value })));
  await feed.has(3);
  await admin.erase(topic, { key: 'a', offset: 1 });
  assert.deepEqual(await waitFor('the marker', () => erased.length > 0 && erased), [1]);
  const read = (from) => Array.fromAsync(backend.consumer({ ...room, from, until: 'end' }), ({ value }) => value);
  for (const from of ['earliest', { last: 2 }]) assert.deepEqual(await read(from), ['first', 'third']);
  assert.deepEqual(
    (await backend.history(room)).records.map(({ value }) => value),
    ['first', 'third'],
  );
});

test('a crowd that has missed the same records fills the cache, and still gets no erased one', async () => {
  const topic = await newTopic(1, { erasable: true });
  await producer.send(['first', 'secret', 'third'].map((value) => ({ topic, key: 'a', value })));
  await admin.erase(topic, { key: 'a', offset: 1 });
  const options = { topic, onlyKeys: ['a'], from: 'earliest', until: 'end', ...text };
  for (let reader = 0; reader < 40; reader++)
    assert.deepEqual(await Array.fromAsync(backend.consumer(options), ({ value }) => value), ['first', 'third']);
});
