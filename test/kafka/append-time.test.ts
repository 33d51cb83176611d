/** LogAppendTime on every path by which a timestamp is written or read. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Fetch, InitProducerId, ListOffsets, Produce } from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { restore, startBackedUp, storeDirectory } from '../backup/cluster.ts';
import { connectWire } from './testing/wire-client.ts';

const store = storeDirectory();
const fleet = await startBackedUp(store.path, {
  brokers: 2,
  broker: { 'broker.compaction-check-ms': '100ms', 'broker.retention-check-ms': '100ms' },
});
const { client } = fleet;
const { admin } = client;
const kafka = await connectWire(fleet.url);
after(async () => {
  kafka[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
  store.remove();
});

const appendTime = { 'message.timestamp.type': 'LogAppendTime' };
const timesOf = (records) => Array.fromAsync(records, ({ timestampMs }) => timestampMs);
const consumedTimes = (topic) => timesOf(client.consumer({ topic, from: 'earliest', until: 'end' }));

async function offsetAt(name, timeMs) {
  const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp: BigInt(timeMs) }] }];
  return Number((await kafka.call(ListOffsets, { replicaId: -1, topics })).topics[0].partitions[0].offset);
}

test('a Kafka client gets the append time, also for a retry, and each batch keeps its timestamp type', async () => {
  const topic = 'switched';
  await admin.topics.create(topic, { replicationFactor: 1, config: { 'retention.ms': '-1' } });
  const { producerId, producerEpoch } = await kafka.call(InitProducerId, { transactionalId: null });
  const produce = async (baseSequence, timestampMs) => {
    const records = kafkaBatch([{ value: 'v', timestampMs }], { producerId, producerEpoch, baseSequence });
    const request = {
      acks: -1,
      timeoutMs: 20_000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
    };
    const { logAppendTimeMs } = await waitFor('the write', async () =>
      (await kafka.call(Produce, request, 11)).responses[0].partitionResponses.find(({ errorCode }) => errorCode === 0),
    );
    return Number(logAppendTimeMs);
  };
  assert.equal(await produce(0, 1234), -1);
  await admin.topics.configure(topic, { config: appendTime });
  const timeMs = await produce(1, 2 ** 60);
  assert.equal(await produce(1, 2 ** 60), timeMs);
  await admin.topics.configure(topic, { remove: Object.keys(appendTime) });
  assert.equal(await produce(2, 5678), -1);
  assert.deepEqual(await consumedTimes(topic), [1234, timeMs, 5678]);

  const { responses } = await kafka.call(
    Fetch,
    { topics: [{ topic, partitions: [{ partitionMaxBytes: 2 ** 20 }] }] },
    12,
  );
  const batches = [];
  for (
    let rest = Buffer.from(responses[0].partitions[0].records);
    rest.length > 0;
    rest = rest.subarray(12 + rest.readInt32BE(8))
  ) {
    batches.push(`${rest.readInt16BE(21) & 8 ? 'append' : 'create'} ${rest.readBigInt64BE(35)}`);
  }
  assert.deepEqual(batches, ['create 1234', `append ${timeMs}`, 'create 5678']);
});

test('append times survive retention, compaction, a restore and a change of leader', async () => {
  const topic = 'stamped';
  const config = { ...appendTime, 'cleanup.policy': 'compact,delete', 'min.insync.replicas': '1' };
  await admin.topics.create(topic, { replicationFactor: 2, config });
  await using producer = client.producer({ compression: 'zstd' });
  const records = ['a', 'a', 'b'].map((key) => ({ topic, key, value: 'x'.repeat(1000), timestamp: 1234 }));
  const times = await timesOf(await producer.send(records));
  assert.deepEqual(await consumedTimes(topic), times);
  assert.deepEqual(await timesOf(client.query({ topic })), times);
  assert.deepEqual(await timesOf((await kafka.fetch(topic)).records), times);
  assert.deepEqual([await offsetAt(topic, times[0]), await offsetAt(topic, times[2] + 1)], [0, -1]);

  await admin.topics.configure(topic, { config: { 'max.compaction.lag.ms': '1' } });
  await waitFor('compaction', async () => (await consumedTimes(topic)).length === 2);
  assert.deepEqual(await consumedTimes(topic), times.slice(1));

  await admin.backup.sync();
  await restore(client, { topic, as: 'restored' });
  assert.deepEqual((await consumedTimes('restored')).slice(-2), times.slice(1));

  const partition = await waitFor('both replicas', async () =>
    (await admin.topics.describe(topic)).topic.partitions.find((each) => each.inSyncReplicas.length === 2),
  );
  await fleet.broker(partition.leaderId).stop();
  assert.deepEqual((await consumedTimes(topic)).slice(-2), times.slice(1));
  await waitFor('a lookup by time at the new leader', async () => (await offsetAt(topic, times[0])) >= 0);
});
