import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { TestFleet } from './testing/fleet.ts';
import { record, textsOf, topicOf } from './testing/one-broker.ts';

test('a consumer that read every deleted record continues, even if the marker after them was deleted unread', async () => {
  await using fleet = await TestFleet.start([1]);
  const topicPartition = await topicOf(fleet, 'ended');
  const topicId = fleet.controller.image.topicByName('ended')?.topicId as string;
  const { producer, consumer } = fleet.clients(1);
  const { transactions } = fleet.clients(1, 'internal');
  const fetch = async (fetchOffset: bigint) => {
    const [answer] = (await consumer.fetch({ partitions: [{ topicPartition, fetchOffset }] })).partitions;
    return [answer?.errorCode, answer?.nextOffset, textsOf(answer?.batches ?? [])];
  };
  await producer.produce({ topicPartition, records: ['a', 'b'].map(record) });
  const end = {
    producerId: 7n,
    nextEpoch: 1,
    committed: true,
    partitions: [{ topic: 'ended', topicId, partition: 0 }],
  };
  assert.deepEqual((await transactions.endTransaction(end)).results, [ErrorCode.OK]);
  const deleted = await consumer.deleteRecords({ partitions: [{ topicPartition, beforeOffset: 3n }] });
  assert.equal(deleted.partitions[0]?.logStartOffset, 3n);
  assert.deepEqual(await fetch(2n), [ErrorCode.OK, 3n, []]);
  await producer.produce({ topicPartition, records: [record('c')], acks: AcknowledgmentLevel.ACK_ALL });
  assert.deepEqual(await fetch(2n), [ErrorCode.OK, 4n, ['c']]);
  assert.equal((await fetch(1n))[0], ErrorCode.OFFSET_OUT_OF_RANGE);
});
