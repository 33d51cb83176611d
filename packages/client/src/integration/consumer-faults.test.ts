/** Consumers with broken streams, brokers that crash or return errors, and slow applications. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec, connect } from '../node.ts';
import { turn } from '../testing/background.ts';
import { fill, numbers, readAll } from '../testing/consumer.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

test('neither duplicates nor skips records when streams break, leaders move and brokers return errors', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 4 }, brokers: 3 });
  await using client = await connect({ brokers: [cluster.broker(1), cluster.broker(2)] });
  for (let partition = 0; partition < 4; partition++) await fill(client, 't', numbers(0, 60), partition);
  cluster.answersPerStream = 2;
  cluster.batchesPerAnswer = 2;
  let looks = 0;
  cluster.onSubscribe = (topic, partition) => {
    looks++;
    if (looks === 7) cluster.moveLeader(topic, 0, 3);
    if (looks === 11) cluster.moveLeader(topic, 1, 3);
    return looks % 5 === 0 && looks < 30 ? (partition % 2 === 0 ? 'NOT_AVAILABLE' : 'CORRUPT_LOG') : undefined;
  };
  const seen: string[][] = [[], [], [], []];
  for await (const record of client.consumer({ topic: 't', from: 'earliest', until: 'end', value: codec.string })) {
    assert.equal(record.offset, seen[record.partition]?.length);
    seen[record.partition]?.push(record.value as string);
  }
  for (const values of seen) assert.deepEqual(values, numbers(0, 60));
});

test('follows new records, and fails over to the next leader when a broker dies', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 1 } });
  await using client = await connect({ brokers: [cluster.broker(1), cluster.broker(2)] });
  const consumer = client.consumer({ topic: 't', from: 'earliest', value: codec.string, heartbeatMs: 100 });
  const records = consumer[Symbol.asyncIterator]();
  await fill(client, 't', ['a']);
  assert.equal((await records.next()).value?.value, 'a');
  const second = records.next();
  await cluster.stopBroker(1);
  cluster.moveLeader('t', 0, 2);
  await fill(client, 't', ['b']);
  assert.equal((await second).value?.value, 'b');
  await records.return?.();
});

test('a slow reader applies backpressure to the server', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const value = 'x'.repeat(50_000);
  await fill(
    client,
    't',
    Array.from({ length: 200 }, () => value),
  );
  cluster.batchesPerAnswer = 1;
  let highest = 0;
  cluster.onSubscribe = (_topic, _partition, offset) => {
    highest = Math.max(highest, offset);
    return undefined;
  };
  const consumer = client.consumer({ topic: 't', from: 'earliest', until: 'end', maxBytesInFlight: 300_000 });
  let count = 0;
  for await (const { offset } of consumer) {
    if (count++ % 5 === 0) await new Promise((resolve) => setImmediate(resolve));
    if (offset === 4) assert.ok(highest < 150, `the server was asked for offset ${highest}`);
  }
  assert.equal(count, 200);
});

test('fails with the last error if a partition is unavailable for too long', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ brokers: [cluster.broker(1)] });
  cluster.onSubscribe = () => 'NOT_AVAILABLE';
  await assert.rejects(readAll(client, { topic: 't', from: 'earliest', unavailableTimeoutMs: 300 }), {
    code: 'NOT_AVAILABLE',
  });
});

test('an idle partition survives errors that are days apart', async () => {
  await using cluster = await FakeCluster.start();
  let aheadMs = 0;
  const clock = { monotonicMs: () => performance.now() + aheadMs, wallMs: () => Date.now() };
  await using client = await connect({ url: cluster.url, clock });
  let looks = 0;
  const days = Promise.withResolvers<void>();
  cluster.onSubscribe = () => {
    // The responses between errors contain no records.
    if (++looks % 4 !== 0 || looks > 12) return undefined;
    if (looks === 12) days.resolve();
    aheadMs += 86_400_000;
    return 'TIMEOUT';
  };
  const consumer = client.consumer({ topic: 't', from: 'earliest', value: codec.string, heartbeatMs: 100 });
  const records = consumer[Symbol.asyncIterator]();
  const first = records.next();
  await Promise.race([days.promise, first]);
  await using other = await connect({ url: cluster.url });
  await fill(other, 't', ['a']);
  assert.equal((await first).value?.value, 'a');
  await records.return?.();
});

test('a fatal error stops fetching, even while the application is still processing earlier records', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 2 } });
  await using client = await connect({ url: cluster.url });
  await fill(client, 't', numbers(0, 400), 0);
  cluster.batchesPerAnswer = 1;
  const refused = Promise.withResolvers<void>();
  let highest = 0;
  cluster.onSubscribe = (_topic, partition, offset) => {
    highest = Math.max(highest, offset);
    if (partition === 0 || highest < 20) return undefined;
    refused.resolve();
    // A server ends a stream that has no partitions left.
    cluster.answersPerStream = 1;
    return 'UNAUTHORIZED';
  };
  const consumer = client.consumer({ topic: 't', from: 'earliest', maxBytesInFlight: 1 });
  const records = consumer[Symbol.asyncIterator]();
  for (let offset = 0; offset < 20; offset++) await records.next();
  await refused.promise;
  for (let turns = 0; turns < 300; turns++) await turn();
  assert.ok(highest < 50 && cluster.subscriptions < 5, `${highest}, ${cluster.subscriptions} subscriptions`);
  const readOn = async (): Promise<void> => {
    while ((await records.next()).done !== true);
  };
  await assert.rejects(readOn(), { code: 'UNAUTHORIZED' });
});
