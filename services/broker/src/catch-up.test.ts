import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import type { BrokerId, TopicId } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestFleet } from './testing/fleet.ts';
import { record } from './testing/one-broker.ts';

const { ACK_ALL } = AcknowledgmentLevel;
const kibibyte = 1024;

test('catch-up respects its throttle and reports its progress', async () => {
  await using fleet = await TestFleet.start([2, 3]);
  const bytesPerSecond = 1024 * kibibyte;
  const replica = { 'lag-time-max-ms': 1_000, 'catch-up-bytes-per-second': bytesPerSecond };
  await fleet.startBroker(1, { replica });
  const { topicId } = fleet.controller.createTopic('moving', [1, 2]);
  fleet.controller.createTopic('beside', [1, 3]);
  const replicaOf = (id: number, topic: string) => fleet.broker(id).partitions.byName(topic, 0);
  for (const topic of ['moving', 'beside']) {
    await waitFor(`${topic} is led`, () => replicaOf(1, topic)?.state.leader?.servable === true);
  }
  const { producer } = fleet.clients(1);
  const send = async (topic: string, bytes: number) => {
    const records = [record('x'.repeat(bytes))];
    const answer = await producer.produce({ topicPartition: { topic, partition: 0 }, records, acks: ACK_ALL });
    assert.equal(answer.errorCode, ErrorCode.OK, answer.errorMessage);
  };
  const records = 64;
  for (let i = 0; i < records; i++) await send('moving', 48 * kibibyte);

  // Broker 3 gets a replica, which copies 3 MiB over the link that also carries the other topic.
  const sinceMs = performance.now();
  const brought = [1, 2, 3] as BrokerId[];
  const move = { reassignmentId: 'move', sourceReplicas: brought.slice(0, 2), targetReplicas: brought };
  fleet.controller.change(topicId, { replicas: brought, move });
  const isIn = (): boolean => fleet.controller.partition(topicId).inSyncReplicas.length === 3;
  const copied: number[] = [];
  const leftBytes: number[] = [];
  const lacking: number[] = [];
  const { partitions } = fleet.clients(1, 'internal');
  await waitFor('it has caught up', async () => {
    for (const topic of ['moving', 'beside']) await send(topic, kibibyte);
    // The last samples must be from after it has caught up.
    const wasIn = isIn();
    const state = await partitions.getPartitionState({ topicPartition: { topic: 'moving', partition: 0 } });
    copied.push(Number(state.replicas.find(({ brokerId }) => brokerId === 3)?.copiedBytes));
    leftBytes.push(await metric(fleet, 'bytes_to_move'));
    lacking.push(await metric(fleet, 'under_replicated_partitions'));
    return wasIn;
  });
  const seconds = (performance.now() - sinceMs) / 1_000;
  const bytes = records * 48 * kibibyte;
  assert.ok((seconds + 0.1) * bytesPerSecond + 160 * kibibyte >= bytes, `${bytes} bytes in ${seconds} s`);
  assert.ok(copied.length > 1 && copied.every((at, i) => i === 0 || at >= (copied[i - 1] ?? 0)), copied.join(' '));
  assert.ok((copied.at(-1) ?? 0) >= bytes, `${copied.at(-1)} bytes were copied`);
  assert.ok(Math.max(...leftBytes) > bytes / 2 && (leftBytes.at(-1) ?? bytes) < bytes / 2, leftBytes.join(' '));
  assert.deepEqual(new Set(lacking), new Set([0]), 'the old replicas are all in sync');
});

test('writes to in-sync replicas do not wait for a throttled catch-up', async () => {
  await using fleet = await TestFleet.start([2, 3]);
  // At this rate each of the writes below would take more than ten minutes.
  await fleet.startBroker(1, { replica: { 'catch-up-bytes-per-second': kibibyte } });
  const { topicId } = fleet.controller.createTopic('moving', [1, 2]);
  fleet.controller.createTopic('beside', [1, 3]);
  const replicaOf = (id: number, topic: string) => fleet.broker(id).partitions.byName(topic, 0);
  const send = async (topic: string) => {
    await waitFor(`${topic} is led`, () => replicaOf(1, topic)?.state.leader?.servable);
    const request = { topicPartition: { topic, partition: 0 }, records: [record('x'.repeat(700 * kibibyte))] };
    const response = await fleet.clients(1).producer.produce({ ...request, acks: ACK_ALL });
    assert.equal(response.errorCode, ErrorCode.OK, response.errorMessage);
  };
  for (let i = 0; i < 3; i++) await send('moving');
  fleet.controller.change(topicId, { replicas: [1, 2, 3] as BrokerId[] });
  await waitFor('the catch-up has begun', () => replicaOf(3, 'moving')?.log?.endOffset);
  for (const topic of ['moving', 'beside', 'moving', 'beside']) await send(topic);
  assert.equal(replicaOf(3, 'beside')?.log?.endOffset, 2);
  assert.equal(replicaOf(3, 'moving')?.log?.endOffset, 1);
});

test('idle logs that are larger than the replication window are copied in consecutive reassignments', async () => {
  await using fleet = await TestFleet.start([2]);
  await fleet.startBroker(1, { replica: { 'link-window-bytes': 64 * kibibyte } });
  const { producer } = fleet.clients(1);
  const topics = ['a', 'b', 'c', 'd'];
  const isIn = (topicId: TopicId): boolean => fleet.controller.partition(topicId).inSyncReplicas.length === 2;
  for (const topic of topics) {
    const { topicId } = fleet.controller.createTopic(topic, [1]);
    await waitFor(
      `${topic} is led`,
      () => fleet.broker(1).partitions.byName(topic, 0)?.state.leader?.servable === true,
    );
    for (let i = 0; i < 24; i++) {
      const records = [record('x'.repeat(3 * kibibyte))];
      const answer = await producer.produce({ topicPartition: { topic, partition: 0 }, records, acks: ACK_ALL });
      assert.equal(answer.errorCode, ErrorCode.OK, answer.errorMessage);
    }
    fleet.controller.change(topicId, { replicas: [1, 2] as BrokerId[] });
    await waitFor(`${topic} is copied`, () => isIn(topicId));
  }
});

async function metric(fleet: TestFleet, name: string): Promise<number> {
  const { host, port } = fleet.broker(1).listeners.ops;
  const metrics = await (await fetch(`http://${host}:${port}/metrics`)).text();
  return Number(new RegExp(`^fleetmq_broker_${name} (\\d+)$`, 'm').exec(metrics)?.[1]);
}
