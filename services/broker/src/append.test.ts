/** Tests when a leader accepts a conditional append, and when it may report that it does not (P27). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { errorName } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestFleet } from './testing/fleet.ts';
import { record } from './testing/one-broker.ts';

const topicPartition = { topic: 'a', partition: 0 };

async function start(ids) {
  // A stopped follower must stay in the ISR, however long a test takes.
  const fleet = await TestFleet.start(ids, { lagTimeMaxMs: 600_000 });
  const topic = fleet.controller.createTopic('a', ids);
  const replicaOf = (id) => fleet.broker(id).partitions.byName('a', 0);
  await waitFor('broker 1 leads', () => replicaOf(1)?.state.leader?.servable === true);
  const append = async (offset, fields = {}, id = 1) => {
    const condition = { case: 'expectedOffset', value: BigInt(offset) };
    const request = { topicPartition, records: [record('x'), record('y')], condition, ...fields };
    const response = await fleet.clients(id).producer.append(request);
    return [response.errorCode === 0 ? 'OK' : errorName(response.errorCode), Number(response.nextOffset)];
  };
  return { fleet, topic, replicaOf, append };
}

test('P27: the condition is checked after deduplication', async () => {
  const { fleet, append } = await start([1]);
  await using _ = fleet;
  for (const [offset, fields, expected] of [
    [0, { producerId: 7n }, ['OK', 2]],
    [2, { idempotencyKey: 'k' }, ['OK', 4]],
    [0, { producerId: 7n }, ['OK', 2]],
    [2, { idempotencyKey: 'k' }, ['OK', 4]],
    [0, {}, ['OFFSET_CONFLICT', 4]],
    [3, { producerId: 7n, baseSequence: 2 }, ['OFFSET_CONFLICT', 4]],
    [5, {}, ['OFFSET_OUT_OF_RANGE', 0]],
    [4, { producerId: 7n }, ['DUPLICATE_REQUEST', 0]],
    [4, { topicId: 'f'.repeat(32) }, ['TOPIC_NOT_FOUND', 0]],
    // The conflict did not use up the sequence number.
    [4, { producerId: 7n, baseSequence: 2 }, ['OK', 6]],
    [0, { condition: { case: 'anyOffset', value: true } }, ['OK', 8]],
  ]) {
    assert.deepEqual(await append(offset, fields), expected, `at ${offset} with ${Object.keys(fields)}`);
  }
  for (const condition of [undefined, { case: 'anyOffset', value: false }]) {
    await assert.rejects(append(8, { condition }), /needs expected_offset or any_offset/);
  }
});

test('P27: a record that is not committed is not a conflict, and the append succeeds once it is truncated', async () => {
  const { fleet, topic, replicaOf, append } = await start([1, 2]);
  await using _ = fleet;
  const { onUpdateIsr } = fleet.controller;
  fleet.controller.onUpdateIsr = () => {
    throw new Error('the response is lost');
  };
  await fleet.stopBroker(2, { handOver: false });
  const acks = AcknowledgmentLevel.ACK_LEADER;
  await fleet.clients(1).producer.produce({ topicPartition, records: [record('uncommitted')], acks });
  assert.deepEqual(await append(0, { timeout: { nanos: 50e6 } }), ['TIMEOUT', 0]);

  const waiting = append(0, { producerId: 7n });
  await waitFor('the conflict waits', () => replicaOf(1).acks.size === 1);
  fleet.controller.elect(topic.topicId, 2, [2]);
  assert.deepEqual(await waiting, ['TIMEOUT', 0]);
  fleet.controller.onUpdateIsr = onUpdateIsr;
  await fleet.startBroker(2);
  await waitFor('both are in sync', () => replicaOf(2)?.state.leader?.isr.committed.length === 2);
  assert.deepEqual(await append(0, { producerId: 7n }, 2), ['OK', 2]);
});

test('P9: a deposed leader does not report that an offset is past the end', async () => {
  const { fleet, topic, append } = await start([1, 2]);
  await using _ = fleet;
  await fleet.stopBroker(2, { handOver: false });
  fleet.controller.deaf.add(1);
  fleet.controller.onUpdateIsr = () => {
    throw new Error('the response is lost');
  };
  fleet.controller.elect(topic.topicId, 2, [2]);
  assert.deepEqual(await append(5), ['NOT_AVAILABLE', 0]);
});
