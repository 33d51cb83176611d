/** What Kafka clients see of a tiered topic. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { DescribeLogDirs, ListOffsets } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import kafkajs from 'kafkajs';
import { storeDirectory } from '../backup/cluster.ts';
import { connectWire, errorOf } from '../kafka/testing/wire-client.ts';
import { breakStore, corrupt, createOld, startCluster } from './testing/old-records.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const store = stack.use(storeDirectory());
const fleet = stack.use(await startCluster(store.path, 2));
const wire = stack.use(await connectWire(fleet.url));
const kafka = new kafkajs.Kafka({ brokers: fleet.kafkaBrokers, logLevel: kafkajs.logLevel.NOTHING });
const longPoll = { minBytes: 1, maxWaitMs: 20_000 };
const valuesOf = (records) => records.map(({ value }) => String(value).slice(0, 30));

async function offsetAt(name: string, timestamp: number, partitionIndex = 0) {
  const { topics } = await wire.call(ListOffsets, {
    topics: [{ name, partitions: [{ partitionIndex, timestamp: BigInt(timestamp) }] }],
  });
  const [result] = topics[0].partitions;
  assert.equal(errorOf(result), 'NONE');
  // Without a leader epoch, a client never sends OffsetForLeaderEpoch.
  assert.equal(result.leaderEpoch, -1);
  return Number(result.offset);
}

test('ListOffsets finds times and the bounds of both tiers, and DescribeLogDirs counts local bytes', async () => {
  const { all } = await createOld(fleet, 'offsets', { timeOf: (index) => (index === 6 ? 100 : index) });
  const special = (partition) => Array.fromAsync([-1, -2, -3, -4, -5], (time) => offsetAt('offsets', time, partition));
  const { results } = await wire.call(DescribeLogDirs, { topics: [{ topic: 'offsets', partitions: [0] }] });
  assert.ok(results[0].topics[0].partitions[0].partitionSize <= 8192n);
  assert.deepEqual(await special(1), [0, 0, -1, 0, -1]);
  const found = await waitFor('the tiers to meet', async () => {
    const offsets = await special(0);
    return offsets[3] >= 26 && offsets[3] === offsets[4] + 1 && offsets;
  });
  assert.deepEqual(found.slice(0, 3), [30, 0, 12]);
  assert.equal(await offsetAt('offsets', all[3].timestampMs), 6);
  assert.equal(await offsetAt('offsets', all[14].timestampMs), 12);
  await fleet.client.admin.deleteRecords([{ topic: 'offsets', partition: 0, beforeOffset: 30 }]);
  assert.deepEqual(await special(0), [30, 30, -1, 30, -1]);
});

for (const isolationLevel of [0, 1]) {
  test(`fetches that do not wait read every old record at isolation level ${isolationLevel}`, async () => {
    const topic = `level-${isolationLevel}`;
    const { all, committed } = await createOld(fleet, topic);
    const read = [];
    await waitFor('the last record', async () => {
      const { error, records } = await wire.fetch(topic, Number(read.at(-1)?.offset ?? -1) + 1, { isolationLevel });
      assert.equal(error, 'NONE');
      read.push(...records);
      return Number(read.at(-1)?.offset) === all.at(-1).offset;
    });
    assert.deepEqual(valuesOf(read), valuesOf(isolationLevel === 0 ? all : committed));
  });
}

// With two old partitions, one shares the live partition's leader and the other does not.
for (const fault of ['is down', 'hangs']) {
  test(`while the store ${fault}, KafkaJS reads its live partition, and then the old ones`, async (t) => {
    const topic = fault.replace(' ', '-');
    const { committed } = await createOld(fleet, topic, { old: 2 });
    using outage = breakStore(fault);
    const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 200 });
    t.after(() => consumer.disconnect());
    const seen = [[], [], []];
    const startMs = performance.now();
    let fetches = 0;
    consumer.on(consumer.events.FETCH, () => void fetches++);
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ eachMessage: async ({ partition, message }) => void seen[partition].push(message) });
    await using producer = fleet.client.producer();
    for (let count = 1; count <= 3; count++) {
      await producer.send({ topic, partition: 2, value: 'live' });
      await waitFor('the live record', () => seen[2].length === count);
    }
    await waitFor('idle fetches', () => fetches >= 6);
    assert.ok(fetches <= 4 + (performance.now() - startMs) / 150, `${fetches} fetches`);
    outage[Symbol.dispose]();
    await waitFor('the old records', () => seen.flat().length >= 3 + 2 * committed.length);
    assert.deepEqual(seen.slice(0, 2).map(valuesOf), [committed, committed].map(valuesOf));
  });
}

test('an outage is a retriable error, and a corrupt object is not', async () => {
  const { all } = await createOld(fleet, 'errors');
  const fetchError = async () => (await wire.fetch('errors', 0, longPoll)).error;
  corrupt(store.path, all[0].value);
  using outage = breakStore('is down');
  assert.equal(await fetchError(), 'KAFKA_STORAGE_ERROR');
  outage[Symbol.dispose]();
  await waitFor('the corruption', async () => (await fetchError()) === 'CORRUPT_MESSAGE');
});
