/** How a consumer retries failures, and how much load the retries put on servers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../node.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { connect as connectWeb } from '../web.ts';

test('a subscription that fails at a gateway triggers no metadata lookups', async () => {
  const names = Array.from({ length: 20 }, (_, n) => `t${n}`);
  await using cluster = await FakeCluster.start({ topics: Object.fromEntries(names.map((name) => [name, 1])) });
  await using client = await connect({ url: cluster.url });
  await using consumer = client.consumer({ topics: names, from: 'earliest' });
  await consumer.start();
  const { looks } = cluster;
  const failed = Promise.withResolvers<void>();
  let refusals = 0;
  cluster.onSubscribe = () => {
    if (refusals++ === 100) failed.resolve();
    return 'TIMEOUT';
  };
  await failed.promise;
  assert.equal(cluster.looks, looks);
});

test('partitions that fail together are retried together', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 300 } });
  let subscriptions = 0;
  const fetch = (input: string | URL | Request, init?: RequestInit): Promise<Response> => {
    if (String(input).endsWith('/Subscribe')) subscriptions++;
    return globalThis.fetch(input, init);
  };
  await using client = await connectWeb({ url: cluster.url, fetch });
  await using consumer = client.consumer({ topic: 't', from: 'earliest' });
  await consumer.start();
  const attempts = new Map<number, number>();
  const failed = Promise.withResolvers<void>();
  cluster.onSubscribe = (_topic, partition) => {
    attempts.set(partition, (attempts.get(partition) ?? 0) + 1);
    if (attempts.get(partition) === 8) failed.resolve();
    return 'TIMEOUT';
  };
  await failed.promise;
  assert.ok(subscriptions <= 24, `${subscriptions} subscriptions for 8 attempts`);
});

test('retries of a failing partition do not interrupt the stream of the others', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 2 } });
  await using client = await connect({ url: cluster.url });
  await using consumer = client.consumer({ topic: 't', from: 'earliest' });
  const looks = [0, 0];
  const failed = Promise.withResolvers<void>();
  cluster.onSubscribe = (_topic, partition) => {
    looks[partition] = (looks[partition] ?? 0) + 1;
    if (looks[1] === 12) failed.resolve();
    return partition === 1 ? 'TIMEOUT' : undefined;
  };
  await consumer.start();
  await failed.promise;
  // The count includes one check per heartbeat.
  assert.ok((looks[0] ?? 0) < 10, `${looks}`);
});
