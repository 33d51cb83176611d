/** The gateway reads a backlog ahead of its consumer, and serves it only if a new read would be no different. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { DeleteRecords, DeleteTopics, SaslAuthenticate, SaslHandshake } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { stopClock } from '../messages/testing/stop-clock.ts';
import { scrape } from '../metrics/testing/scrape.ts';
import { startAccessCluster } from '../security/testing/access-cluster.ts';
import { connectWire } from './testing/wire-client.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
const { fleet } = cluster;

/** Each fetch has room for one record of this size. */
const recordBytes = 800_000;
const [nextOffset, endOffset] = [3, 4];
let topics = 0;

async function recordsRead(): Promise<number> {
  return (await scrape(fleet.broker(1).member.listeners.ops)).sum('fleetmq_broker_bytes_out_total') / recordBytes;
}

/** Returns a consumer that has fetched all but the last record of a new topic, once the gateway has read that one too. */
async function startReading(beforeFetching = () => undefined) {
  const topic = `backlog-${++topics}`;
  await cluster.createTopics(topic);
  const { name, password } = await cluster.user(topic, `ALL topic ${topic}`);
  const kafka = await connectWire(fleet.url, { ca: fleet.security.ca });
  await kafka.call(SaslHandshake, { mechanism: 'PLAIN' });
  await kafka.call(SaslAuthenticate, { authBytes: Buffer.from(`\0${name}\0${password}`) });
  for (let offset = 0; offset < endOffset; offset++)
    await kafka.produce(topic, [{ value: String(offset).repeat(recordBytes) }]);
  const before = await recordsRead();
  const reads = async () => Math.round((await recordsRead()) - before);
  beforeFetching();
  for (let offset = 0; offset < nextOffset; offset++) await kafka.fetch(topic, offset);
  await waitFor('the last record is read ahead', async () => (await reads()) === endOffset);
  return { ...kafka, topic, reads, fetchNext: (fields = {}) => kafka.fetch(topic, nextOffset, fields) };
}

test('the predicted fetch reads no records from the broker', async (t) => {
  // The gateway drops what it has read ahead after a second.
  using stack = new DisposableStack();
  using consumer = await startReading(() => stack.use(stopClock(t, fleet.clock)));
  assert.deepEqual((await consumer.fetchNext()).values, ['3'.repeat(recordBytes)]);
  assert.equal(await consumer.reads(), endOffset);
});

for (const fields of [{ isolationLevel: 1 }, { maxBytes: 1_000 }]) {
  test(`a fetch with another ${Object.keys(fields)} is read again`, async () => {
    using consumer = await startReading();
    await consumer.fetchNext(fields);
    assert.equal(await consumer.reads(), endOffset + 1);
  });
}

test('a consumer that seeks gets its offsets, and nothing more is read ahead', async () => {
  using consumer = await startReading();
  for (const offset of [1, 0, 2])
    assert.equal((await consumer.fetch(consumer.topic, offset)).records[0].offset, offset);
  assert.equal(await consumer.reads(), endOffset + 3);
});

test('deleted records are not served', async () => {
  using consumer = await startReading();
  const topics = [{ name: consumer.topic, partitions: [{ offset: BigInt(endOffset) }] }];
  await consumer.call(DeleteRecords, { topics, timeoutMs: 30_000 });
  assert.equal((await consumer.fetchNext()).error, 'OFFSET_OUT_OF_RANGE');
});

test('a recreated topic serves its own records', async () => {
  using consumer = await startReading();
  await consumer.call(DeleteTopics, { topics: [{ name: consumer.topic }], timeoutMs: 30_000 });
  await cluster.createTopics(consumer.topic);
  await consumer.produce(consumer.topic, new Array(endOffset).fill({ value: 'new' }));
  assert.deepEqual((await consumer.fetchNext()).values, ['new']);
});

test('a revoked permission applies', async () => {
  using consumer = await startReading();
  await cluster.revoke(consumer.topic, `ALL topic ${consumer.topic}`);
  assert.equal((await consumer.fetchNext()).error, 'TOPIC_AUTHORIZATION_FAILED');
});

test('records count against a quota when they are served', async () => {
  using consumer = await startReading();
  await cluster.root.admin.setQuotas({ quotas: [{ user: consumer.topic, consumeBytesPerSecond: 1_000n }] });
  assert.ok((await consumer.fetchNext()).throttleTimeMs > 700_000);
});
