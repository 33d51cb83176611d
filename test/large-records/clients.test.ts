/** Records of up to 15 MiB, or with many headers, through every kind of client. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { createClient } from '@connectrpc/connect';
import { codec } from '@fleetmq/client/node';
import { connect as connectPage } from '@fleetmq/client/page';
import { connect as connectWeb } from '@fleetmq/client/web';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { createLaneTransport } from '@fleetmq/rpc';
import { errorName } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { valuesOf } from '../backup/cluster.ts';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { readerOf, stubOf } from '../messages/testing/calls.ts';
import { assertSame, fetchAll, fetchValues, large, mib, raised, textOf } from './testing/records.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const broker = { 'groups.partitions': 1, 'transactions.partitions': 1 };
const start = async (gateway) =>
  stack.use(await startFleet({ controllers: 1, brokers: 1, settings: { broker, gateway } }));
const [plain, wide] = [await start({}), await start(raised)];
const create = ({ client }, name, config = large) => client.admin.topics.create(name, { partitions: 1, config });
const named = /(offsets 1 to|offset) 1 of .*raise the gateway's limits\.message-bytes to 16 MiB/;

/** Writes a large record between two small ones, through Kafka's protocol. */
async function createFilled(fleet, topic) {
  await create(fleet, topic);
  using wire = await connectWire(fleet.url);
  const values = ['before', textOf(topic), 'after'];
  for (const [offset, value] of values.entries()) assert.equal(await wire.produce(topic, [{ value }]), offset);
  return values;
}

async function post({ url }, method, body) {
  const options = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  return (await fetch(`${url}/fleetmq.v1.MessageService/${method}`, options)).json();
}

test("Kafka's clients write and read them with the gateway's defaults, also compressed", async () => {
  const values = await createFilled(plain, 'kafka');
  using wire = await connectWire(plain.url);
  const compressions = [
    { type: 1, compress: gzipSync },
    { type: 4, compress: zstdCompressSync },
  ];
  for (const compression of compressions) {
    values.push('row '.repeat(3.5 * mib));
    assert.equal(await wire.produce('kafka', [{ value: values.at(-1) }], { compression }), values.length - 1);
    assert.equal(await wire.produce('kafka', [{ value: 'x'.repeat(16 * mib) }], { compression }), 'MESSAGE_TOO_LARGE');
  }
  assert.equal(await wire.produce('kafka', [{ value: textOf('over', 15 * mib) }]), 'MESSAGE_TOO_LARGE');
  assertSame(await fetchValues(wire, 'kafka', values.length), values);

  await create(plain, 'ordinary', { 'max.message.bytes': '3 MiB' });
  const [compression] = compressions;
  assert.equal(await wire.produce('ordinary', [{ value: values.at(-1) }], { compression }), 'MESSAGE_TOO_LARGE');
});

test('a consumer that the gateway cannot serve gets an error that names the record, and can skip it', async () => {
  await createFilled(plain, 'named');
  for (const group of [undefined, 'group']) {
    const options = { topic: 'named', group, from: 'earliest', value: codec.string };
    const seen = [];
    const readUntilAfter = async (more) => {
      await using consumer = plain.client.consumer({ ...options, ...more });
      for await (const { value } of consumer) if (seen.push(value) && value === 'after') return;
    };
    await assert.rejects(readUntilAfter(), { code: 'RECORD_TOO_LARGE', offset: 1, resumeOffset: 2, message: named });
    await readUntilAfter({ onUnreadable: () => undefined });
    assert.deepEqual([...new Set(seen)], ['before', 'after']);
  }
});

