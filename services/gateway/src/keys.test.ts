/** Reads by key from brokers that have no key index, as during an upgrade. test/end-users has the end-to-end tests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { KeyService } from '@fleetmq/gen/client/keys';
import { first, record, startBench, texts } from './testing/gateway-bench.ts';

test('the gateway scans the log instead, up to keys.search-records, and refuses History', async () => {
  await using bench = await startBench({}, undefined, { keys: { 'search-records': 10 } });
  bench.cluster.createTopic('t', [1]);
  await bench.settled();
  const keyOf = (index) => Buffer.from(index % 8 === 0 ? 'ann' : 'bob');
  bench.cluster.logs.append(
    first,
    Array.from({ length: 30 }, (_, index) => ({ ...record(String(index)), key: keyOf(index) })),
  );
  const stub = createClient(KeyService, bench.transport);
  const read = { topic: 't', selection: { keys: [Buffer.from('ann')] } };
  const { offsets, partial } = await stub.findLast({ ...read, partitions: [0], count: 5 });
  assert.deepEqual([offsets, partial], [[24n], true]);
  const values = [];
  for await (const { partitions } of stub.subscribeKeys({ ...read, partitions: [{}] })) {
    values.push(...texts(partitions));
    if (values.length >= 4) break;
  }
  assert.deepEqual(values, ['0', '8', '16', '24']);
  await assert.rejects(stub.history(read), /history needs brokers of release 0.6.0/);
});
