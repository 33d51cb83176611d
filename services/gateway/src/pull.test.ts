/** Counts the calls that Pull makes to brokers. test/messages has the end-to-end tests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { benchWithTopic, first, record, second } from './testing/gateway-bench.ts';

test('small calls within large batches share one fetch', async () => {
  await using bench = await benchWithTopic();
  const stub = createClient(MessageService, bench.transport);
  for (const target of [first, second]) bench.cluster.logs.append(target, Array(100).fill(record('x'.repeat(1000))));
  let { cursor } = await stub.pull({ topic: 't', maxMessages: 10 });
  const countCalls = () => [1, 2].map((id) => bench.cluster.broker(id).calls.length);
  const before = countCalls();
  for (let call = 1; call < 20; call++) {
    const response = await stub.pull({ topic: 't', maxMessages: 10, cursor });
    const [{ partition, offset }] = response.messages;
    assert.deepEqual([response.messages.length, partition, Number(offset)], [10, call % 2, 10 * Math.floor(call / 2)]);
    cursor = response.cursor;
  }
  assert.deepEqual(countCalls(), before);
});

test('many waiting calls share their polls, and each gets the message', async () => {
  await using bench = await benchWithTopic();
  const stub = createClient(MessageService, bench.transport);
  const { cursor } = await stub.pull({ topic: 't', wait: {} });
  const pulls = Array.from({ length: 120 }, () => stub.pull({ topic: 't', cursor, wait: { seconds: 30n } }));
  // This call is behind the others on the connection.
  await stub.pull({ topic: 't', cursor, wait: { nanos: 1e8 } });
  bench.cluster.logs.append(first, [record('x')]);
  for (const { messages } of await Promise.all(pulls)) assert.equal(messages.length, 1);
  const { length } = bench.cluster.broker(1).calls;
  assert.ok(length < 60, `${length} calls`);
});

test('a reader of a compacted topic gets nothing from the cache that is older than half of delete.retention.ms', async () => {
  await using bench = await benchWithTopic();
  bench.cluster.createTopic('state', [1], { 'cleanup.policy': 'compact', 'delete.retention.ms': '0' });
  await bench.settled();
  const stub = createClient(MessageService, bench.transport);
  const state = { topic: 'state', partition: 0 };
  bench.cluster.logs.append(state, [record('before compaction')]);
  await stub.pull({ topic: 'state' });
  bench.cluster.logs.log(state)[0].records[0] = record('after');
  const { messages } = await stub.pull({ topic: 'state' });
  assert.equal(new TextDecoder().decode(messages[0].data), 'after');
});