test('so do stubs that call Fetch, FetchBatch, Subscribe or Pull, while Pull in JSON gets the record', async () => {
  const values = await createFilled(plain, 'stubs');
  await using transport = createLaneTransport({ baseUrl: plain.url });
  const consumer = createClient(ConsumerService, transport);
  const topicPartition = { topic: 'stubs', partition: 0 };
  const start = { position: { case: 'offset', value: 1n } };
  const subscription = consumer.subscribe({ partitions: [{ topicPartition, start }] })[Symbol.asyncIterator]();
  let pushed = await subscription.next();
  while (!pushed.value.partitions.some(({ errorCode }) => errorCode)) pushed = await subscription.next();
  for (const response of [
    await consumer.fetch({ partitions: [{ topicPartition, fetchOffset: 1n }] }),
    await consumer.fetchBatch({ topics: ['stubs'], start }),
    pushed.value,
  ]) {
    const [{ errorCode, errorMessage, resumeOffset }] = response.partitions;
    assert.deepEqual([errorName(errorCode), resumeOffset], ['RECORD_TOO_LARGE', 2n]);
    assert.match(errorMessage, named);
  }

  await using stub = stubOf(plain.url);
  const reader = readerOf(stub, { topic: 'stubs' });
  await reader.until(1);
  await assert.rejects(reader.pull(), { message: named });
  const { messages } = await post(plain, 'Pull', { topic: 'stubs', cursor: reader.cursor, asText: true });
  assertSame([messages[0].text], [values[1]]);
});

test('a query counts them with the defaults, and names the limit if it cannot return one', async () => {
  await createFilled(plain, 'counted');
  const { succeed } = commandsFor(plain.url);
  assert.match(await succeed(['query', 'counted', '--select', 'count()', '-o', 'json']), /\b3\b/);
  const query = plain.client.query({ topic: 'counted', value: codec.string });
  await assert.rejects(query.toArray(), { message: named });
});

test('a producer names each limit that refuses a record, and its other records are written', async () => {
  await create(plain, 'refused');
  await create(plain, 'small', {});
  const value = textOf('refused', 5 * mib);
  await assert.rejects(plain.client.producer().send('refused', value), { message: /recordBytes/ });
  await using producer = plain.client.producer({ recordBytes: 15 * mib });
  await assert.rejects(producer.send('small', value), { message: /max\.message\.bytes/ });
  const [first, second, third] = await Promise.allSettled(
    ['a', value, 'b'].map((each) => producer.send('refused', each)),
  );
  assert.match(second.reason.message, /limits\.message-bytes/);
  assert.deepEqual([first.status, third.status], ['fulfilled', 'fulfilled']);
  assert.deepEqual(await valuesOf(plain.client, 'refused'), ['a', 'b']);
});

test('with a higher limits.message-bytes, the client, Publish, Pull, queries and the CLI carry them', async () => {
  const values = await createFilled(wide, 'all');
  await using producer = wide.client.producer({ recordBytes: 15 * mib, compression: 'zstd' });
  await using stub = stubOf(wide.url);
  const { succeed } = commandsFor(wide.url);
  const writers = {
    producer: (value) => producer.send('all', value),
    grpc: (text) => stub.publish({ topic: 'all', messages: [{ text }] }),
    json: (text) => post(wide, 'Publish', { topic: 'all', messages: [{ data: Buffer.from(text).toString('base64') }] }),
    cli: (value) => succeed(['produce', 'all'], `${value}\n`),
  };
  for (const [name, write] of Object.entries(writers)) {
    values.push(textOf(name));
    await write(values.at(-1));
  }
  assertSame(await valuesOf(wide.client, 'all'), values);
  assertSame(await readerOf(stub, { topic: 'all' }).until(values.length), values);
  const rows = await wide.client.query({ topic: 'all', value: codec.string }).toArray();
  assertSame(
    rows.map(({ value }) => value),
    values,
  );
  assertSame(
    (await succeed(['consume', 'all', '--from', 'earliest', '--until', 'end', '-o', 'text'])).trim().split('\n'),
    values,
  );
});

test('a live page gets a large record, or the error if its gateway cannot send it', async () => {
  const value = textOf('live');
  for (const fleet of [plain, wide]) {
    await create(fleet, 'live');
    using wire = await connectWire(fleet.url);
    await wire.produce('live', [{ key: 'room', value: 'first' }]);
    await using page = await connectPage({ url: fleet.url });
    let state = { records: [] };
    page.view({ topic: 'live', onlyKeys: ['room'], value: codec.string }).subscribe((next) => {
      state = next;
    });
    await waitFor('the first record', () => state.records.length === 1);
    await wire.produce('live', [{ key: 'room', value }]);
    await waitFor('the outcome', () => state.error ?? state.records.length === 2);
    if (fleet === plain) assert.match(state.error.message, named);
    else assertSame([state.records[1].value], [value]);
  }
});

