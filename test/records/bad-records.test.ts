/** Unusual records against a real broker. One that is refused fails alone, and the others are written once and in order. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect, headerText } from '@fleetmq/client/node';
import { seededRandom } from '@fleetmq/shared';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const tomorrow = Date.now() + 86_400_000;

async function read(topic) {
  const consumer = client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
  return (await Array.fromAsync(consumer)).map(({ offset, value }) => [offset, value]);
}

for (const options of [{}, { batchRecords: 7 }, { compression: 'lz4', batchRecords: 50 }]) {
  test(`only the bad records fail, with ${JSON.stringify(options)}`, async () => {
    const topic = `mixed-${options.batchRecords}`;
    await client.admin.topics.create(topic, { config: { 'max.message.bytes': '16384' } });
    await using producer = client.producer(options);
    const random = seededRandom(8);
    const bad = new Map([0, 1, 57, 120, 199].map((n) => [n, { timestamp: tomorrow + n }]));
    bad.set(90, { key: random.bytes(20_000) });
    const results = await Promise.allSettled(
      Array.from({ length: 200 }, (_, n) => producer.send(topic, `value ${n}`, bad.get(n))),
    );
    assert.deepEqual(
      results.flatMap(({ reason }, n) => (reason ? [[n, reason.code]] : [])),
      [0, 1, 57, 90, 120, 199].map((n) => [n, n === 90 ? 'RECORD_TOO_LARGE' : 'INVALID_REQUEST']),
    );
    const written = results.flatMap(({ value }, n) => (value ? [[value.offset, `value ${n}`]] : []));
    assert.deepEqual(await read(topic), written);
  });
}

test('a list names the records that failed, and flush reports only those that had no promise', async () => {
  await client.admin.topics.create('list');
  await using producer = client.producer();
  producer.trySend('list', 'unawaited');
  const records = [undefined, tomorrow, undefined].map((timestamp, n) => ({ topic: 'list', value: `${n}`, timestamp }));
  await assert.rejects(producer.send(records), { message: /^1 of 3 records failed \(at index 1\): .*timestamp/ });
  await producer.flush();
  assert.deepEqual(await read('list'), [
    [0, 'unawaited'],
    [1, '0'],
    [2, '2'],
  ]);
});

test('a batch whose records share a refused timestamp is not split', async () => {
  await client.admin.topics.create('skewed');
  const reports = [];
  await using producer = client.producer({
    onDelivery: ({ recordCount, error }) => reports.push([recordCount, error?.code]),
  });
  await producer.sendBatch(Array.from({ length: 500 }, () => ({ topic: 'skewed', value: 'x', timestamp: tomorrow })));
  await producer.flush();
  assert.deepEqual(reports, [[500, 'INVALID_REQUEST']]);
});

test('a forwarded record keeps its key, its headers and the changes to it', async () => {
  await client.admin.topics.create('inbox', { partitions: 2 });
  await client.admin.topics.create('outbox', { partitions: 1 });
  const timestamp = Date.now() - 3_600_000;
  const codecs = { key: codec.string, value: codec.json() };
  const readAll = (topic) => Array.fromAsync(client.consumer({ topic, from: 'earliest', until: 'end', ...codecs }));
  await using producer = client.producer(codecs);
  await producer.send('inbox', { n: 1 }, { key: 'k', headers: { h: '1' }, partition: 1, timestamp });
  const [record] = await readAll('inbox');
  record.value.n++;
  await producer.send({ ...record, topic: 'outbox' });
  await producer.send([{ ...record, topic: 'outbox', key: null, value: 3 }]);
  await producer.send('outbox', 4, { ...record, headers: [] });
  const [match] = await Array.fromAsync(client.query({ topic: 'inbox', ...codecs }));
  match.value.n = 9;
  await producer.send({ ...match, topic: 'outbox', partition: 0 });
  record.value = 5;
  await producer.sendBatch([
    { ...record, topic: 'outbox' },
    { ...record, topic: 'outbox', partition: 0 },
  ]);
  await producer.flush();
  const copies = await readAll('outbox');
  assert.deepEqual(
    copies.map(({ key, value, headers }) => [key, value, headers.length]),
    [
      ['k', { n: 2 }, 1],
      [null, 3, 1],
      ['k', 4, 0],
      ['k', { n: 9 }, 1],
      ['k', 5, 1],
      ['k', 5, 1],
    ],
  );
  assert.ok(copies.every(({ timestampMs }) => timestampMs > timestamp));
});

test('forwarded JSON keeps its exact text unless it was changed', async () => {
  for (const topic of ['exact-in', 'exact-out']) await client.admin.topics.create(topic, { partitions: 1 });
  const read = (topic, codecs) =>
    Array.fromAsync(client.consumer({ topic, from: 'earliest', until: 'end', ...codecs }));
  const [key, text] = ['9007199254740993', '{"id":9007199254740993,"n":1.0}'];
  await client.producer().send([text, '{"n":1e999}', '{bad'].map((value) => ({ topic: 'exact-in', key, value })));
  const codecs = { key: codec.json(), value: codec.json() };
  const [record, infinite, malformed] = await read('exact-in', codecs);
  await using producer = client.producer(codecs);
  const topic = 'exact-out';
  await producer.send({ ...record, topic });
  record.value.id = 7;
  infinite.value.n = null;
  await producer.send([
    { ...record, topic },
    { ...infinite, topic },
    { ...malformed, topic, key: 1, value: 2 },
  ]);
  assert.deepEqual(
    (await read(topic, { key: codec.string, value: codec.string })).map((copy) => [copy.key, copy.value]),
    [
      [key, text],
      [key, '{"id":7,"n":1}'],
      [key, '{"n":null}'],
      ['1', '2'],
    ],
  );
});

test('a dead letter that is split keeps its parts and its origin when they fail again', async () => {
  const limits = { whole: 65_536, 'retry-1': 8192, 'retry-2': 2048, 'retry-3': 65_536 };
  for (const [topic, limit] of Object.entries(limits)) {
    await client.admin.topics.create(topic, { partitions: 1, config: { 'max.message.bytes': limit } });
  }
  const value = seededRandom(1).bytes(12_000);
  await client.producer().send('whole', value, { key: seededRandom(2).bytes(9000) });
  const options = { from: 'earliest', until: 'end' };
  const topics = Object.keys(limits);
  for (const [index, deadLetterTopic] of topics.slice(1).entries()) {
    const consumer = client.consumer({ ...options, group: 'chain', topic: topics[index] });
    await consumer.run({ eachRecord: () => Promise.reject(index), deadLetterTopic });
  }
  const letters = await Array.fromAsync(client.consumer({ ...options, topic: 'retry-3' }));
  const header = (name) => letters.map((letter) => headerText(letter, `dead-letter.${name}`));
  assert.deepEqual(Buffer.concat(letters.map((letter) => letter.value)), Buffer.from(value));
  assert.match(header('part').join(' '), /^1\/2,1\/(\d) (1\/2,\d\/\1 )+2\/2,1\/(\d) (2\/2,\d\/\3 )*2\/2,\3\/\3$/);
  for (const [name, text] of Object.entries({ topic: 'whole', offset: '0', omitted: 'key', error: '2' })) {
    assert.deepEqual([...new Set(header(name))], [text]);
  }
});

test('any thrown value is retried and dead-lettered, and every failure can be logged as JSON', async () => {
  const timestamp = Date.now();
  for (const topic of ['odd', 'odd-dead']) await client.admin.topics.create(topic, { partitions: 1 });
  await client.producer().send(['{"error":"declined"}', '{bad'].map((value) => ({ topic: 'odd', value, timestamp })));
  const options = { from: 'earliest', until: 'end' };
  const logged = [];
  await client.consumer({ ...options, group: 'odd', topic: 'odd', value: codec.json() }).run({
    eachRecord: ({ value }) => Promise.reject(Object.assign(Object.create(null), value)),
    retry: { attempts: 2, baseMs: 1 },
    deadLetterTopic: 'odd-dead',
    onFailure: (failure) => logged.push(JSON.parse(JSON.stringify(failure))),
  });
  const letters = await Array.fromAsync(client.consumer({ ...options, topic: 'odd-dead' }));
  const errors = letters.map((letter) => headerText(letter, 'dead-letter.error'));
  assert.equal(errors[0], '{"error":"declined"}');
  assert.deepEqual(logged[0].record.value, { error: 'declined' });
  const record = { topic: 'odd', partition: 0, offset: 1, timestampMs: timestamp };
  assert.deepEqual(logged[3], { record, error: errors[1], attempt: 2, outcome: 'dead-letter' });
});

test('records without a key cause one warning if their topic only compacts, also by default', async (t) => {
  const warn = t.mock.method(console, 'warn', () => undefined);
  await client.admin.clusterConfig.alter({ config: { 'cleanup.policy': 'compact' } });
  t.after(() => client.admin.clusterConfig.alter({ remove: ['cleanup.policy'] }));
  await client.admin.topics.create('compacted');
  await client.admin.topics.create('both', { config: { 'cleanup.policy': 'compact,delete' } });
  await client.producer().send([
    { topic: 'compacted', value: 'v', key: 'k' },
    { topic: 'both', value: 'v' },
  ]);
  assert.equal(warn.mock.callCount(), 0);
  for (const value of ['a', 'b']) await client.producer().send('compacted', value);
  assert.equal(warn.mock.callCount(), 1);
  assert.match(warn.mock.calls[0].arguments[0], /topic compacted is compacted/);
});

for (const [name, compression] of [
  ['gateway', 'none'],
  ['brokers', 'lz4'],
]) {
  test(`records are repartitioned in order if their partition no longer exists, through ${name}`, async () => {
    const topic = `shrunk-${name}`;
    await client.admin.topics.create(topic, { partitions: 8 });
    const [
      {
        endpoints: [{ host, port }],
      },
    ] = await client.admin.brokers();
    await using app = await connect(name === 'gateway' ? { url: fleet.url } : { brokers: `${host}:${port}` });
    const contexts = [];
    const onDelivery = (report) => report.error ?? contexts.push(...report.contexts);
    const producer = app.producer({ compression, batchRecords: 3, onDelivery });
    await producer.send(topic, 'old');
    await client.admin.topics.delete(topic);
    await client.admin.topics.create(topic, { partitions: 1 });
    const pinned = producer.send(topic, 'pinned', { partition: 7 }).catch(({ code }) => code);
    const records = Array.from({ length: 80 }, (_, n) => ({ topic, key: `k${n % 10}`, value: `${n}`, context: n }));
    const sent = producer.send(records.slice(0, 40));
    await producer.sendBatch(records.slice(40));
    await producer.flush();
    assert.deepEqual(producer.buffered, { bytes: 0, records: 0 });
    assert.equal(await pinned, 'PARTITION_NOT_FOUND');
    const values = (await read(topic)).map(([, value]) => Number(value));
    const byKey = (numbers) => numbers.toSorted((a, b) => (a % 10) - (b % 10));
    assert.deepEqual(byKey(values), byKey(records.map((_, n) => n)));
    assert.deepEqual(contexts, values);
    for (const [n, { offset }] of (await sent).entries()) assert.equal(values[offset], n);
  });
}
