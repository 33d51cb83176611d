/** Visitors of one topic read only their own keys, as feeds and as tables. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect, headerText } from '@fleetmq/client/node';
import { createLogger } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { KeyIndex } from '../../packages/log/src/keys/key-index.ts';

const log = [];
const logger = createLogger({ level: 'info', destination: { write: (line) => void log.push(JSON.parse(line)) } });
const settings = {
  gateway: { 'keys.cache-bytes': '2 MiB' },
  broker: { 'transactions.partitions': 1 },
};
const fleet = await startFleet({ secure: true, settings, logger });
const pages = new AsyncDisposableStack();
after(() => pages.disposeAsync().then(() => fleet[Symbol.asyncDispose]()));
const { admin } = fleet.client;
const producer = fleet.client.producer();
const text = { key: codec.string, value: codec.string };
const compact = { 'cleanup.policy': 'compact' };

let count = 0;
async function newTopic(partitions = 3, config = {}) {
  const topic = `topic-${count++}`;
  await admin.topics.create(topic, { partitions, config });
  return topic;
}

async function pageOf(subject, shared = { key: 'everyone' }) {
  const scope = () =>
    [{ key: subject }, shared, { keyPrefix: `${subject}/` }].map((keys) => {
      return { operation: 'ALL', resourceType: 'key', resourceName: 'topic-', prefixed: true, ...keys };
    });
  const token = async () => (await fleet.client.createToken({ subject, scope: scope() })).token;
  return pages.use(await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth: { token } }));
}
const [ann, bob] = await Promise.all([pageOf('ann'), pageOf('bob')]);

const numbered = (topic, length, keyOf, padding = 0) =>
  Array.from({ length }, (_, index) => ({ topic, key: keyOf(index), value: String(index).padEnd(padding) }));

// No test can pass by waiting for a heartbeat.
const consumerOf = (page, options) => page.consumer({ ...text, heartbeatMs: 30_000, ...options });
const read = (page, options) =>
  Array.fromAsync(
    consumerOf(page, { from: 'earliest', until: 'end', signal: AbortSignal.timeout(120_000), ...options }),
  );
const numbersOf = async (page, options) => (await read(page, options)).map(({ value }) => Number(value));

async function follow(page, options) {
  const consumer = consumerOf(page, options);
  await consumer.start();
  const values = [];
  const ended = Array.fromAsync(consumer, ({ value }) => values.push(value)).catch((error) => error);
  const has = (length) => waitFor(`${length} records`, () => values.length >= length && values);
  return { consumer, has, ended, [Symbol.asyncDispose]: () => consumer.close() };
}

async function loadedBytes() {
  const { ops } = log.findLast((line) => line.gateway === 1 && line.ops);
  const metrics = await (await fetch(`http://127.0.0.1:${ops.port}/metrics`)).text();
  return Number(/^fleetmq_gateway_key_loaded_bytes_total (\d+)/m.exec(metrics)[1]);
}

test('each visitor gets its own and the shared records, once and in order across restarts', async () => {
  const topic = await newTopic(1);
  await using first = await follow(ann, { topic, onlyKeys: ['ann', 'everyone'] });
  await using second = await follow(bob, { topic, onlyKeys: { prefix: 'bob/' } });
  const keys = ['ann', 'anna', undefined, 'bob/1', 'bob', 'everyone'];
  const send = (round) => producer.send(keys.map((key) => ({ topic, key, value: `${key} ${round}` })));
  await send(0);
  for (const [round, how] of ['stop', 'kill'].entries()) {
    await fleet.broker(1)[how]();
    await fleet.broker(1).start();
    await send(round + 1);
  }
  assert.deepEqual(
    await first.has(6),
    [0, 1, 2].flatMap((round) => [`ann ${round}`, `everyone ${round}`]),
  );
  assert.deepEqual(await second.has(3), ['bob/1 0', 'bob/1 1', 'bob/1 2']);
});

test('a filtered record is the stored one, also from a compressed batch or with the append time', async () => {
  await using compressing = fleet.client.producer({ compression: 'zstd' });
  for (const config of [{}, { 'message.timestamp.type': 'LogAppendTime' }]) {
    const topic = await newTopic(1, config);
    const records = numbered(topic, 40, (index) => (index % 3 ? 'bob' : `ann/é${index}`), 500);
    await compressing.send([
      ...records.map((record) => ({ ...record, headers: { a: 'b' }, timestamp: new Date(Date.now() - 5_000) })),
      { topic, key: 'ann/gone', value: null },
    ]);
    const stored = (await read(fleet.client, { topic })).filter(({ key }) => key !== 'bob');
    assert.equal(stored.length, 15);
    const fieldsOf = (record) => ({ ...record.toJSON(), headers: headerText(record, 'a') });
    assert.deepEqual((await read(ann, { topic, onlyKeys: { prefix: 'ann/' } })).map(fieldsOf), stored.map(fieldsOf));
  }
});

test('the last records are counted by key and without aborted ones, and live ones follow', async () => {
  const topic = await newTopic();
  await producer.send(numbered(topic, 900, (index) => (index % 100 ? `other ${index}` : 'ann')));
  await using transactional = fleet.client.transactionalProducer({ transactionalId: topic });
  const abort = async (transaction) => {
    await transaction.send(topic, '-1', { key: 'ann' });
    throw new Error('abort');
  };
  await assert.rejects(transactional.transaction(abort), /abort/);
  await using feed = await follow(ann, { topic, onlyKeys: ['ann'], from: { last: 3 } });
  await producer.send(topic, '1000', { key: 'ann' });
  assert.deepEqual(await feed.has(4), ['600', '700', '800', '1000']);
  assert.equal(feed.consumer.isHistoryPartial, false);
  assert.equal((await read(ann, { topic, onlyKeys: ['ann'], from: { last: 50 } })).length, 10);
  assert.deepEqual(await read(bob, { topic, onlyKeys: ['bob'], from: { last: 50 } }), []);
  assert.deepEqual(await numbersOf(fleet.client, { topic, from: { last: 1 } }), [1000]);
  assert.equal((await read(fleet.client, { topic, from: { last: 500 } })).length, 500);
});

test('a table has its own keys, and follows changes and new partitions', async () => {
  const topic = await newTopic(2, compact);
  await producer.send(numbered(topic, 6, (index) => `${index % 2 ? 'bob' : 'ann'}/${index}`));
  await using table = await ann.table(topic, { ...text, onlyKeys: { prefix: 'ann/' } });
  await using feed = await follow(bob, { topic, onlyKeys: ['bob'] });
  assert.deepEqual([...table.keys()].sort(), ['ann/0', 'ann/2', 'ann/4']);
  await producer.send([{ topic, key: 'ann/2', value: null }, ...numbered(topic, 9, (index) => `bob/${index}`)]);
  await table.sync();
  assert.deepEqual([...table.keys()].sort(), ['ann/0', 'ann/4']);

  await admin.topics.addPartitions(topic, 3, { force: true });
  await producer.send(['ann/new', 'bob'].map((key) => ({ topic, key, value: 'new', partition: 2 })));
  await waitFor('the new partition', () => table.has('ann/new'));
  assert.deepEqual(await feed.has(1), ['new']);
});

async function assertPagesLoadOwnRecords() {
  const topic = await newTopic(3, compact);
  await producer.send(numbered(topic, 5_000, (index) => `ann/${index % 500}/${index}`, 100));
  const before = await loadedBytes();
  const open = async (_, page) => {
    await using table = await ann.table(topic, { onlyKeys: { prefix: `ann/${page}/` } });
    return table.size;
  };
  for (const _ of ['cold', 'warm'])
    assert.deepEqual(await Promise.all(Array.from({ length: 6 }, open)), Array(6).fill(10));
  const loaded = (await loadedBytes()) - before;
  assert.ok(loaded > 12_000 && loaded < 40_000, `${loaded} bytes`);
}

test('a page of a table loads only its own records', assertPagesLoadOwnRecords);

test('a page of a table loads only its own records although its lookups time out before the index is built', async (t) => {
  const { extend } = KeyIndex.prototype;
  const indexing = Promise.withResolvers();
  // Each lookup waits here once, so this lets six pages time out about twice in each of three partitions.
  let waitsLeft = 3 * 6 * 3;
  t.mock.method(KeyIndex.prototype, 'extend', async function (...args) {
    if (--waitsLeft > 0) return await indexing.promise;
    indexing.resolve();
    return await extend.apply(this, args);
  });
  await assertPagesLoadOwnRecords();
  assert.ok(waitsLeft <= 0, 'the lookups have waited for the index');
});

test('readers that have missed the same few records soon get them from the cache', async () => {
  const topic = await newTopic(1);
  await producer.send(numbered(topic, 10, () => 'everyone'));
  // The gateway may forget its count of readers at any moment at which the topic has no subscriber.
  await using feed = await follow(bob, { topic, onlyKeys: ['bob'] });
  await producer.send(topic, 'live', { key: 'bob' });
  await feed.has(1);
  const readOnce = async () => {
    assert.equal((await read(ann, { topic, onlyKeys: ['everyone'] })).length, 10);
    return await loadedBytes();
  };
  await waitFor('a read that loads nothing', async () => (await loadedBytes()) === (await readOnce()));
  const loaded = await loadedBytes();
  for (let reader = 0; reader < 20; reader++) assert.equal(await readOnce(), loaded);
});

for (const [what, keyLength, valueLength] of [
  ['values', 0, 600],
  ['keys', 400, 0],
]) {
  test(`a read is complete when the ${what} do not fit in the cache`, async () => {
    const topic = await newTopic(1);
    const keyOf = (index) => (index % 1_000 === 7 ? 'ann' : `bob/${index}`.padEnd(keyLength));
    await producer.send(numbered(topic, 8_000, keyOf, valueLength));
    const own = Array.from({ length: 8 }, (_, index) => index * 1_000 + 7);
    for (const _ of ['cold', 'warm']) assert.deepEqual(await numbersOf(ann, { topic, onlyKeys: ['ann'] }), own);
    const others = [...Array(8_000).keys()].filter((index) => !own.includes(index));
    assert.deepEqual(await numbersOf(bob, { topic, onlyKeys: { prefix: 'bob/' } }), others);
    await using feed = await follow(ann, { topic, onlyKeys: ['ann'], from: { last: 50 } });
    assert.deepEqual((await feed.has(8)).map(Number), own);
    assert.equal(feed.consumer.isHistoryPartial, false);
  });
}

test('deleted records and topics are reported, and never served from the index', async () => {
  const topic = await newTopic(1);
  const onlyKeys = ['ann'];
  await producer.send(numbered(topic, 4, () => 'ann'));
  await using feed = await follow(ann, { topic, onlyKeys, from: 'earliest' });
  await feed.has(4);
  await admin.deleteRecords([{ topic, partition: 0, beforeOffset: 3 }]);
  assert.deepEqual(await numbersOf(ann, { topic, onlyKeys }), [3]);
  await producer.send(topic, '4', { key: 'ann' });
  await feed.has(5);
  for (const from of [1, 99])
    await assert.rejects(read(ann, { topic, onlyKeys, from, until: { count: 1 } }), { code: 'OFFSET_OUT_OF_RANGE' });
  await admin.topics.delete(topic);
  await admin.topics.create(topic, { partitions: 1 });
  await producer.send(topic, '7', { key: 'ann' });
  assert.deepEqual(await numbersOf(ann, { topic, onlyKeys }), [7]);
  assert.equal((await feed.ended).code, 'TOPIC_NOT_FOUND');
});

test('an invalid selection is refused instead of reading everything', () => {
  const selections = [
    [],
    [undefined],
    [''],
    'ann',
    {},
    { prefix: '' },
    { prefix: undefined },
    { prefix: 'a', to: 'b' },
  ];
  for (const options of [
    ...selections.map((onlyKeys) => ({ onlyKeys })),
    { onlyKeys: ['a'], group: 'g' },
    { onlyKeys: ['a'], isolation: 'uncommitted' },
    { onlyKeys: ['a'], topic: undefined, topics: ['a', 'b'] },
    { from: { last: 0 } },
    { from: { last: 5 }, group: 'g' },
  ])
    assert.throws(() => fleet.client.consumer({ topic: 'a', ...options }), /onlyKeys|from/, JSON.stringify(options));
});

test("a member's record that the codec refuses is reported, and ends no other member's feed", async ({ mock }) => {
  const warn = mock.method(console, 'warn', () => undefined);
  const topic = await newTopic(1);
  await bob.producer().send(['1', 'not JSON', '3'].map((value) => ({ topic, key: 'everyone', value })));
  const options = { topic, onlyKeys: ['everyone'], value: codec.json() };
  assert.deepEqual(await numbersOf(ann, options), [1, 3]);
  assert.match(warn.mock.calls[0].arguments[0], /offsets 1 to 1 .* end user bob/);
  await assert.rejects(read(ann, { ...options, onUnreadable: 'fail' }), { code: 'INVALID_REQUEST', resumeOffset: 2 });
});

test('a table of other keys does not open, even if the topic is empty', async () => {
  const opened = ann.table(await newTopic(1, compact), { onlyKeys: { prefix: 'ann' } });
  await assert.rejects(opened, /only the key "ann", the key "everyone", the prefix "ann\/"/);
});

test('open feeds follow renewToken(), and end with logout()', async () => {
  const [topic, room] = [await newTopic(1), { key: 'room' }];
  const page = await pageOf('cy', room);
  await using own = await follow(page, { topic, onlyKeys: ['cy'] });
  await using shared = await follow(page, { topic, onlyKeys: ['room'] });
  await producer.send(['cy', 'room'].map((key) => ({ topic, key, value: 'a' })));
  await Promise.all([own.has(1), shared.has(1)]);
  room.key = 'another room';
  await page.renewToken();
  assert.equal((await shared.ended).code, 'UNAUTHORIZED');
  await producer.send(topic, 'b', { key: 'cy' });
  assert.deepEqual(await own.has(2), ['a', 'b']);
  // The denial has renewed the token again, so this feed has an older one.
  await page.logout();
  assert.equal((await own.ended).code, 'UNAUTHENTICATED');
});

test('the last records are those before a time or an offset in until', async () => {
  const [topic, startMs] = [await newTopic(1), Date.now() - 60_000];
  const records = numbered(topic, 20, (index) => (index % 2 === 0 ? 'ann' : 'bob'));
  await producer.send(records.map((record, index) => ({ ...record, timestamp: startMs + index })));
  const before = (until) => numbersOf(ann, { topic, onlyKeys: ['ann'], from: { last: 3 }, until });
  for (const until of [10, new Date(startMs + 10)]) assert.deepEqual(await before(until), [4, 6, 8]);
  assert.deepEqual(await before(new Date(startMs)), []);
});

test('the last records of a single partition are followed by those up to an offset that does not exist yet', async () => {
  const topic = await newTopic(1);
  await producer.send(topic, 'v0');
  const values = [];
  for await (const { value } of fleet.client.consumer({ topic, ...text, from: { last: 2 }, until: 2 })) {
    if (values.push(value) === 1) await producer.send(topic, 'v1');
  }
  assert.deepEqual(values, ['v0', 'v1']);
});

test('the last records before an offset end, although other partitions are shorter', async () => {
  const topic = await newTopic();
  for (let index = 0; index < 6; index++) await producer.send(topic, `v${index}`, { key: 'room', partition: 1 });
  const cases = [
    [4, ['v2', 'v3']],
    [99, ['v4', 'v5']],
    [0, []],
  ];
  for (const selection of [{}, { onlyKeys: ['room'] }]) {
    for (const [until, expected] of cases) {
      const consumer = fleet.client.consumer({ topic, ...selection, ...text, from: { last: 2 }, until });
      assert.deepEqual(await Array.fromAsync(consumer, ({ value }) => value), expected);
    }
  }
});

test('a table with onlyKeys opens although all of its values are invalid, and names their keys', async (t) => {
  const topic = await newTopic(1, compact);
  await producer.send(['room/ann', 'room/bob'].map((key) => ({ topic, key, value: '{' })));
  const warn = t.mock.method(console, 'warn', () => undefined);
  await using table = await fleet.client.table(topic, { onlyKeys: { prefix: 'room/' }, value: codec.json() });
  assert.equal(table.size, 0);
  assert.match(warn.mock.calls.map((call) => call.arguments[0]).join(), /room\/ann.*room\/bob/);
  await assert.rejects(fleet.client.table(topic, { value: codec.json() }), /neither can any other/);
});
