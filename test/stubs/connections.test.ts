/** How stock grpc-js channels share connections, and what they see when a connection reaches its maximum age. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
import { status } from '@grpc/grpc-js';
import { recordsWith, stubsOf } from './testing/stubs.ts';

const topicPartition = { topic: 'orders', partition: 0 };
const write = { topicPartition, records: recordsWith(['tea']), acks: 'ACK_ALL' };

function startWith(gateway, options = {}) {
  const settings = { gateway, broker: { 'groups.partitions': 1 } };
  return startFleet({ controllers: 1, brokers: 1, topics: { orders: { partitions: 1 } }, settings, ...options });
}

test('a write waits behind the subscriptions of another channel, unless it has a local subchannel pool', async () => {
  await using fleet = await startWith({ 'limits.streams-per-connection': 1 });
  const byDefault = { 'grpc.use_local_subchannel_pool': 0 };
  using reading = stubsOf(fleet.url, byDefault);
  using sharing = stubsOf(fleet.url, byDefault);
  using separate = stubsOf(fleet.url, { 'grpc.use_local_subchannel_pool': 1 });
  await separate.Produce(write);
  const subscription = reading.Subscribe({ partitions: [{ topicPartition, start: { offset: 0 } }] });
  await once(
    subscription.on('error', () => undefined),
    'data',
  );
  await assert.rejects(sharing.Produce(write, { deadline: Date.now() + 500 }), { code: status.DEADLINE_EXCEEDED });
  assert.equal((await separate.Produce(write)).errorCode, 'OK');
  subscription.cancel();
});

test("the maximum age ends a member's subscription with OK, keeps it in its group, and fails no write", async () => {
  await using fleet = await startWith({ 'limits.connection-age-ms': '1s' });
  using rpc = stubsOf(fleet.url);
  const groupId = 'baristas';
  const { memberId, ...joined } = await rpc.JoinGroup({ groupId, topics: ['orders'] });
  let { memberEpoch } = joined;
  let connections = 0;
  let written = 0;
  const writers = Array.from({ length: 8 }, async () => {
    for (; connections < 3; written++) assert.equal((await rpc.Produce(write)).errorCode, 'OK');
  });
  const member = async () => {
    for (; connections < 3; connections++) {
      for await (const response of rpc.Subscribe({ groupId, memberId, memberEpoch }))
        memberEpoch = response.memberEpoch || memberEpoch;
    }
  };
  await Promise.all([member(), ...writers]);
  const { members } = await rpc.DescribeGroup({ groupId });
  assert.deepEqual(
    members.map((each) => each.memberId),
    [memberId],
  );
  assert.equal((await rpc.Produce(write)).offset, written, 'each write is stored once');
});

test("over TLS, the project's own client reads every record across connections", async () => {
  await using fleet = await startWith({ 'limits.connection-age-ms': '1s' }, { secure: true });
  const producer = fleet.client.producer();
  const value = 'x'.repeat(100_000);
  const endMs = performance.now() + 2_500;
  let offset = 0;
  await producer.send('orders', value);
  for await (const record of fleet.client.consumer({ topic: 'orders', from: 'earliest' })) {
    assert.deepEqual([record.offset, record.value.length], [offset++, value.length]);
    if (performance.now() > endMs) break;
    await producer.send('orders', value);
  }
});

test('an age below one second is refused', async () => {
  await assert.rejects(startWith({ 'limits.connection-age-ms': '10ms' }), /connection-age-ms.*at least 1s, or 0/);
});
