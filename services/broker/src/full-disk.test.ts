/**
 * P22: tests full disks. A rejected write was not stored, a rolled-back one may exist on other replicas, and writes
 * resume when there is space again.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { FaultyDisk } from './testing/faulty-disk.ts';
import { fleetWithFaults, followByHand, frameOf, produce, topicPartition } from './testing/faulty-fleet.ts';
import { TestFleet, withoutJournal } from './testing/fleet.ts';
import { record, textsOf } from './testing/one-broker.ts';

const { ACK_ALL, ACK_LEADER } = AcknowledgmentLevel;

test('P22: on a full disk, writes are refused and rolled back, reads continue, and writes resume once there is space', async () => {
  const { fleet, disk } = await fleetWithFaults([1]);
  await using _ = fleet;
  assert.equal((await produce(fleet, 'a')).errorCode, ErrorCode.OK);
  disk.fullFor = /\.log$/;
  const refused = await produce(fleet, 'b');
  assert.equal(refused.errorCode, ErrorCode.DISK_FULL, refused.errorMessage);
  assert.equal(refused.retriable, true);
  assert.equal(fleet.broker(1).partitions.byName('faulty', 0)?.log?.endOffset, 1);
  const { consumer } = fleet.clients(1);
  assert.equal((await consumer.fetch({ partitions: [{ topicPartition }] })).partitions[0]?.batches.length, 1);
  disk.fullFor = undefined;
  await waitFor('writes are taken', async () => (await produce(fleet, 'c')).errorCode === ErrorCode.OK);
  assert.equal(fleet.broker(1).partitions.byName('faulty', 0)?.log?.endOffset, 2);
});

for (const code of ['DISK_FULL', 'LIMIT_EXCEEDED'] as const) {
  test(`P22: a topic whose log could not be created (${code}) accepts writes once the fault ends`, async () => {
    await using fleet = await TestFleet.start([], withoutJournal);
    const disk = new FaultyDisk();
    disk.fullFor = /checkpoint$/;
    disk.fullCode = code;
    await fleet.startBroker(1, {}, { wrapDisk: disk.wrap });
    fleet.controller.createTopic('faulty', [1]);
    const replica = () => fleet.broker(1).partitions.byName('faulty', 0);
    await waitFor('its log has failed', () => replica()?.failure !== undefined);
    disk.fullFor = undefined;
    await waitFor('writes are taken', async () => (await produce(fleet, 'a')).errorCode === ErrorCode.OK);
  });
}

test('P5, P22: a write that a full disk rolls back after replication has an unknown outcome, as followers may commit it', async () => {
  const { fleet, disk } = await fleetWithFaults([1, 2, 3]);
  await using _ = fleet;
  const { topicId } = fleet.controller.image.topicByName('faulty') ?? {};
  assert.ok(topicId);
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('faulty', 0);
  const { producerId } = await fleet.clients(1).producer.initTransaction({});
  const send = (id: number, text: string, baseSequence: number) =>
    fleet.clients(id).producer.produce({
      topicPartition,
      producerId,
      baseSequence,
      records: [record(text)],
      acks: ACK_ALL,
    });
  assert.equal((await send(1, 'a', 0)).errorCode, ErrorCode.OK);
  disk.fullFor = /\.log$/;
  disk.beforeFull = () =>
    waitFor('both followers have it', () => [2, 3].every((id) => replicaOf(id)?.log?.endOffset === 2));
  const undone = await send(1, 'b', 1);
  assert.equal(undone.errorCode, ErrorCode.TIMEOUT, undone.errorMessage);
  assert.equal(replicaOf(1)?.log?.endOffset, 1);
  // A later write reaches no follower, so the error can say for certain that it was not written.
  disk.beforeFull = () => Promise.resolve();
  const refused = await send(1, 'c', 1);
  assert.equal(refused.errorCode, ErrorCode.DISK_FULL, refused.errorMessage);

  fleet.controller.elect(topicId, 2, [2, 3]);
  await waitFor('broker 2 leads', () => replicaOf(2)?.state.leader?.servable === true);
  // A producer that took the first response for "not written" would reuse the sequence number, which is taken.
  assert.equal((await send(2, 'another', 1)).errorCode, ErrorCode.OUT_OF_ORDER_SEQUENCE);
  assert.equal((await send(2, 'b', 1)).offset, 1n);
  assert.equal((await send(2, 'd', 2)).offset, 2n);
  const { partitions } = await fleet.clients(2).consumer.fetch({ partitions: [{ topicPartition }] });
  assert.deepEqual(textsOf(partitions[0]?.batches ?? []), ['a', 'b', 'd']);
});

test('P22: a follower whose disk is full during a truncation refuses the message, and accepts it later', async () => {
  await using fleet = await TestFleet.start([], withoutJournal);
  const disk = new FaultyDisk();
  const { replica, send } = await followByHand(fleet, disk);
  assert.equal((await send(1, 0, [frameOf(0, 1)])).durableEndOffset, 1n);

  const writing = Promise.withResolvers<void>();
  const full = Promise.withResolvers<void>();
  disk.fullFor = /\.log$/;
  disk.beforeFull = () => {
    writing.resolve();
    return full.promise;
  };
  const undone = send(1, 1, [frameOf(1, 1), frameOf(2, 1)], 1);
  await writing.promise;
  // Epoch 2 has a different record at offset 2. By the time of the truncation, the log ends at 1.
  const cut = send(2, 2, [frameOf(2, 2)], 1);
  await waitFor('the cut waits', () => replica()?.isBusy === true);
  full.resolve();
  assert.notEqual((await undone).errorCode, ErrorCode.OK);
  assert.equal((await cut).errorCode, ErrorCode.NOT_AVAILABLE);
  disk.fullFor = undefined;
  // A leader resends rejected messages. The test does so until the log has recovered its producer state.
  const isTaken = async () => (await send(2, 1, [frameOf(1, 1), frameOf(2, 2)], 1)).durableEndOffset === 3n;
  await waitFor('the message is taken', isTaken);
});

test('P22, P25: a leader that rolled back replicated records and then lost its followers continues in a new epoch', async () => {
  const { fleet, disk } = await fleetWithFaults([1, 2]);
  await using _ = fleet;
  const topic = fleet.controller.image.topicByName('faulty');
  assert.ok(topic);
  fleet.controller.setConfig(topic, { 'min.insync.replicas': '1' });
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('faulty', 0);
  assert.equal((await produce(fleet, 'a')).errorCode, ErrorCode.OK);
  disk.fullFor = /\.log$/;
  disk.beforeFull = () => waitFor('the follower has it', () => replicaOf(2)?.log?.endOffset === 2);
  assert.equal((await produce(fleet, 'undone')).errorCode, ErrorCode.TIMEOUT);
  disk.fullFor = undefined;
  const refused = await produce(fleet, 'b');
  assert.equal(refused.errorCode, ErrorCode.DISK_FULL, refused.errorMessage);

  await fleet.stopBroker(2, { handOver: false });
  await waitFor('writes are taken', async () => (await produce(fleet, 'c')).errorCode === ErrorCode.OK);
  await fleet.startBroker(2);
  await waitFor('both are in sync', () => fleet.controller.partition(topic.topicId).inSyncReplicas.length === 2);
  const { log } = replicaOf(2) ?? {};
  assert.deepEqual([log?.endOffset, log?.epochs.map(({ startOffset }) => startOffset)], [2, [0, 1]]);
});

test('P22, P25: a leader that rolled back records that were read before they were durable continues in a new epoch', async () => {
  const { fleet, disk } = await fleetWithFaults([1]);
  await using _ = fleet;
  const log = fleet.broker(1).partitions.byName('faulty', 0)?.log;
  assert.ok(log);
  assert.equal((await produce(fleet, 'a')).errorCode, ErrorCode.OK);
  const full = Promise.withResolvers<void>();
  disk.beforeFull = () => full.promise;
  disk.fullFor = /\.log$/;
  const undone = produce(fleet, 'undone');
  await waitFor('it is in the log', () => log.endOffset === 2);
  // Read up to the log end, as a coordinator does when it loads its partition.
  await log.read({ from: log.startOffset, upTo: log.endOffset, maxBytes: 10_000 });
  full.resolve();
  assert.equal((await undone).errorCode, ErrorCode.DISK_FULL);
  disk.fullFor = undefined;
  await waitFor('writes are taken', async () => (await produce(fleet, 'b')).errorCode === ErrorCode.OK);
});

/**
 * Makes broker 1 the leader while it has the last write of the previous leader, broker 2, only in memory. Its disk is
 * full, but slow to report that.
 */