test('a large row is found by its key', async () => {
  await create(wide, 'rows', { ...large, 'cleanup.policy': 'compact' });
  const value = textOf('row');
  await wide.client.producer({ recordBytes: 15 * mib }).send([
    { topic: 'rows', key: 'big', value },
    { topic: 'rows', key: 'small', value: 'small' },
  ]);
  for (const options of [{}, { onlyKeys: ['big', 'small'] }]) {
    await using table = await wide.client.table('rows', { value: codec.string, ...options });
    assertSame([table.get('big'), table.get('small')], [value, 'small']);
  }
});

test('tables, views and pages get the error too', async () => {
  await create(plain, 'keyed', { ...large, 'cleanup.policy': 'compact' });
  using wire = await connectWire(plain.url);
  const value = textOf('row');
  await wire.produce('keyed', [{ key: 'small', value: 'x' }]);
  await wire.produce('keyed', [{ key: 'big', value }]);
  const onlyKeys = ['big'];
  for (const options of [{}, { onlyKeys }])
    await assert.rejects(plain.client.table('keyed', options), { message: named });
  await assert.rejects(plain.client.view({ topic: 'keyed', onlyKeys }).load(), { message: named });
  await using web = await connectWeb({ url: plain.url });
  await assert.rejects(web.view({ topic: 'keyed', onlyKeys }).load(), { message: named });
  await assert.rejects(Array.fromAsync(web.consumer({ topic: 'keyed', from: 'earliest' })), { message: named });
  await using page = await connectPage({ url: plain.url });
  await assert.rejects(page.view({ topic: 'keyed', onlyKeys }).load(), { message: named });
  assert.match((await post(plain, 'History', { topic: 'keyed', keys: onlyKeys })).message, named);
});

test('a record may have 100,000 headers, which every reader gets', async () => {
  await create(plain, 'headers', {});
  using wire = await connectWire(plain.url);
  const headersOf = (length) => Array.from({ length }, (_, index) => [`${index % 1_000}`, 'v']);
  const write = (count, options) => wire.produce('headers', [{ value: 'x', headers: headersOf(count) }], options);
  const compression = { type: 1, compress: gzipSync };
  assert.deepEqual(
    [await write(100_000), await write(100_000, { compression }), await write(100_001)],
    [0, 1, 'INVALID_RECORD'],
  );
  await using producer = plain.client.producer();
  await producer.send('headers', 'x', { headers: headersOf(100_000) });
  await assert.rejects(producer.send('headers', 'x', { headers: headersOf(100_001) }), { message: /limit is 100000/ });

  const consumed = await Array.fromAsync(plain.client.consumer({ topic: 'headers', from: 'earliest', until: 'end' }));
  for (const records of [consumed, await fetchAll(wire, 'headers', 3)])
    assert.deepEqual(
      records.map(({ headers }) => headers.length),
      Array(3).fill(100_000),
    );
  await using stub = stubOf(plain.url);
  assert.deepEqual(await readerOf(stub, { topic: 'headers' }).until(3), ['x', 'x', 'x']);
  assert.equal((await plain.client.query({ topic: 'headers' }).toArray()).length, 3);
});

test('a queue keeps its limits, whatever the defaults for topics are', async () => {
  const { admin } = wide.client;
  await admin.clusterConfig.alter({ config: large });
  await admin.queues.create('jobs');
  await admin.topics.create('inherits');
  const limitOf = async (name) =>
    Number((await admin.topics.describe(name)).config.find((each) => each.name === 'max.message.bytes').value);
  assert.deepEqual([await limitOf('jobs'), await limitOf('inherits')], [3 * mib, 15 * mib]);
  const headers = Array(1_001).fill(['h', '']);
  await assert.rejects(wide.client.producer().send('jobs', 'x', { headers }), { message: /limit is 1000/ });
});
