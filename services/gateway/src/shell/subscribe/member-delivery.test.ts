import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zstdCompressSync } from 'node:zlib';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { FetchResponseSchema } from '@fleetmq/gen/client/consumer';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import { nodeClock } from '@fleetmq/shared/node';
import { readSubscribeResponse } from '../../wire/subscribe.ts';
import { MemberDelivery } from './member-delivery.ts';

/** 2.5 MiB of records, which the leader has sent as they are stored. */
function batchAt(baseOffset, isCompressed) {
  const records = Array.from({ length: 10 }, () => ({ value: Buffer.alloc(256 * 1024) }));
  const compressedRecords = zstdCompressSync(toBinary(RecordBatchSchema, create(RecordBatchSchema, { records })));
  const content = isCompressed ? { compressionType: 2, compressedRecords } : { records };
  return { baseOffset: BigInt(baseOffset), recordCount: 10, lastOffsetDelta: 9, ...content };
}

/** Returns the number of records in each response to a member that starts within the first batch of partition 0. */
async function recordCounts(batchesByPartition) {
  const partitions = batchesByPartition.map((batches, partition) => ({
    topicPartition: { topic: 'orders', partition },
    batches,
  }));
  const sent = [1, 0];
  const member = {
    allowance: () => 1_000,
    isAtRepeat: () => false,
    sentOf: ({ partition }) => sent[partition],
    noteSent({ partition, offset }) {
      sent[partition] = offset;
    },
  };
  const delivery = new MemberDelivery(member, nodeClock);
  const { results } = readSubscribeResponse(toBinary(FetchResponseSchema, create(FetchResponseSchema, { partitions })));
  delivery.hold(results, undefined);
  const counts = [];
  while (delivery.isHolding) {
    const news = await delivery.take();
    if (news === undefined) continue;
    const batches = fromBinary(FetchResponseSchema, Buffer.concat(news.fields)).partitions.flatMap(
      (each) => each.batches,
    );
    counts.push(batches.reduce((sum, { recordCount }) => sum + recordCount, 0));
  }
  return counts;
}

test('a batch that is decompressed for slicing does not take a response past 3 MiB', async () => {
  assert.deepEqual(await recordCounts([[batchAt(0, true), batchAt(10, false)]]), [9, 10]);
  assert.deepEqual(await recordCounts([[batchAt(0, true)], [batchAt(0, false)]]), [9, 10]);
});

test('batches that stay compressed share a response with it', async () => {
  assert.deepEqual(await recordCounts([[batchAt(0, true), batchAt(10, true)]]), [19]);
});
