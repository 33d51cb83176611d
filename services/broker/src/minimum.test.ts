/** Tests changes to min.insync.replicas, and metadata that arrives late. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import type { BrokerId } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestFleet } from './testing/fleet.ts';
import { record } from './testing/one-broker.ts';

const { ACK_ALL, ACK_LEADER, ACK_MAJORITY } = AcknowledgmentLevel;
const topicPartition = { topic: 'm', partition: 0 };

async function start() {
  const fleet = await TestFleet.start([1, 2]);
  const topic = fleet.controller.createTopic('m', [1, 2]);
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('m', 0);
  await waitFor('broker 1 leads', () => replicaOf(1)?.state.leader?.servable === true);
  const send = (id: number, text: string, acks: AcknowledgmentLevel) =>
    fleet.clients(id).producer.produce({ topicPartition, records: [record(text)], acks });
  /** Leaves a write waiting: broker 2 is down, and broker 1 cannot remove it from the ISR. */
  const leaveWriteWaiting = async () => {
    fleet.controller.onUpdateIsr = () => {
      throw new Error('the answer is lost');
    };
    await fleet.stopBroker(2, { handOver: false });
    const answer = send(1, 'a', ACK_ALL);
    await waitFor('it waits for broker 2', () => replicaOf(1)?.log?.durableEndOffset === 1);
    return { answer };
  };
  return { fleet, topic, replicaOf, send, leaveWriteWaiting };
}

test('P4: a smaller ISR and a higher min.insync.replicas that arrive together commit nothing', async () => {
  const { fleet, topic, replicaOf, leaveWriteWaiting } = await start();
  await using _ = fleet;
  const { topicId } = topic;
  const move = { reassignmentId: 'r', sourceReplicas: [1, 2] as BrokerId[], targetReplicas: [3] as BrokerId[] };
  fleet.controller.change(topicId, { move });
  await waitFor('one is enough', () => replicaOf(1)?.state.leader?.minInsyncReplicas === 1);
  const { answer } = await leaveWriteWaiting();
  // Both changes arrive together, in the snapshot that broker 1 gets when it restarts its watch. No response to its own
  // proposals reveals them earlier.
  fleet.controller.deaf.add(1);
  fleet.controller.change(topicId, { move: undefined });
  fleet.controller.change(topicId, { inSyncReplicas: [1 as BrokerId] });
  const { errorCode, errorMessage } = await answer;
  assert.equal(errorCode, ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND, errorMessage);
});

test('P13: a leader that is deposed in the update that lowers min.insync.replicas does not commit its tail', async () => {
  const { fleet, topic, replicaOf, send } = await start();
  await using _ = fleet;
  assert.equal((await send(1, 'a', ACK_ALL)).errorCode, ErrorCode.OK);
  await fleet.stopBroker(2, { handOver: false });
  await waitFor('broker 1 is alone', () => replicaOf(1)?.state.leader?.isr.maximal.length === 1);
  assert.equal((await send(1, 'not committed', ACK_LEADER)).errorCode, ErrorCode.OK);
  fleet.controller.deaf.add(1);
  fleet.controller.elect(topic.topicId, 2, [2]);
  fleet.controller.setConfig(topic, { 'min.insync.replicas': '1' });
  await waitFor('broker 1 follows', () => replicaOf(1)?.state.leaderId === 2);
  assert.equal(replicaOf(1)?.state.highWatermark, 1);
  fleet.controller.deaf.delete(1);
  await fleet.startBroker(2);
  await waitFor('broker 2 leads', () => replicaOf(2)?.state.leader?.servable === true);
  assert.equal((await send(2, 'b', ACK_ALL)).errorCode, ErrorCode.OK);
  await waitFor('broker 1 has it', () => replicaOf(1)?.log?.lastEpoch === 2);
  assert.equal(replicaOf(1)?.failure, undefined);
});

test('P4: a leader acknowledges nothing when one update shrinks the ISR to itself, deposes it and lowers the minimum', async () => {
  const { fleet, topic, replicaOf, leaveWriteWaiting } = await start();
  await using _ = fleet;
  const { controller } = fleet;
  const { answer } = await leaveWriteWaiting();
  controller.together(() => {
    controller.change(topic.topicId, { inSyncReplicas: [1 as BrokerId] });
    controller.elect(topic.topicId, 2, [2]);
    controller.setConfig(topic, { 'min.insync.replicas': '1' });
  });
  assert.notEqual((await answer).errorCode, ErrorCode.OK);
  assert.deepEqual([replicaOf(1)?.state.leaderId, replicaOf(1)?.state.highWatermark], [2, 0]);
});

test('P4: a partition accepts writes while its added replicas catch up', async () => {
  await using fleet = await TestFleet.start([1]);
  const { topicId } = fleet.controller.createTopic('m', [1]);
  const leader = () => fleet.broker(1).partitions.byName('m', 0)?.state.leader;
  await waitFor('broker 1 leads', () => leader()?.servable === true);
  // Brokers 2 and 3 are not running, so they never copy anything.
  const replicas = [1, 2, 3] as BrokerId[];
  const move = { reassignmentId: 'r', sourceReplicas: [1] as BrokerId[], targetReplicas: replicas };
  fleet.controller.change(topicId, { replicas, move });
  await waitFor('it moves', () => leader()?.replicas.length === 3);
  const { producer } = fleet.clients(1);
  for (const acks of [ACK_ALL, ACK_MAJORITY]) {
    const answer = await producer.produce({ topicPartition, records: [record('a')], acks }, { timeoutMs: 60_000 });
    assert.equal(answer.errorCode, ErrorCode.OK, answer.errorMessage);
  }
});
