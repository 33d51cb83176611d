/** Tests a log that was deleted while its broker was stopped. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestFleet } from './testing/fleet.ts';
import { record } from './testing/one-broker.ts';

test('P14: a lost log is not mistaken for a new one, and is restored from another replica', async () => {
  await using fleet = await TestFleet.start([1, 2]);
  const { topicId } = fleet.controller.createTopic('lost', [1, 2]);
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('lost', 0);
  await waitFor('broker 1 leads', () => replicaOf(1)?.state.leader?.servable === true);
  const topicPartition = { topic: 'lost', partition: 0 };
  const send = { topicPartition, records: [record('precious')], acks: AcknowledgmentLevel.ACK_ALL };
  assert.equal((await fleet.clients(1).producer.produce(send)).errorMessage, '');
  const segment = await fleet.segmentOf(1);
  // Stop all brokers, with broker 1 last.
  await fleet.stopBroker(2);
  await fleet.stopBroker(1);
  await rm(dirname(segment), { recursive: true });

  await fleet.startBroker(1);
  await waitFor('it is missed', () => replicaOf(1)?.failure?.code === 'CORRUPT_LOG');
  await waitFor('the controllers know', () => fleet.controller.heartbeats.get(1)?.failed.length === 1);
  await fleet.startBroker(2);
  fleet.controller.elect(topicId, 2, [2]);
  await waitFor('it is back', () => fleet.controller.partition(topicId).inSyncReplicas.length === 2);
  assert.deepEqual(
    [1, 2].map((id) => replicaOf(id)?.log?.endOffset),
    [1, 1],
  );
});
