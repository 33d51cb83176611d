import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec, connect, type DeliveryReport } from '../node.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { valuesOf } from '../testing/values.ts';

for (const entrance of ['gateway', 'brokers'] as const) {
  test(`receipts include the topic, partition, offset and timestamp, via ${entrance}`, async () => {
    await using cluster = await FakeCluster.start({ topics: { t: 3 } });
    const brokers = [cluster.broker(2)];
    await using client = await connect(entrance === 'gateway' ? { url: cluster.url } : { brokers });
    await using producer = client.producer();
    const receipts = await Promise.all(
      [0, 1, 2].map((partition) => producer.send('t', `v${partition}`, { partition })),
    );
    assert.deepEqual(
      receipts.map(({ partition, offset, timestampMs }) => ({ partition, offset, timestampMs })),
      [0, 1, 2].map((partition) => ({ partition, offset: 0, timestampMs: 1000 })),
    );
    const more = await producer.send([
      { topic: 't', value: 'a', partition: 1 },
      { topic: 't', value: null, key: 'k', partition: 1, headers: { h: 'x' } },
    ]);
    assert.deepEqual(
      more.map(({ offset }) => offset),
      [1, 2],
    );
  });
}

test('equal keys go to the partition that Kafka would choose, and keyless records stick to one', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 8 } });
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer();
  // murmur2('foobar') is -790332482, so Kafka's default partitioner takes 6 of 8.
  const keyed = await Promise.all([1, 2, 3].map((n) => producer.send('t', `${n}`, { key: 'foobar' })));
  assert.deepEqual(new Set(keyed.map(({ partition }) => partition)), new Set([(-790332482 & 0x7fffffff) % 8]));
  const keyless = await Promise.all(Array.from({ length: 20 }, (_, n) => producer.send('t', `${n}`)));
  assert.equal(new Set(keyless.map(({ partition }) => partition)).size, 1);
});

test('when the buffer is full, trySend returns false and sends wait in order', async () => {
  await using cluster = await FakeCluster.start();
  const gate = Promise.withResolvers<void>();
  cluster.onProduce = () => ({ hold: gate.promise });
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer({ lingerMs: 0, bufferRecords: 10 });
  assert.deepEqual(Array.from({ length: 11 }, (_, n) => producer.trySend('t', `v${n}`)).indexOf(false), 10);
  const waiting = [producer.send('t', 'w0'), producer.send('t', 'w1')];
  assert.equal(producer.trySend('t', 'no'), false);
  gate.resolve();
  await Promise.all(waiting);
  await producer.flush();
  assert.deepEqual(await valuesOf(cluster.url, 't'), [...Array.from({ length: 10 }, (_, n) => `v${n}`), 'w0', 'w1']);
  assert.deepEqual(producer.buffered, { bytes: 0, records: 0 });
});

test('one call can send more records than the limit on waiting sends', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 1 } });
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer({ bufferRecords: 5000 });
  const records = Array.from({ length: 106_000 }, (_, n) => ({ topic: 't', value: `${n}` }));
  const many = producer.send(records);
  const next = producer.send('t', 'next');
  const receipts = await many;
  assert.equal(receipts.length, records.length);
  assert.ok(receipts.every(({ offset }, n) => offset === n));
  assert.equal((await next).offset, records.length);
});

test('a caller can reuse its buffer immediately, even if the record waits for metadata or buffer space', async () => {
  await using cluster = await FakeCluster.start();
  const gate = Promise.withResolvers<void>();
  cluster.onProduce = () => ({ hold: gate.promise });
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer({ lingerMs: 0, bufferRecords: 2 });
  const memory = Buffer.alloc(1);
  const sending = ['a', 'b', 'c', 'd'].map((letter) => {
    memory.write(letter);
    return producer.send('t', memory, { key: memory, headers: { h: memory } });
  });
  memory.write('x');
  gate.resolve();
  await Promise.all(sending);
  const read: string[] = [];
  for await (const { key, value, headers } of client.consumer({ topic: 't', from: 'earliest', until: 'end' })) {
    read.push([key, value, headers[0]?.value].map((bytes) => Buffer.from(bytes ?? []).toString()).join(''));
  }
  assert.deepEqual(read, ['aaa', 'bbb', 'ccc', 'ddd']);
});

