/** A consumer's position: pauses, seeks, and offsets that are out of range. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec, connect } from '../node.ts';
import { turn } from '../testing/background.ts';
import { fill, numbers, readAll } from '../testing/consumer.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

test('pause, resume and seek take effect with the very next record', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 2 } });
  await using client = await connect({ url: cluster.url });
  await fill(client, 't', numbers(0, 20), 0);
  await fill(client, 't', numbers(100, 120), 1);
  await using consumer = client.consumer({ topic: 't', from: 'earliest', value: codec.string });
  await consumer.start();
  const records = consumer[Symbol.asyncIterator]();
  const next = async () => (await records.next()).value as { partition: number; value: string | null };
  consumer.pause([{ topic: 't', partition: 1 }]);
  for (const value of numbers(0, 8)) assert.equal((await next()).value, value);
  assert.equal(consumer.position('t', 0), 8);
  await consumer.seek({ topic: 't', partition: 0 }, 3);
  for (const value of numbers(3, 6)) assert.equal((await next()).value, value);
  consumer.pause();
  consumer.resume([{ topic: 't', partition: 1 }]);
  for (const value of numbers(100, 120)) assert.equal((await next()).value, value);
  consumer.resume();
  for (const value of numbers(6, 20)) assert.equal((await next()).value, value);
  await consumer.seek({ topic: 't', partition: 1 }, 'earliest');
  assert.equal((await next()).value, 'v100');
  assert.throws(() => consumer.pause([{ topic: 't', partition: 9 }]), { code: 'INVALID_REQUEST' });
});

test('pausing around each record delivers every record once and in order, without reopening the stream', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 2 } });
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer({ compression: 'lz4', batchRecords: 7 });
  const sent = Array.from({ length: 40 }, (_, value) => ({ topic: 't', value: `${value}`, partition: value % 2 }));
  await producer.send(sent);
  const consumer = client.consumer({ topic: 't', from: 'earliest', until: { count: 40 }, value: codec.string });
  const seen: number[][] = [[], []];
  for await (const record of consumer) {
    consumer.pause([record]);
    seen[record.partition]?.push(Number(record.value));
    await turn();
    if (record.offset % 3 > 0) consumer.resume();
    else queueMicrotask(() => consumer.resume());
  }
  assert.deepEqual(
    seen,
    [0, 1].map((first) => Array.from({ length: 20 }, (_, index) => 2 * index + first)),
  );
  assert.equal(cluster.subscriptions, 1);
});

test('a long pause stops fetching, and the partition resumes where it stopped', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 2 } });
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer({ batchRecords: 2 });
  const sendTo = (partition: number, values: readonly string[]) =>
    producer.send(values.map((value) => ({ topic: 't', value, partition })));
  await sendTo(0, ['a', 'b', 'c', 'd']);
  const consumer = client.consumer({ topic: 't', from: 'earliest', value: codec.string });
  const records = consumer[Symbol.asyncIterator]();
  assert.equal((await records.next()).value?.value, 'a');
  consumer.pause([{ topic: 't', partition: 0 }]);
  const { subscriptions } = cluster;
  await sendTo(1, ['x']);
  assert.equal((await records.next()).value?.value, 'x');
  while (cluster.subscriptions === subscriptions) await turn();
  await sendTo(0, ['e']);
  await sendTo(1, ['y']);
  assert.equal((await records.next()).value?.value, 'y');
  consumer.resume();
  const rest: unknown[] = [];
  while (rest.length < 4) rest.push((await records.next()).value?.value);
  assert.deepEqual(rest, ['b', 'c', 'd', 'e']);
  await records.return?.();
});

test('an offset out of range follows the policy', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await fill(client, 't', numbers(0, 20));
  assert.deepEqual(
    (await client.admin.deleteRecords([{ topic: 't', partition: 0, beforeOffset: 10 }])).map(({ offset }) => offset),
    [10],
  );
  const until = 20;
  const low = { assignment: [{ topic: 't', partition: 0 }], from: 0, until };
  await assert.rejects(readAll(client, low), { code: 'OFFSET_OUT_OF_RANGE', message: /outOfRange/ });
  assert.deepEqual(await readAll(client, { ...low, outOfRange: 'earliest' }), numbers(10, 20));
  assert.deepEqual(await readAll(client, { ...low, outOfRange: 'latest' }), []);
});

test('a seek to the `until` offset ends a waiting consumer', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const consumer = client.consumer({ topic: 't', from: 'earliest', until: 10 });
  const next = consumer[Symbol.asyncIterator]().next();
  await consumer.seek({ topic: 't', partition: 0 }, 10);
  assert.equal((await next).done, true);
});

test("a consumer from 'latest' reads all remaining records if retention passes its start offset", async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await fill(client, 't', numbers(0, 5));
  const consumer = client.consumer({ topic: 't', from: 'latest', until: { count: 10 }, value: codec.string });
  await consumer.start();
  consumer.pause();
  while (cluster.subscriptions === 0 || cluster.openSubscriptions > 0) await turn();
  await fill(client, 't', numbers(5, 25));
  await client.admin.deleteRecords([{ topic: 't', partition: 0, beforeOffset: 15 }]);
  consumer.resume();
  await fill(client, 't', ['later']);
  const values: (string | null)[] = [];
  for await (const { value } of consumer) if (values.push(value) === 10 || value === 'later') break;
  assert.deepEqual(values, numbers(15, 25));
});
