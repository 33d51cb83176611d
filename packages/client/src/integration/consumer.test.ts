import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { codec, connect } from '../node.ts';
import { fill, numbers, readAll } from '../testing/consumer.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

for (const entrance of ['gateway', 'brokers'] as const) {
  test(`supports every kind of \`from\` and \`until\`, and stops automatically, via ${entrance}`, async () => {
    await using cluster = await FakeCluster.start({ topics: { t: 2 } });
    await using client = await connect(
      entrance === 'gateway' ? { url: cluster.url } : { brokers: [cluster.broker(1)] },
    );
    await fill(client, 't', numbers(0, 12));
    const at0 = { assignment: [{ topic: 't', partition: 0 }] };
    assert.deepEqual(await readAll(client, { topic: 't', from: 'earliest', until: 'end' }), numbers(0, 12));
    assert.deepEqual(await readAll(client, { ...at0, from: 3, until: 8 }), numbers(3, 8));
    assert.deepEqual(await readAll(client, { ...at0, from: 'earliest', until: { count: 7 } }), numbers(0, 7));
    assert.deepEqual(await readAll(client, { ...at0, from: 'latest', until: 'end' }), []);
    // Timestamps resolve to batches, and the batch with v5 to v9 is the first to reach 7,000 ms.
    assert.deepEqual(await readAll(client, { ...at0, from: new Date(7000), until: 'end' }), numbers(5, 12));
    assert.deepEqual(await readAll(client, { ...at0, from: 'earliest', until: new Date(7000) }), numbers(0, 5));
    assert.deepEqual(await readAll(client, { topics: ['t'], from: 'earliest', until: { count: 0 } }), []);
  });
}

test('batches come with their partition, next offset and high watermark', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await fill(client, 't', numbers(0, 12));
  const consumer = client.consumer({ topic: 't', from: 2, until: 11, value: codec.string });
  const got = [];
  for await (const { partition, nextOffset, highWatermark, records } of consumer.batches()) {
    got.push([partition, nextOffset, highWatermark, records.map(({ offset }) => offset)]);
  }
  assert.deepEqual(got, [
    [0, 5, 12, [2, 3, 4]],
    [0, 10, 12, [5, 6, 7, 8, 9]],
    [0, 11, 12, [10]],
  ]);
});

test('a record shows its fields when it is logged or converted to JSON', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 1 } });
  await using client = await connect({ url: cluster.url });
  await client.producer().send('t', '{"n":1}', { key: 'k', timestamp: 5 });
  const options = { topic: 't', from: 'earliest', until: 'end' } as const;
  for await (const record of client.consumer({ ...options, key: codec.string, value: codec.json() })) {
    const fields = { topic: 't', partition: 0, offset: 0, timestampMs: 5, key: 'k', value: { n: 1 }, headers: [] };
    assert.deepEqual(JSON.parse(JSON.stringify(record)), fields);
    assert.equal(inspect(record), inspect(fields));
  }
  for await (const record of client.consumer({ ...options, key: codec.json() })) {
    assert.throws(() => record.key, SyntaxError);
    assert.match(inspect(record), /offset: 0,.*keyBytes: Uint8Array/s);
  }
});

test('a poll returns all buffered batches across partitions, and each record once', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 4 } });
  await using client = await connect({ url: cluster.url });
  for (let partition = 0; partition < 4; partition++) await fill(client, 't', numbers(0, 20), partition);
  const seen: string[][] = [[], [], [], []];
  let polls = 0;
  let batches = 0;
  for await (const poll of client
    .consumer({ topic: 't', from: 'earliest', until: 'end', value: codec.string })
    .polls()) {
    polls++;
    assert.ok(poll.length > 0);
    for (const { partition, records, nextOffset } of poll) {
      batches++;
      assert.equal(records.at(-1)?.offset, nextOffset - 1);
      for (const { value } of records) seen[partition]?.push(value as string);
    }
  }
  for (const values of seen) assert.deepEqual(values, numbers(0, 20));
  assert.ok(polls < batches, `${polls} polls of ${batches} batches`);
});

test('delivers no buffered records after an abort or close', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await fill(client, 't', numbers(0, 20));
  const abort = new AbortController();
  const offsets: number[] = [];
  const aborted = (async () => {
    for await (const { offset } of client.consumer({ topic: 't', from: 'earliest', signal: abort.signal })) {
      offsets.push(offset);
      if (offset === 2) abort.abort();
    }
  })();
  await assert.rejects(aborted, { code: 'CANCELLED' });
  const closing = client.consumer({ topic: 't', from: 'earliest' });
  for await (const { offset } of closing) {
    offsets.push(offset);
    if (offset === 1) void closing.close();
  }
  assert.deepEqual(offsets, [0, 1, 2, 0, 1]);
});

