import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { adminPart } from '../admin/on-demand.ts';
import { livePart } from '../live/on-demand.ts';
import { loadPart } from '../load/on-demand.ts';
import { producerPart } from '../producer/on-demand.ts';
import { queryPart } from '../query/on-demand.ts';
import { queuePart } from '../queues/on-demand.ts';
import { tablePart } from '../tables/on-demand.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { connect } from '../web.ts';

const cluster = await FakeCluster.start({ topics: { t: 1, ordered: 1 } });
after(() => cluster[Symbol.asyncDispose]());
const parts = [adminPart, loadPart, producerPart, queryPart, queuePart, tablePart];

test('every call reports code that does not load within its timeout', async (t) => {
  for (const part of parts) t.mock.method(part, 'import', () => Promise.reject(new TypeError('offline')));
  await using client = await connect({ url: cluster.url, ping: false, timeoutMs: 50 });
  const brief = { deliveryTimeoutMs: 100, requestTimeoutMs: 50 };
  const producer = client.producer(brief);
  const calls = [
    () => producer.send('t', 'v'),
    () => producer.trySend('t', 'v') && producer.flush(),
    () => client.append('t', 0, [{ value: 'v' }], { expectedOffset: 0 }),
    () => client.transactionalProducer({ transactionalId: 'x', ...brief }).transaction(assert.fail),
    () => client.admin.topics.list(),
    () => client.admin.queues.jobs('q').next(),
    () => client.table('t'),
    () => client.load('t', '{}', { format: 'ndjson' }),
    () => client.query({ topic: 't' }).toArray(),
    () => client.validateQuery({}),
    () => Array.fromAsync(client.events({ topic: 't' })),
    () => client.queue('q').job('id'),
    () => client.queue('q').work(assert.fail, { onError() {} }).done,
  ];
  const expected = { code: 'NOT_AVAILABLE', outcomeUnknown: false, message: /cannot load the client's .*offline/ };
  for (const call of calls) await assert.rejects(call, expected, String(call));
  assert.equal(producer.buffered.records, 0);
});

test('a failed download is retried', async (t) => {
  for (const part of parts) t.mock.method(part, 'import', () => Promise.reject(new TypeError('offline')), { times: 2 });
  await using client = await connect({ url: cluster.url });
  assert.equal((await client.producer().send('t', 'v')).offset, 0);
  assert.equal((await client.admin.topics.list()).length, 2);
});

test('a view reports code that does not load while the cluster responds', async (t) => {
  t.mock.method(livePart, 'import', () => Promise.reject(new TypeError('not found')));
  await using client = await connect({ url: cluster.url, timeoutMs: 500 });
  const expected = { code: 'NOT_AVAILABLE', message: /cannot load the client's live code .*reload the page/ };
  await assert.rejects(client.view({ topic: 't', onlyKeys: ['k'] }).load(), expected);
});

test('timeouts, signals and close() end the wait for code that never arrives', async (t) => {
  for (const part of parts) t.mock.method(part, 'import', () => new Promise(() => undefined));
  const client = await connect({ url: cluster.url });
  const signal = AbortSignal.abort();
  await assert.rejects(client.admin.topics.create('n', { timeoutMs: 1 }), { code: 'TIMEOUT', outcomeUnknown: false });
  await assert.rejects(client.table('t', { signal }), { code: 'CANCELLED' });
  await assert.rejects(client.query({ topic: 't', signal }).toArray(), { code: 'CANCELLED' });
  await client.queue('q').work(assert.fail, { signal }).done;
  const worker = client.queue('q').work(assert.fail);
  const events = Array.fromAsync(client.events({ topic: 't' }));
  const refused = assert.rejects(client.producer().send('t', 'v'), { code: 'CANCELLED' });
  await assert.rejects(client.close({ timeoutMs: 1 }), { code: 'TIMEOUT' });
  await Promise.all([worker.done, events, refused]);
});

test('calls that wait for their code keep their order and arguments, and close() flushes them', async () => {
  const client = await connect({ url: cluster.url });
  const options = { partitions: 2 };
  const created = client.admin.topics.create('copied', options);
  options.partitions = 3;
  await created;
  assert.equal((await client.admin.listOffsets('copied', 'latest')).length, 2);
  assert.throws(() => client.producer({ acks: 'some' }), { code: 'INVALID_ACKS' });
  assert.throws(() => client.query({}), { code: 'INVALID_REQUEST' });
  const producer = client.producer({ bufferRecords: 2 });
  const bytes = new Uint8Array(1);
  const sent = [0, 1, 2, 3].map((n) => producer.send('ordered', bytes.fill(n)));
  assert.equal(producer.trySend('ordered', bytes), false);
  await Promise.all([client.close(), ...sent]);
  await using reader = await connect({ url: cluster.url });
  const records = reader.consumer({ topic: 'ordered', from: 'earliest', until: 'end' });
  assert.deepEqual(await Array.fromAsync(records, ({ value }) => value[0]), [0, 1, 2, 3]);
});