async function ledOnFullDisk(others: readonly number[]) {
  const fleet = await TestFleet.start(others, withoutJournal);
  const disk = new FaultyDisk();
  await fleet.startBroker(1, {}, { wrapDisk: disk.wrap });
  const { topicId } = fleet.controller.createTopic('faulty', [2, 1, ...others.filter((id) => id !== 2)]);
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('faulty', 0);
  await waitFor('broker 2 leads', () => replicaOf(2)?.state.leader?.servable === true);
  const send = (id: number, text: string, acks: AcknowledgmentLevel = ACK_ALL) =>
    fleet.clients(id).producer.produce({ topicPartition, records: [record(text)], acks });
  assert.equal((await send(2, 'a')).errorCode, ErrorCode.OK);
  const full = Promise.withResolvers<void>();
  disk.beforeFull = () => full.promise;
  disk.fullFor = /\.log$/;
  assert.equal((await send(2, 'b', ACK_LEADER)).errorCode, ErrorCode.OK);
  await waitFor('all have it', () => [1, ...others].every((id) => replicaOf(id)?.log?.endOffset === 2));
  await fleet.stopBroker(2, { handOver: false });
  fleet.controller.elect(topicId, 1, [1, ...others.filter((id) => id !== 2)]);
  await waitFor('broker 1 leads', () => replicaOf(1)?.state.leader !== undefined);
  const undo = async (): Promise<void> => {
    full.resolve();
    await waitFor('it is undone', () => replicaOf(1)?.log?.endOffset === 1);
    disk.fullFor = undefined;
  };
  return { fleet, topicId, replicaOf, send, undo };
}

