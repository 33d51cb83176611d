/** Quotas on real listeners. packages/security/gate tests the exact delays on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '@fleetmq/client/node';
import { createLaneTransport } from '@fleetmq/rpc';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { clientListeners, clientsOf, recordFor, startAccessCluster } from './testing/access-cluster.ts';

/** Sends 100 seconds' worth of the quota, and returns the outcome of one more request. */
async function overdraw({ producer }, clientId = ''): Promise<string> {
  const request = { ...recordFor('orders', 'x'.repeat(100_000)), clientId };
  assert.equal((await producer.produce(request, { timeoutMs: 60_000 })).errorMessage, '');
  return producer.produce(request, { timeoutMs: 120_000 }).then(
    () => 'OK',
    ({ code, message }) => `${code}: ${message}`,
  );
}

test("a user's quota throttles that user and client ID alone", async () => {
  await using cluster = await startAccessCluster();
  await cluster.createTopics('orders');
  await cluster.root.admin.setQuotas({ quotas: [{ user: 'alice', clientId: 'bulk', produceBytesPerSecond: 1_000n }] });
  const [alice, bob] = [await cluster.user('alice', 'WRITE topic'), await cluster.user('bob', 'WRITE topic')];
  for (const listener of clientListeners) {
    assert.equal(await overdraw(alice[listener], 'bulk'), 'LIMIT_EXCEEDED: user alice is over its produce quota');
    assert.equal(await overdraw(alice[listener], 'web'), 'OK');
    assert.equal(await overdraw(bob[listener], 'bulk'), 'OK');
  }
});

test('the default quota applies in open mode, and delays a fetch without losing its records', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: { partitions: 1 } } });
  await using transport = createLaneTransport({ baseUrl: fleet.url });
  const { admin, producer, consumer } = clientsOf(transport);
  await producer.produce(recordFor('orders', 'x'.repeat(150_000)));
  await admin.setQuotas({ quotas: [{ consumeBytesPerSecond: 100_000n }] });
  const startedAtMs = performance.now();
  for (let count = 0; count < 2; count++) {
    assert.equal((await consumer.fetchBatch({ topics: ['orders'] })).partitions[0].batches.length, 1);
  }
  assert.ok(performance.now() - startedAtMs >= 500, 'the second fetch waits for what the first took beyond the burst');
});

test('a subscription over its quota gets heartbeats with its cursor, and its records once the quota is raised', async () => {
  await using cluster = await startAccessCluster();
  await cluster.createTopics('orders');
  const alice = await cluster.user('alice', 'READ topic', 'WRITE topic');
  const setQuota = (consumeBytesPerSecond) =>
    cluster.root.admin.setQuotas({ quotas: [{ user: 'alice', consumeBytesPerSecond }] });
  await setQuota(10n);
  const write = () => alice.gateway.producer.produce(recordFor('orders', 'x'.repeat(100_000)));
  await write();
  const request = {
    partitions: [{ topicPartition: { topic: 'orders' }, start: { position: { case: 'offset', value: 0n } } }],
    heartbeatInterval: { nanos: 100_000_000 },
  };
  const closing = new AbortController();
  using _closing = { [Symbol.dispose]: () => closing.abort() };
  const streams = [];
  for (const listener of clientListeners) {
    await waitFor('the quota applies', async () => {
      const fetched = alice[listener].consumer.fetchBatch({ topics: ['orders'] }, { timeoutMs: 120_000 });
      return fetched.then(
        () => false,
        ({ code }) => code === 'LIMIT_EXCEEDED',
      );
    });
    const stream = alice[listener].consumer.subscribe(request, { signal: closing.signal })[Symbol.asyncIterator]();
    for (let count = 0; count < 3; count++) {
      const { partitions, cursor } = (await stream.next()).value;
      assert.deepEqual([partitions, cursor.length > 0], [[], true]);
    }
    streams.push(stream);
  }
  await setQuota(10_000_000n);
  for (const stream of streams) {
    const fetched = await waitFor('records', async () => (await stream.next()).value.partitions[0]);
    assert.equal(fetched.batches.length, 1);
  }
});

test('a producer over its quota is slowed or told to retry, and never times out', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: { partitions: 30 } } });
  await fleet.client.admin.quotas.set({ user: 'ANONYMOUS', produceBytesPerSecond: 40_000 });
  await using client = await connect({ url: fleet.url });
  const codes = new Set();
  const onRetry = ({ error }) => codes.add(error.code);
  await using producer = client.producer({ requestTimeoutMs: 1_000, compression: 'none', onRetry });
  // Small requests share a stream, on which the last one waits for longer than its timeout.
  const sent = [];
  for (let partition = 0; partition < 30; partition++) {
    sent.push(producer.send([{ topic: 'orders', partition, value: new Uint8Array(8_000) }]));
    await delay(5);
  }
  await Promise.all(sent);
  // A large request leaves a debt that the next small one cannot wait for.
  await producer.send('orders', new Uint8Array(200_000));
  await producer.send('orders', 'one coffee');
  assert.deepEqual([...codes], ['LIMIT_EXCEEDED']);
});
