/**
 * A follower that is reset because its leader has deleted the records that it lacks still gets the producer state
 * (P15).
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel, RecordBatchSchema } from '@fleetmq/gen/common/types';
import { defaultBatchLimits, validateProduced } from '@fleetmq/record';
import { internalLimits } from '@fleetmq/rpc';
import { type BrokerId, tableChecksum } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { defaultPartitionLimits } from './shell/partitions/partition-limits.ts';
import { TestFleet } from './testing/fleet.ts';
import { record } from './testing/one-broker.ts';

const topicPartition = { topic: 'trimmed', partition: 0 };
const acks = AcknowledgmentLevel.ACK_ALL;

test('P15: a retried batch is still deduplicated after a reset and a leader change', async () => {
  await using fleet = await TestFleet.start([1, 2, 3], { lagTimeMaxMs: 120_000 });
  const { topicId } = fleet.controller.createTopic('trimmed', [1, 2]);
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('trimmed', 0);
  const untilLed = (id: number) => waitFor(`broker ${id} leads`, () => replicaOf(id)?.state.leader?.servable === true);
  const send = async (id: number, fields: Record<string, unknown>) => {
    const answer = await fleet.clients(id).producer.produce({ topicPartition, acks, ...fields });
    assert.equal(answer.errorCode, ErrorCode.OK, answer.errorMessage);
    return Number(answer.offset);
  };
  await untilLed(1);
  const batches = [
    { records: [record('a')], producerId: 7n, producerEpoch: 3, baseSequence: 0 },
    { records: [record('b'), record('c')], producerId: 7n, producerEpoch: 3, baseSequence: 1 },
    { records: [record('d')], idempotencyKey: 'order-7' },
  ];
  const offsets: number[] = [];
  for (const batch of batches) offsets.push(await send(1, batch));
  await send(1, { records: [record('e')] });
  const deleted = await fleet.clients(1).consumer.deleteRecords({ partitions: [{ topicPartition, beforeOffset: 4n }] });
  assert.equal(deleted.partitions[0]?.errorCode, ErrorCode.OK, deleted.partitions[0]?.errorMessage);

  fleet.controller.change(topicId, { replicas: [1, 2, 3] as BrokerId[] });
  await waitFor('broker 3 is in sync', () => fleet.controller.partition(topicId).inSyncReplicas.length === 3);
  assert.deepEqual([replicaOf(3)?.log?.startOffset, replicaOf(3)?.log?.endOffset], [4, 5]);
  fleet.controller.elect(topicId, 3);
  await untilLed(3);
  for (const [i, batch] of batches.entries()) assert.equal(await send(3, batch), offsets[i], `batch ${i}`);
  assert.equal(await send(3, { records: [record('f')], producerId: 7n, producerEpoch: 3, baseSequence: 3 }), 5);
});

test('throwaway producers lock nobody out, and their retries are recognized after a failover', async () => {
  await using fleet = await TestFleet.start([1, 2], { lagTimeMaxMs: 120_000 });
  const { topicId } = fleet.controller.createTopic('trimmed', [1, 2]);
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('trimmed', 0);
  const untilLed = (id: number) => waitFor(`broker ${id} leads`, () => replicaOf(id)?.state.leader?.servable === true);
  const send = async (id: number, producerId: bigint, baseSequence = 0) => {
    const request = { topicPartition, acks, records: [record('a')], producerId, baseSequence };
    const answer = await fleet.clients(id).producer.produce(request);
    assert.equal(answer.errorCode, ErrorCode.OK, answer.errorMessage);
    return Number(answer.offset);
  };
  await untilLed(1);
  await send(1, 1n);
  const { log, state } = replicaOf(1);
  const stamp = { leaderEpoch: state.leader.leaderEpoch, appendTimeMs: Date.now() };
  for (let producerId = 2n; producerId <= 12_000n; producerId++) {
    const bytes = toBinary(RecordBatchSchema, create(RecordBatchSchema, { records: [record('a')], producerId }));
    log.appendAsLeader(validateProduced(bytes, defaultBatchLimits, tableChecksum), stamp);
  }
  assert.equal(await send(1, 20_000n), 12_000);
  fleet.controller.elect(topicId, 2);
  await untilLed(2);
  assert.deepEqual([await send(2, 1n), await send(2, 1n, 1), await send(2, 20_001n)], [0, 12_001, 12_002]);
});

test('the producer state of a log without a burst fits in one message together with the largest batches', () => {
  const { producerIdsPerLog, idempotencyKeysPerLog } = defaultPartitionLimits;
  const stateBytes = producerIdsPerLog * 140 + idempotencyKeysPerLog * (defaultBatchLimits.idempotencyKeyBytesMax + 30);
  const mebibyte = 1024 * 1024;
  assert.ok(stateBytes <= 7 * mebibyte, `${stateBytes} bytes`);
  assert.ok((7 + 8) * mebibyte < (internalLimits.readMaxBytes ?? 0));
});
