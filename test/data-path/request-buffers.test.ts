/** Fresh memory for every large request would trigger a full garbage collection every few megabytes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { startFleet } from '@fleetmq/testkit';

test('the gateway and the broker reuse the memory of large produce requests', async (t) => {
  const settings = { broker: { 'limits.tail-bytes': 0 } };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, settings, topics: { large: {} } });
  await using producer = fleet.client.producer();
  const allocate = t.mock.method(Buffer, 'allocUnsafeSlow');
  const values = Array.from({ length: 40 }, (_, i) => String(i).padEnd(200_000, '.'));
  for (const value of values) await producer.send('large', value);
  const large = allocate.mock.calls.filter(({ arguments: [length] }) => length >= 200_000).length;
  assert.ok(large > 0 && large <= 10, `${large} allocations`);
  const consumer = fleet.client.consumer({ topic: 'large', from: 'earliest', until: 'end', value: codec.string });
  assert.deepEqual(await Array.fromAsync(consumer, ({ value }) => value), values);
});