test('leaving the loop, aborting the signal and a fatal error each end the consumer', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await fill(client, 't', numbers(0, 10));
  for await (const record of client.consumer({ topic: 't', from: 'earliest' })) {
    if (record.offset === 3) break;
  }
  const abort = new AbortController();
  const aborted = (async () => {
    for await (const { offset } of client.consumer({ topic: 't', from: 'earliest', signal: abort.signal })) {
      if (offset === 9) setImmediate(() => abort.abort());
    }
  })();
  await assert.rejects(aborted, { code: 'CANCELLED' });
  cluster.onSubscribe = () => 'UNAUTHORIZED';
  await assert.rejects(readAll(client, { topic: 't', from: 'earliest' }), { code: 'UNAUTHORIZED' });
  await assert.rejects(readAll(client, { topic: 'nope', from: 'earliest' }), { code: 'TOPIC_NOT_FOUND' });
});

test('a closed consumer removes its listeners from a long-lived signal', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const { signal } = new AbortController();
  for (const options of [{ topic: 't' }, { topic: 't', group: 'g' }]) {
    await client.consumer({ ...options, signal }).close();
    assert.deepEqual(getEventListeners(signal, 'abort'), []);
  }
});

test('rejects invalid options and a second loop immediately', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  assert.throws(() => client.consumer({ group: '', topic: 't' }), { code: 'INVALID_REQUEST' });
  assert.throws(() => client.consumer({ group: 'g', topics: [] }), { code: 'INVALID_REQUEST' });
  assert.throws(() => client.consumer({ group: 'g', topic: 't', rebalanceTimeoutMs: 1 }), { code: 'INVALID_CONFIG' });
  assert.throws(() => client.consumer({}), { code: 'INVALID_REQUEST' });
  assert.throws(() => client.consumer({ topic: 't', topics: ['u'] }), { code: 'INVALID_REQUEST' });
  // Plain JavaScript callers can pass these values.
  const wrong: Record<string, unknown>[] = [
    { from: 'beginning' },
    { until: 'latest' },
    { until: { count: -1 } },
    { isolation: 'read_committed' },
    { outOfRange: 'earliest ' },
  ];
  for (const options of wrong) {
    const [name] = Object.keys(options);
    const message = name === 'from' ? /the position is "beginning", expected "earliest", "latest"/ : /is .+, expected/;
    assert.throws(() => client.consumer({ topic: 't', ...options }), { code: 'INVALID_REQUEST', message }, name);
  }
  const ofGroup = [{ topics: 't' }, { topic: 't', until: 17 }, { topic: 't', until: new Date() }] as object[];
  for (const options of [{ topics: 't' } as object, ...ofGroup.map((each) => ({ group: 'g', ...each }))]) {
    assert.throws(() => client.consumer(options), { code: 'INVALID_REQUEST' }, JSON.stringify(options));
  }
  const idle = { eachMessage: () => undefined, deadLetterTopic: 'all-of-it' } as never;
  await assert.rejects(client.consumer({ group: 'g', topic: 't' }).run(idle), { message: /eachRecord is undefined/ });
  const consumer = client.consumer({ topic: 't', until: 'end' });
  for await (const _ of consumer) assert.fail();
  assert.throws(() => consumer[Symbol.asyncIterator](), { message: /one loop/ });
});

test('rejects an invalid duration immediately instead of hanging', async () => {
  await using cluster = await FakeCluster.start();
  const { url } = cluster;
  await using client = await connect({ url });
  const refused = { code: 'INVALID_CONFIG' };
  const times = [0, Number.NaN, Number.POSITIVE_INFINITY];
  for (const ms of times) {
    await assert.rejects(connect({ url, timeoutMs: ms }), refused);
    assert.throws(() => client.consumer({ topic: 't', discoverMs: ms }), refused);
    assert.throws(() => client.transactionalProducer({ transactionalId: 'id', transactionTimeoutMs: ms }), refused);
  }
  assert.throws(() => client.transactionalProducer({ transactionalId: '' }), refused);
  assert.throws(() => client.transactionalProducer({ transactionalId: 'id', lingerMs: -1 }), refused);
  await cluster.stopBroker(1);
  await using lost = await connect({ brokers: cluster.broker(1), ping: false });
  await assert.rejects(lost.ping({ timeoutMs: Number.NaN }), { code: 'INVALID_REQUEST' });
});

test('workers that share an iterator get each record once and in order, and all stop when it ends', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const consumer = client.consumer({ topic: 't', from: 'earliest', value: codec.string });
  const records = consumer[Symbol.asyncIterator]();
  const seen: string[] = [];
  const all = Promise.withResolvers<void>();
  const work = async (): Promise<void> => {
    for (let next = await records.next(); next.done !== true; next = await records.next()) {
      if (seen.push(next.value.value as string) === 40) all.resolve();
    }
  };
  // The workers wait before any record exists, and again after all are read.
  const workers = Promise.all([work(), work(), work()]);
  await fill(client, 't', numbers(0, 40));
  await all.promise;
  assert.deepEqual(seen, numbers(0, 40));
  await consumer.close();
  await workers;
});