test('failures of records without a promise are reported once by flush, or by onDelivery with their contexts', async () => {
  await using cluster = await FakeCluster.start();
  cluster.onProduce = () => ({ refuse: 'CORRUPT_BATCH' });
  await using client = await connect({ url: cluster.url });
  const quiet = client.producer({ lingerMs: 0 });
  assert.equal(quiet.trySend('t', 'a'), true);
  await assert.rejects(quiet.flush(), { code: 'CORRUPT_BATCH', message: /1 records were not delivered/ });
  await quiet.flush();
  await quiet.sendBatch([{ topic: 'nope', value: 'x' }]);
  await assert.rejects(quiet.close(), { code: 'TOPIC_NOT_FOUND' });

  const reports: DeliveryReport[] = [];
  await using told = client.producer({ onDelivery: (report) => reports.push(report) });
  await told.sendBatch([1, 2].map((n) => ({ topic: 't', value: `${n}`, context: n })));
  await told.flush();
  cluster.onProduce = () => undefined;
  told.trySend('t', '3', { context: 'c' });
  await told.flush();
  assert.deepEqual(
    reports.map(({ recordCount, baseOffset, contexts, error }) => [recordCount, baseOffset, contexts, error?.code]),
    [
      [2, undefined, [1, 2], 'CORRUPT_BATCH'],
      [1, 0, ['c'], undefined],
    ],
  );
});

test('every record shape round-trips with every codec', async () => {
  await using cluster = await FakeCluster.start({ topics: { none: 1, lz4: 1, zstd: 1, snappy: 1 } });
  await using client = await connect({ url: cluster.url });
  for (const compression of ['none', 'lz4', 'zstd', 'snappy'] as const) {
    await using producer = client.producer({
      compression,
      batchBytes: 1024,
      key: codec.string,
      value: codec.json<{ n: number }>(),
    });
    const big = { n: 1, text: 'x'.repeat(20_000) };
    await Promise.all([
      producer.send(compression, big, {
        key: 'k',
        timestamp: new Date(5000),
        headers: [
          ['h', 'a'],
          ['h', new Uint8Array([1])],
        ],
      }),
      producer.send(compression, null, { key: 'gone' }),
    ]);
    const consumer = client.consumer({
      topic: compression,
      from: 'earliest',
      until: 'end',
      key: codec.string,
      value: codec.json(),
    });
    const records = [];
    for await (const { key, value, offset, timestampMs, headers } of consumer) {
      records.push({ key, value, offset, headers: headers.length, ...(offset === 0 && { timestampMs }) });
    }
    assert.deepEqual(records, [
      { key: 'k', value: big, offset: 0, headers: 2, timestampMs: 5000 },
      { key: 'gone', value: null, offset: 1, headers: 0 },
    ]);
  }
});

test('rejects invalid sends immediately, and names the invalid value', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 2 } });
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer();
  await assert.rejects(producer.send('a b', 'x'), { code: 'INVALID_REQUEST', message: /"a b"/ });
  await assert.rejects(producer.send('t', 'x', { partition: 2 }), { code: 'PARTITION_NOT_FOUND' });
  await assert.rejects(producer.send('t', new Uint8Array(4_000_000)), { code: 'RECORD_TOO_LARGE' });
  await assert.rejects(producer.send('t', { a: 1 } as never), { code: 'INVALID_REQUEST', message: /codec\.json/ });
  await assert.rejects(producer.send('nope', 'x'), { code: 'TOPIC_NOT_FOUND' });
  assert.throws(() => client.producer({ acks: 0 }), { code: 'INVALID_ACKS' });
  assert.throws(() => client.producer({ lingerMs: -1 }), { code: 'INVALID_CONFIG' });
  await producer.close();
  await assert.rejects(producer.send('t', 'x'), { code: 'CANCELLED' });
});

test('records wait for topic metadata until the delivery timeout', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 1, slow: 1 } });
  await using client = await connect({ url: cluster.url, timeoutMs: 500, ping: false });
  await using producer = client.producer();
  await producer.send('t', 'x');
  const { version } = cluster;
  cluster.version = 0n; // The client ignores metadata that is older than what it has seen.
  const sent = producer.send('slow', 'x');
  await assert.rejects(
    client.admin.listOffsets('slow', 'latest'),
    // The deadline can fall between two attempts, or within one.
    { code: /^(NOT_AVAILABLE|TIMEOUT)$/ },
    'the first metadata refresh has ended',
  );
  await using hasty = client.producer({ deliveryTimeoutMs: 50 });
  await assert.rejects(hasty.send('slow', 'y'), { code: 'NOT_AVAILABLE', outcomeUnknown: false });
  cluster.version = version;
  await sent;
  assert.deepEqual(await valuesOf(cluster.url, 'slow'), ['x']);
});
