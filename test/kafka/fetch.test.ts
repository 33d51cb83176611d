/** How a fetch response is filled: which partitions it has, how large it is, and how it is compressed. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { gunzipSync, gzipSync, zstdDecompressSync } from 'node:zlib';
import { Fetch, Produce } from '@fleetmq/kafka/messages';
import { kafkaBatch, readKafkaRecords, sealBatch } from '@fleetmq/kafka/testing/batches';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { connectWire, errorOf } from './testing/wire-client.ts';

const start = (gateway) => startFleet({ controllers: 1, brokers: 1, settings: { gateway } });
const fleet = await start({ 'limits.fetch-bytes': '256 KiB' });
after(() => fleet[Symbol.asyncDispose]());

const range = (length, each = (index) => index) => Array.from({ length }, (_, index) => each(index));
const kilobytes = (count, options = {}) =>
  kafkaBatch(
    range(count, () => ({ value: 'x'.repeat(1_000) })),
    options,
  );

/** Writes the batches to every partition of a new topic, and returns a consumer that always asks in the same order. */
async function consumerOf(topic, count, batches) {
  await fleet.client.admin.topics.create(topic, { partitions: count });
  const kafka = await connectWire(fleet.url);
  for (const records of batches) {
    const topicData = [{ name: topic, partitionData: range(count, (index) => ({ index, records })) }];
    await kafka.call(Produce, { acks: -1, transactionalId: null, timeoutMs: 120_000, topicData }, 11);
  }
  const offsets = range(count, () => 0);
  async function fetch(fields = {}) {
    const partitions = offsets.map((offset, partition) => ({
      partition,
      fetchOffset: BigInt(offset),
      partitionMaxBytes: 2 ** 20,
    }));
    const results = (await kafka.call(Fetch, { topics: [{ topic, partitions }], ...fields }, 12)).responses[0]
      .partitions;
    for (const { partitionIndex, records } of results)
      for (const { offset } of readKafkaRecords(records).records) assert.equal(offset, offsets[partitionIndex]++);
    return results;
  }
  return { offsets, fetch, [Symbol.dispose]: kafka[Symbol.dispose] };
}

for (const size of [10, 100]) {
  test(`partitions with a backlog of ${size} kB batches advance together`, async () => {
    using consumer = await consumerOf(
      `fair-${size}`,
      6,
      range(600 / size, () => kilobytes(size)),
    );
    while (Math.min(...consumer.offsets) < 600) {
      await consumer.fetch();
      assert.ok(Math.max(...consumer.offsets) - Math.min(...consumer.offsets) <= 200, `${consumer.offsets}`);
    }
  });
}

test("batches that were compressed are split to fit the consumer's limit", async () => {
  using consumer = await consumerOf(
    'packed',
    3,
    range(2, () => kilobytes(90, { compression: { type: 1, compress: gzipSync } })),
  );
  while (Math.min(...consumer.offsets) < 180) {
    const bytes = (await consumer.fetch({ maxBytes: 50_000 })).reduce((sum, { records }) => sum + records.length, 0);
    assert.ok(bytes <= 50_000, `${bytes}`);
  }
});

test('kafka.fetch-compression=zstd uses gzip for a client that cannot read zstd', async () => {
  await using compressing = await start({ 'kafka.fetch-compression': 'zstd' });
  await compressing.client.admin.topics.create('text', { partitions: 1 });
  using kafka = await connectWire(compressing.url);
  const value = 'text '.repeat(10_000);
  await kafka.produce('text', [{ value }]);
  for (const [version, type, decompress] of [
    [10, 4, zstdDecompressSync],
    [9, 1, gunzipSync],
  ]) {
    const topics = [{ topic: 'text', partitions: [{ partitionMaxBytes: 2 ** 20 }] }];
    const batch = Buffer.from((await kafka.call(Fetch, { topics }, version)).responses[0].partitions[0].records);
    assert.deepEqual([batch.readInt16BE(21), batch], [type, sealBatch(Buffer.from(batch))]);
    const plain = sealBatch(Buffer.concat([batch.subarray(0, 61), decompress(batch.subarray(61))]).fill(0, 21, 23));
    assert.equal(String(readKafkaRecords(plain).records[0].value), value);
  }
});

test('every partition has a result, also beyond the number that a broker accepts in one call', async () => {
  using consumer = await consumerOf('wide', 1_050, []);
  await waitFor('all leaders', async () => (await consumer.fetch()).every((each) => errorOf(each) === 'NONE'));
  await fleet.client.producer().send([0, 1_049].map((partition) => ({ topic: 'wide', partition, value: 'v' })));
  await waitFor('both records', async () => {
    assert.deepEqual(
      (await consumer.fetch({ maxBytes: 1 })).map(({ partitionIndex }) => partitionIndex),
      range(1_050),
    );
    return consumer.offsets[0] === 1 && consumer.offsets[1_049] === 1;
  });
});
