import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestFleet } from './testing/fleet.ts';
import { MuteCable } from './testing/mute-cable.ts';
import { record } from './testing/one-broker.ts';

const { ACK_ALL } = AcknowledgmentLevel;
const topicPartition = { topic: 'idle', partition: 0 };
const settings = {
  replica: { 'lag-time-max-ms': 1_000, 'heartbeat-ms': 100, 'heartbeat-timeout-ms': 300 },
};

test('P25: a follower that is silently disconnected leaves the ISR of an idle partition, and later rejoins', async () => {
  using cable = await MuteCable.open();
  await using fleet = await TestFleet.start([3]);
  await fleet.startBroker(2, { advertise: { client: {}, internal: { port: cable.port } } });
  cable.leadTo(fleet.broker(2).listeners.internal.port);
  await fleet.startBroker(1, settings);
  const { topicId } = fleet.controller.createTopic('idle', [1, 2, 3]);
  const isrOf = () => [...fleet.controller.partition(topicId).inSyncReplicas];
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('idle', 0);
  await waitFor('it is led', () => replicaOf(1)?.state.leader?.servable === true);
  const { producer } = fleet.clients(1);
  const send = () => producer.produce({ topicPartition, records: [record('x')], acks: ACK_ALL });
  assert.equal((await send()).errorCode, ErrorCode.OK);
  // A follower that responds to heartbeats stays in the ISR, even when idle for longer than the maximum lag.
  const idleSinceMs = performance.now();
  await waitFor('it has been idle', () => performance.now() - idleSinceMs > 1_500);
  assert.deepEqual(isrOf(), [1, 2, 3]);

  cable.mute();
  await waitFor('the silent one has left', () => isrOf().length === 2);
  assert.deepEqual(isrOf(), [1, 3]);
  assert.equal((await send()).errorCode, ErrorCode.OK);
  cable.unmute();
  await waitFor('it is back', () => isrOf().length === 3);
  assert.equal(replicaOf(2)?.log?.durableEndOffset, 2);
});

test('P25: a follower on a slow link receives a batch that takes longer than the idle timeout', async () => {
  using cable = await MuteCable.open();
  await using fleet = await TestFleet.start([]);
  await fleet.startBroker(2, { advertise: { client: {}, internal: { port: cable.port } } });
  cable.leadTo(fleet.broker(2).listeners.internal.port);
  await fleet.startBroker(1, settings);
  fleet.controller.createTopic('idle', [1, 2], { config: { 'max.message.bytes': String(3 * 1024 * 1024) } });
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('idle', 0);
  await waitFor('it is led', () => replicaOf(1)?.state.leader?.servable === true);
  const { producer } = fleet.clients(1);
  cable.slowDown(1024 * 1024);
  const records = [record('x'.repeat(2900 * 1024))];
  const answer = await producer.produce({ topicPartition, records, acks: AcknowledgmentLevel.ACK_LEADER });
  assert.equal(answer.errorCode, ErrorCode.OK, answer.errorMessage);
  await waitFor('it has the batch', () => replicaOf(2)?.log?.durableEndOffset === 1);
});
