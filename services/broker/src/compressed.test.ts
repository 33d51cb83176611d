/**
 * A broker stores only compressed batches that can be read, and copes with unreadable ones that release 0.1.0 stored.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel, RecordBatchSchema } from '@fleetmq/gen/common/types';
import { defaultBatchLimits, validateProduced } from '@fleetmq/record';
import { lz4, nodeCodecs, zstd } from '@fleetmq/record/codecs/node';
import { errorName } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestFleet } from './testing/fleet.ts';
import { builtBatch, endOf, record, textsOf, topicOf } from './testing/one-broker.ts';

const acks = AcknowledgmentLevel.ACK_ALL;
const long = (text, length = 200_000) => text.padEnd(length, '.');

function compressedBatch(codec, texts) {
  const records = toBinary(RecordBatchSchema, create(RecordBatchSchema, { records: texts.map(record) }));
  return { compressionType: codec.id, compressedRecords: codec.compress(records), recordCount: texts.length };
}

describe('compressed batches on one broker', () => {
  let fleet: TestFleet;
  let clients: ReturnType<TestFleet['clients']>;

  before(async () => {
    fleet = await TestFleet.start([]);
    await fleet.startBroker(1, { broker: { 'compaction-check-ms': 100 } });
    clients = fleet.clients(1);
  });
  after(() => fleet[Symbol.asyncDispose]());

  async function produce(topicPartition, ...batches) {
    const partitions = batches.map((batch) => ({ topicPartition, batch }));
    return (await clients.producer.produceBatch({ partitions, acks })).partitions;
  }

  async function fetchFrom(topicPartition, fetchOffset) {
    return (await clients.consumer.fetch({ partitions: [{ topicPartition, fetchOffset }] })).partitions[0];
  }

  /** Appends without verification, as release 0.1.0 did. */
  function storeUnverified({ topic }, batch) {
    const replica = fleet.broker(1).partitions.byName(topic, 0);
    const bytes = toBinary(RecordBatchSchema, create(RecordBatchSchema, batch));
    const stamp = { leaderEpoch: replica.state.leader.leaderEpoch, appendTimeMs: Date.now() };
    replica.openLog().appendAsLeader(validateProduced(bytes, defaultBatchLimits, nodeChecksum), stamp);
    replica.onAppended();
  }

  for (const codec of nodeCodecs.values()) {
    test(`${codec.name}: an unreadable batch is refused alone, and the others keep their order`, async () => {
      const topicPartition = await topicOf(fleet, `order-${codec.name}`);
      const results = await produce(
        topicPartition,
        compressedBatch(codec, [long('a')]),
        builtBatch(['b']),
        compressedBatch(codec, [long('too large', 5_000_000)]),
        { ...compressedBatch(codec, [long('miscounted')]), recordCount: 2 },
        { ...compressedBatch(codec, ['miscounted']), recordCount: 2 },
        compressedBatch(codec, ['c']),
        compressedBatch(codec, [long('d')]),
      );
      assert.deepEqual(
        results.map(({ errorCode, offset }) => (errorCode === ErrorCode.OK ? offset : errorName(errorCode))),
        [0n, 1n, 'RECORD_TOO_LARGE', 'CORRUPT_BATCH', 'CORRUPT_BATCH', 2n, 3n],
      );
      assert.equal(endOf(fleet, topicPartition.topic), 4);
      const reads = await Promise.all([0n, 1n, 2n, 3n].map((offset) => fetchFrom(topicPartition, offset)));
      assert.deepEqual(
        reads.map(({ batches }) => textsOf(batches)[0]),
        [long('a'), 'b', 'c', long('d')],
      );
    });
  }

  test('a reader gets the records before a stored unreadable batch, and then the offset to resume from', async () => {
    const topicPartition = await topicOf(fleet, 'stored');
    await produce(topicPartition, builtBatch(['a']), compressedBatch(lz4, ['b']));
    storeUnverified(topicPartition, compressedBatch(zstd, [long('x', 5_000_000), 'y']));
    storeUnverified(topicPartition, { ...compressedBatch(lz4, ['z']), recordCount: 3 });
    await produce(topicPartition, builtBatch(['c']));

    const first = await fetchFrom(topicPartition, 0n);
    assert.deepEqual([first.errorCode, textsOf(first.batches), first.nextOffset], [ErrorCode.OK, ['a', 'b'], 2n]);
    const tooLarge = await fetchFrom(topicPartition, 2n);
    assert.equal(tooLarge.errorCode, ErrorCode.RECORD_TOO_LARGE);
    assert.match(tooLarge.errorMessage, /offsets 2 to 3: .*decompresses to more.*resume from offset 4$/);
    const corrupt = await fetchFrom(topicPartition, 4n);
    assert.equal(corrupt.errorCode, ErrorCode.CORRUPT_BATCH);
    assert.match(corrupt.errorMessage, /resume from offset 7$/);
    assert.deepEqual([first.resumeOffset, tooLarge.resumeOffset, corrupt.resumeOffset], [0n, 4n, 7n]);
    assert.deepEqual(textsOf((await fetchFrom(topicPartition, 7n)).batches), ['c']);

    const codes = [];
    const partitions = [{ topicPartition }];
    for await (const response of clients.consumer.subscribe({ partitions })) {
      codes.push(...response.partitions.map(({ errorCode, batches }) => [errorCode, textsOf(batches)]));
      if (codes.length > 2) break;
    }
    assert.deepEqual(codes, [
      [ErrorCode.OK, ['a', 'b']],
      [ErrorCode.RECORD_TOO_LARGE, []],
    ]);
  });

  test('compaction keeps a stored unreadable batch and compacts the records around it', async () => {
    const topicPartition = await topicOf(fleet, 'compacted', { 'cleanup.policy': 'compact', 'segment.bytes': '4096' });
    const update = (text) => {
      const records = [{ ...record(long(text, 3_000)), key: Uint8Array.of(1) }];
      return clients.producer.produce({ topicPartition, records, acks });
    };
    await update('old');
    storeUnverified(topicPartition, compressedBatch(zstd, [long('x', 5_000_000)]));
    storeUnverified(topicPartition, { compressionType: lz4.id, compressedRecords: new Uint8Array(60), recordCount: 1 });
    for (const text of ['old', 'old', 'old', 'old', 'new']) await update(text);
    for (const offset of [0n, 3n]) {
      await waitFor(`offset ${offset} is compacted away`, async () => {
        const { errorCode, batches } = await fetchFrom(topicPartition, offset);
        return errorCode === ErrorCode.OK && batches[0].records.length === 0;
      });
    }
    assert.match((await fetchFrom(topicPartition, 1n)).errorMessage, /resume from offset 2$/);
    assert.match((await fetchFrom(topicPartition, 2n)).errorMessage, /resume from offset 3$/);
    assert.equal(textsOf((await fetchFrom(topicPartition, 7n)).batches)[0], long('new', 3_000));
  });
});
