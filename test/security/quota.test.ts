/** Quotas on real listeners. packages/security/gate tests the exact delays on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLaneTransport } from '@fleetmq/shared/runtime';
import { startFleet } from '@fleetmq/testkit';
import { clientListeners, clientsOf, recordFor, startAccessCluster } from './testing/access-cluster.ts';

/** Sends 100 seconds' worth of the quota, and returns the outcome of one more request. */
async function overdraw({ producer }, clientId = ''): Promise<string> {
  const request = { ...recordFor('orders', 'x'.repeat(100_000)), clientId };
  assert.equal((await producer.produce(request, { timeoutMs: 2_000 })).errorMessage, '');
  return producer.produce(request, { timeoutMs: 2_000 }).then(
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