test('P1, P6, P22: acknowledgments of records that a new leader rolled back do not count for their replacements', async () => {
  const { fleet, topicId, replicaOf, send, undo } = await ledOnFullDisk([2, 3]);
  await using _ = fleet;
  await waitFor('broker 3 has confirmed it', () => replicaOf(1)?.state.leader?.durableEndOf(3) === 2);
  await undo();
  const { errorCode, errorMessage } = await send(1, 'in its place');
  assert.equal(errorCode, ErrorCode.DISK_FULL, errorMessage);
  // The controllers learn of the rollback and elect another leader.
  await waitFor('they know', () => fleet.controller.heartbeats.get(1)?.failed.length === 1);
  fleet.controller.elect(topicId, 3, [3, 1]);
  await waitFor('broker 3 leads', () => replicaOf(3)?.state.leader?.servable === true);
  assert.equal((await send(3, 'c')).errorCode, ErrorCode.OK);
  const { partitions } = await fleet.clients(3).consumer.fetch({ partitions: [{ topicPartition }] });
  assert.deepEqual(textsOf(partitions[0]?.batches ?? []), ['a', 'b', 'c']);
});

test('P22, P25: a new leader that rolled back records that were not durable at its election continues in a new epoch', async () => {
  const { fleet, topicId, replicaOf, send, undo } = await ledOnFullDisk([2]);
  await using _ = fleet;
  await undo();
  await fleet.startBroker(2);
  await waitFor('both are in sync', () => fleet.controller.partition(topicId).inSyncReplicas.length === 2);
  assert.equal((await send(1, 'c')).errorCode, ErrorCode.OK);
  assert.equal(replicaOf(2)?.log?.endOffset, 2);
});
