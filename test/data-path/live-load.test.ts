/** Counts what keyed records on many partitions cost the servers while a consumer keeps up with them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { startFleet } from '@fleetmq/testkit';
import { JournaledFile } from '../../packages/log/src/journal/journaled-disk.ts';

const [recordsPerRequest, recordBytes] = [300, 1_000];

test('a live consumer causes no disk reads, and the brokers reuse their memory', async (t) => {
  const settings = { broker: { 'limits.tail-bytes': '1 MiB', 'broker.scrub-bytes-per-second': 0 } };
  const topics = { live: { partitions: 50, replicationFactor: 2 } };
  await using fleet = await startFleet({ controllers: 1, brokers: 2, settings, topics });
  await using producer = fleet.client.producer();
  await using consumer = fleet.client.consumer({ topic: 'live', from: 'earliest', value: codec.string });
  const received = consumer[Symbol.asyncIterator]();
  let sent = 0;
  const pass = async (requests: number): Promise<void> => {
    for (let request = 0; request < requests; request++) {
      const keys = Array.from({ length: recordsPerRequest }, () => `key-${sent++}`);
      const values = keys.map((key) => key.padEnd(recordBytes, '.'));
      await producer.send(keys.map((key, index) => ({ topic: 'live', key, value: values[index] })));
      const missing = new Set(values);
      while (missing.size > 0) assert.ok(missing.delete((await received.next()).value.value));
    }
  };
  await pass(15);

  const read = t.mock.method(JournaledFile.prototype, 'read');
  const allocate = t.mock.method(Buffer, 'allocUnsafeSlow');
  await pass(40);
  // The client runs in this process too, and does not pool what it receives.
  const pooled = allocate.mock.calls.filter(({ stack }) => stack.stack.includes('BufferPool'));
  const allocated = pooled.reduce((sum, { arguments: [length] }) => sum + length, 0);
  assert.equal(read.mock.callCount(), 0);
  // The pools grow whenever a disk falls further behind. Without reuse, each replica would allocate every byte.
  assert.ok(allocated < 40 * recordsPerRequest * recordBytes, `${allocated} bytes were allocated`);

  await using late = fleet.client.consumer({ topic: 'live', from: 'earliest' });
  await late[Symbol.asyncIterator]().next();
  assert.notEqual(read.mock.callCount(), 0, 'old records are read from the disk');
});
