/** A rejected record must not affect any other record. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec, connect, type ProducerOptions, type SendOptions } from '../node.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { valuesOf } from '../testing/values.ts';

test('a partitioner error fails only its own record, even while records wait for topic metadata', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const oops = new TypeError('oops');
  await using producer = client.producer({
    partitioner: ({ key }) => {
      if (key !== undefined) throw oops;
      return undefined;
    },
  });
  for (const round of ['before the topic is known', 'after']) {
    const bad = producer.send('t', 'bad', { key: 'k' });
    const good = producer.send('t', round);
    await assert.rejects(bad, { code: 'INVALID_REQUEST', message: /oops/, cause: oops });
    await good;
  }
  assert.deepEqual(producer.buffered, { bytes: 0, records: 0 });
  assert.deepEqual(await valuesOf(cluster.url, 't'), ['before the topic is known', 'after']);
});

test('rejects a header with an invalid name or value immediately', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer();
  const bad = producer.send('t', 'bad', { headers: { n: 3 as never } });
  const nameless = producer.send('t', 'bad', { headers: [[4 as never, 'four']] });
  const good = producer.send('t', 'good', { headers: { n: '3' } });
  await assert.rejects(bad, { code: 'INVALID_REQUEST', message: /header n is 3/ });
  await assert.rejects(nameless, { code: 'INVALID_REQUEST', message: /header name 4/ });
  await good;
});

test('rejects a record if its serializer does not return bytes', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await using careless = client.producer({ key: codec.bytes, value: codec.bytes });
  const text = 'text' as never;
  const bytes = new Uint8Array(1);
  await assert.rejects(careless.send('t', text), { code: 'INVALID_REQUEST', message: /value codec returned "text"/ });
  await assert.rejects(careless.send('t', bytes, { key: text }), { code: 'INVALID_REQUEST', message: /the key/ });
  await using json = client.producer({ value: codec.json<{ price: number } | undefined>() });
  await assert.rejects(json.send('t', undefined), { code: 'INVALID_REQUEST', message: /cannot represent undefined/ });
  await json.send('t', { price: 3 });
  assert.deepEqual(await valuesOf(cluster.url, 't'), ['{"price":3}']);
});

test('rejects fractional values for count and size options', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const options: ProducerOptions<never, never>[] = [
    { maxInFlight: 2.5 },
    { requestsMax: 1.5 },
    { batchRecords: 10.5 },
    { batchBytes: 2000.5 },
    { requestBytes: 2000.5 },
    { bufferRecords: 10.5 },
    { bufferBytes: 100_000.5 },
  ];
  for (const option of options) {
    assert.throws(() => client.producer(option), { code: 'INVALID_CONFIG', message: /\.5, expected a whole number/ });
  }
});

for (const compression of ['none', 'lz4'] as const) {
  test(`rejects out-of-range timestamps and header counts, and reads back those at the limits, with ${compression}`, async () => {
    await using cluster = await FakeCluster.start();
    await using client = await connect({ url: cluster.url });
    await using producer = client.producer({ compression });
    const first = Date.parse('0001-01-01T00:00:00.000Z');
    const last = Date.parse('9999-12-31T23:59:59.999Z');
    const headers = (count: number) => Array.from({ length: count }, (_, n) => [`h${n}`, 'x'] as const);
    const bad: SendOptions[] = [first - 1, last + 1, Number.NaN, new Date(Number.NaN)].map((timestamp) => ({
      timestamp,
    }));
    bad.push({ headers: headers(100_001) });
    const good: SendOptions[] = [{ timestamp: first }, { timestamp: last }, { headers: headers(1000) }];
    const refused = bad.map((options) =>
      assert.rejects(producer.send('t', 'bad', options), {
        code: 'INVALID_REQUEST',
        message: /years 1 to 9999|100001 headers/,
      }),
    );
    await Promise.all([...refused, ...good.map((options) => producer.send('t', 'good', options))]);
    const times: number[] = [];
    for await (const { timestampMs } of client.consumer({ topic: 't', from: 'earliest', until: 'end' }))
      times.push(timestampMs);
    assert.deepEqual(times.slice(0, 2), [first, last]);
    assert.equal(times.length, 3);
  });
}
