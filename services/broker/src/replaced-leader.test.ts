/** Tests what a deposed leader that has not learned of its successor tells readers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestFleet } from './testing/fleet.ts';
import { record } from './testing/one-broker.ts';

const topicPartition = { topic: 'm', partition: 0 };
const atTwo = { position: { case: 'offset', value: 2n } } as const;

/** Starts broker 1 as the leader of a partition with one record. */
async function start() {
  const fleet = await TestFleet.start([1]);
  const { topicId } = fleet.controller.createTopic('m', [1]);
  await waitFor('broker 1 leads', () => fleet.broker(1).partitions.byName('m', 0)?.state.leader?.servable === true);
  const { producer, consumer } = fleet.clients(1);
  await producer.produce({ topicPartition, records: [record('a')], acks: AcknowledgmentLevel.ACK_ALL });
  /** Returns the error code of each kind of read at offset 2. */
  const askForTwo = async (): Promise<(ErrorCode | undefined)[]> => {
    const subscription = consumer.subscribe({ partitions: [{ topicPartition, start: atTwo }] });
    const answers = await Promise.all([
      consumer.fetch({ partitions: [{ topicPartition, fetchOffset: 2n }] }),
      subscription[Symbol.asyncIterator]()
        .next()
        .then(({ done, value }) => (done ? undefined : value)),
      consumer.listOffsets({ partitions: [{ topicPartition, position: atTwo }] }),
      consumer.fetchBatch({ topics: ['m'], start: atTwo }),
    ]);
    return answers.map((answer) => answer?.partitions[0]?.errorCode);
  };
  return { fleet, topicId, consumer, askForTwo };
}

const { NOT_AVAILABLE, OFFSET_OUT_OF_RANGE, OK } = ErrorCode;

test('a confirmed leader reports that an offset is past the end, or resets it to the end', async () => {
  const { fleet, askForTwo } = await start();
  await using _ = fleet;
  assert.deepEqual(await askForTwo(), [OFFSET_OUT_OF_RANGE, OFFSET_OUT_OF_RANGE, OK, undefined]);
});

test('P9: a deposed, isolated leader rewinds no consumer, and serves the records that it has', async () => {
  const { fleet, topicId, consumer, askForTwo } = await start();
  await using _ = fleet;
  fleet.controller.deaf.add(1);
  fleet.controller.elect(topicId, 2, [2]);
  assert.deepEqual(await askForTwo(), [NOT_AVAILABLE, NOT_AVAILABLE, NOT_AVAILABLE, NOT_AVAILABLE]);
  assert.equal((await consumer.fetch({ partitions: [{ topicPartition }] })).partitions[0]?.nextOffset, 1n);
});
