/** LogAppendTime on every path by which a timestamp is written or read. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { ListOffsets } from '@fleetmq/kafka/messages';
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

test('append times survive retention, compaction, a restore and a change of leader', async () => {
  const topic = 'stamped';
  const config = { ...appendTime, 'cleanup.policy': 'compact,delete', 'min.insync.replicas': '1' };
  await admin.createTopic(topic, { replicationFactor: 2, config });
  await using producer = client.producer({ compression: 'zstd' });
  const records = ['a', 'a', 'b'].map((key) => ({ topic, key, value: 'x'.repeat(1000), timestamp: 1234 }));
  const times = await timesOf(await producer.send(records));
  assert.deepEqual(await consumedTimes(topic), times);
  assert.deepEqual(await timesOf(client.query({ topic })), times);
  assert.deepEqual([await offsetAt(topic, times[0]), await offsetAt(topic, times[2] + 1)], [0, -1]);

  await admin.alterTopicConfig(topic, { set: { 'max.compaction.lag.ms': '1' } });
  await waitFor('compaction', async () => (await consumedTimes(topic)).length === 2);
  assert.deepEqual(await consumedTimes(topic), times.slice(1));

  await admin.backup.sync();
  await restore(client, { topic, as: 'restored' });
  assert.deepEqual((await consumedTimes('restored')).slice(-2), times.slice(1));

  const partition = await waitFor('both replicas', async () =>
    (await admin.describeTopic(topic)).topic.partitions.find((each) => each.inSyncReplicas.length === 2),
  );
  await fleet.broker(partition.leaderId).stop();
  assert.deepEqual((await consumedTimes(topic)).slice(-2), times.slice(1));
  await waitFor('a lookup by time at the new leader', async () => (await offsetAt(topic, times[0])) >= 0);
});
