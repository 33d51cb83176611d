/** Tests disks that fail, hang or lose writes: who is notified, and which replica continues. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { groupsTopic } from '@fleetmq/metadata';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { unconfirmed } from './domain/high-watermark.ts';
import { FaultyDisk } from './testing/faulty-disk.ts';
import { fleetWithFaults, followByHand, frameOf, produce, topicPartition } from './testing/faulty-fleet.ts';
import { TestFleet, withoutJournal } from './testing/fleet.ts';
import { record } from './testing/one-broker.ts';

const { ACK_ALL, ACK_LEADER } = AcknowledgmentLevel;

test('P21: after a failed sync, nothing is acknowledged, the controllers are notified, and reads continue elsewhere', async () => {
  const { fleet, disk } = await fleetWithFaults([1, 2, 3]);
  await using _ = fleet;
  const { topicId } = fleet.controller.image.topicByName('faulty') ?? {};
  assert.ok(topicId);
  assert.equal((await produce(fleet, 'a')).errorCode, ErrorCode.OK);
  disk.failSyncOf = /\.log$/;
  const lost = await produce(fleet, 'b');
  assert.equal(lost.errorCode, ErrorCode.TIMEOUT, lost.errorMessage);
  disk.failSyncOf = undefined;
  const after = await produce(fleet, 'c', ACK_LEADER);
  assert.equal(after.errorCode, ErrorCode.STORAGE_FAILED, after.errorMessage);
  await waitFor('the controllers know', () => fleet.controller.heartbeats.get(1)?.failed.length === 1);
  fleet.controller.elect(topicId, 2, [2, 3]);
  await waitFor(
    'broker 2 leads',
    () => fleet.broker(2).partitions.byName('faulty', 0)?.state.leader?.servable === true,
  );
  const { consumer } = fleet.clients(2);
  const { partitions } = await consumer.fetch({ partitions: [{ topicPartition }] });
  const values = partitions[0]?.batches.flatMap(({ records }) =>
    records.map(({ value }) => new TextDecoder().decode(value)),
  );
  assert.equal(values?.[0], 'a');
});

test('a leader whose disk hangs is reported and replaced, and resumes when the disk recovers', async () => {
  const { fleet, disk } = await fleetWithFaults([1, 2, 3]);
  await using _ = fleet;
  const { topicId } = fleet.controller.image.topicByName('faulty') ?? {};
  assert.ok(topicId);
  const hanging = Promise.withResolvers<void>();
  using end = new DisposableStack();
  // This must run before the cluster is closed, because closing waits for writes.
  end.defer(hanging.resolve);
  disk.hanging = hanging.promise;
  const waiting = produce(fleet, 'a');
  await waitFor('the controllers know', () => fleet.controller.heartbeats.get(1)?.failed.length === 1);
  fleet.controller.elect(topicId, 2, [2, 3]);
  assert.equal((await waiting).errorCode, ErrorCode.TIMEOUT);
  await waitFor('nothing is reported', () => fleet.controller.heartbeats.get(1)?.failed.length === 0);
  const { producer } = fleet.clients(2);
  const sent = () => producer.produce({ topicPartition, records: [record('b')], acks: ACK_ALL });
  await waitFor('writes are taken', async () => (await sent()).errorCode === ErrorCode.OK);
  hanging.resolve();
  const ends = () => [1, 2].map((id) => fleet.broker(id).partitions.byName('faulty', 0)?.log?.durableEndOffset);
  await waitFor('it has caught up', () => ends()[0] === ends()[1]);
});

test('P21: a follower whose log fails leaves the ISR and is rebuilt from its leader', async () => {
  await using fleet = await TestFleet.start([2, 3], withoutJournal);
  const disk = new FaultyDisk();
  await fleet.startBroker(1, {}, { wrapDisk: disk.wrap });
  const { topicId } = fleet.controller.createTopic('faulty', [2, 3, 1]);
  const isServable = () => fleet.broker(2).partitions.byName('faulty', 0)?.state.leader?.servable === true;
  await waitFor('broker 2 leads', isServable);
  const { producer } = fleet.clients(2);
  const send = (text: string) => producer.produce({ topicPartition, records: [record(text)], acks: ACK_ALL });
  assert.equal((await send('a')).errorCode, ErrorCode.OK);
  disk.failSyncOf = /\.log$/;
  assert.equal((await send('b')).errorCode, ErrorCode.OK);
  assert.deepEqual([...fleet.controller.partition(topicId).inSyncReplicas].sort(), [2, 3]);
  disk.failSyncOf = undefined;
  await waitFor('it is back in sync', () => fleet.controller.partition(topicId).inSyncReplicas.length === 3);
  assert.equal(fleet.broker(1).partitions.byName('faulty', 0)?.log?.durableEndOffset, 2);
});

test('P13, P20: a follower that finds corruption before its truncation point keeps the later records', async () => {
  await using fleet = await TestFleet.start([], withoutJournal);
  const { replica, send } = await followByHand(fleet);
  assert.equal((await send(1, 0, [frameOf(0, 1), frameOf(1, 1), frameOf(2, 1)])).durableEndOffset, 3n);
  await fleet.damage(1, '0 of 1');
  assert.equal((await send(2, 2, [frameOf(2, 2)], 1)).durableEndOffset, 3n);
  assert.equal(replica()?.damage?.code, 'CORRUPT_LOG');
  assert.deepEqual(
    replica()?.log?.damaged.map(({ startOffset, endOffset }) => [startOffset, endOffset]),
    [[0, 1]],
  );
});

/** Makes broker 2 the leader. Broker 1 joins as a follower and scrubs its logs every second. */
async function followWithScrubber(fleet: TestFleet, disk = new FaultyDisk()) {
  const settings = { broker: { 'drain-ms': 2_000, 'scrub-round-ms': 1_000 } };
  await fleet.startBroker(1, settings, { wrapDisk: disk.wrap });
  const { topicId } = fleet.controller.createTopic('faulty', [2, 3, 1]);
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('faulty', 0);
  await waitFor('broker 2 leads', () => replicaOf(2)?.state.leader?.servable === true);
  return { topicId, replicaOf };
}

test('P20: corruption in an unread log is detected, and the replica is rebuilt from its leader', async () => {
  await using fleet = await TestFleet.start([2, 3], withoutJournal);
  const { topicId, replicaOf } = await followWithScrubber(fleet);
  const { producer } = fleet.clients(2);
  const send = (text: string) => producer.produce({ topicPartition, records: [record(text)], acks: ACK_ALL });
  assert.equal((await send('precious')).errorCode, ErrorCode.OK);

  await fleet.damage(1, 'precious');
  await waitFor('the damage was found', () => replicaOf(1)?.failure?.code === 'CORRUPT_LOG');
  // The leader is notified even though nothing is being written.
  await waitFor('it has left the ISR', () => fleet.controller.partition(topicId).inSyncReplicas.length === 2);
  await waitFor('it is back in sync', () => fleet.controller.partition(topicId).inSyncReplicas.length === 3);
  assert.equal(replicaOf(1)?.log?.durableEndOffset, 1);
  assert.ok((await readFile(await fleet.segmentOf(1))).includes('precious'));
});

test('P20, P22: a corrupt log that cannot be moved aside on a full disk is not treated as intact', async () => {
  await using fleet = await TestFleet.start([2, 3], withoutJournal);
  const disk = new FaultyDisk();
  const { topicId, replicaOf } = await followWithScrubber(fleet, disk);
  const { producer } = fleet.clients(2);
  await producer.produce({ topicPartition, records: [record('precious')], acks: ACK_ALL });
  const tried = Promise.withResolvers<void>();
  disk.beforeFull = async () => tried.resolve();
  disk.fullFor = /^strays/;
  await fleet.damage(1, 'precious');
  await tried.promise;
  disk.fullFor = undefined;
  await waitFor('it is back in sync', () => fleet.controller.partition(topicId).inSyncReplicas.length === 3);
  assert.equal(replicaOf(1)?.log?.durableEndOffset, 1);
  assert.ok((await readFile(await fleet.segmentOf(1))).includes('precious'));
});

test('P20: corruption found by a timestamp lookup is reported, and another replica takes over', async () => {
  await using fleet = await TestFleet.start([2], withoutJournal);
  await fleet.startBroker(1, { broker: { 'drain-ms': 2_000, 'scrub-bytes-per-second': 0 } });
  fleet.controller.createTopic('faulty', [1, 2]);
  await waitFor('it leads', () => fleet.broker(1).partitions.byName('faulty', 0)?.state.leader?.servable === true);
  assert.equal((await produce(fleet, 'precious')).errorCode, ErrorCode.OK);
  await fleet.damage(1, 'precious');
  const position = { position: { case: 'timestamp' as const, value: { seconds: 1n, nanos: 0 } } };
  const { partitions } = await fleet.clients(1).consumer.listOffsets({ partitions: [{ topicPartition, position }] });
  assert.equal(partitions[0]?.errorCode, ErrorCode.CORRUPT_LOG);
  await waitFor('the controllers know', () => fleet.controller.heartbeats.get(1)?.failed.length === 1);
});

test('P20: corruption found by a new group coordinator is reported, and another replica takes over', async () => {
  await using fleet = await TestFleet.start([2], withoutJournal);
  await fleet.startBroker(1, { broker: { 'drain-ms': 2_000, 'scrub-bytes-per-second': 0 } });
  fleet.controller.createTopic('faulty', [2]);
  const { topicId } = fleet.controller.createTopic(groupsTopic, [2, 1], { config: { 'cleanup.policy': 'compact' } });
  const untilLed = (id: number) =>
    waitFor(
      `broker ${id} leads`,
      () => fleet.broker(id).partitions.byName(groupsTopic, 0)?.state.leader?.servable === true,
    );
  await untilLed(2);
  const offsets = [{ topicPartition, offset: 5n, metadata: 'precious' }];
  await fleet.clients(2).consumer.commitOffsets({ groupId: 'g', offsets });
  await fleet.damage(1, 'precious');
  fleet.controller.elect(topicId, 1);
  await untilLed(1);
  await assert.rejects(fleet.clients(1).consumer.fetchOffsets({ groupId: 'g' }), { code: 'CORRUPT_LOG' });
  await waitFor('the controllers know', () => fleet.controller.heartbeats.get(1)?.failed.length === 1);
});

test('P14: a corrupt log is not rebuilt while an earlier proposal may still add it to the ISR', async () => {
  await using fleet = await TestFleet.start([2, 3], withoutJournal);
  const { topicId, replicaOf } = await followWithScrubber(fleet);
  const { producer } = fleet.clients(2);
  await producer.produce({ topicPartition, records: [record('precious')], acks: ACK_ALL });
  // No proposal gets a response, so the one that adds broker 1 may take effect at any time.
  let attempts = 0;
  fleet.controller.onUpdateIsr = () => {
    attempts++;
    throw new Error('the answer is lost');
  };
  fleet.controller.change(topicId, { inSyncReplicas: fleet.controller.partition(topicId).replicas.slice(0, 2) });
  await waitFor('the leader asks for broker 1', () => replicaOf(2)?.state.leader?.isr.maximal.length === 3);
  await fleet.damage(1, 'precious');
  await waitFor('the leader knows of the damage', () => replicaOf(2)?.state.leader?.durableEndOf(1) === unconfirmed);
  const damaged = replicaOf(1);
  attempts = 0;
  await waitFor('much was asked in vain', () => attempts >= 8);
  assert.equal(replicaOf(1), damaged);
  fleet.controller.onUpdateIsr = undefined;
  await waitFor('it is rebuilt', () => replicaOf(1) !== damaged && replicaOf(1)?.log?.durableEndOffset === 1);
  await waitFor('it is back in sync', () => fleet.controller.partition(topicId).inSyncReplicas.length === 3);
});

test('P20: a corrupt last copy is reported and keeps serving until another replica can take over', async () => {
  await using fleet = await TestFleet.start([2], withoutJournal);
  await fleet.startBroker(1, { broker: { 'drain-ms': 2_000, 'scrub-round-ms': 1_000 } });
  const { topicId } = fleet.controller.createTopic('faulty', [1, 2], { config: { 'min.insync.replicas': '1' } });
  const replicaOf = (id: number) => fleet.broker(id).partitions.byName('faulty', 0);
  await waitFor('broker 1 leads', () => replicaOf(1)?.state.leader?.servable === true);
  // Reads that start after the second record do not scan over the first one from the index position.
  for (const text of ['precious', 'x'.repeat(64 * 1024)]) {
    assert.equal((await produce(fleet, text)).errorCode, ErrorCode.OK);
  }
  await fleet.stopBroker(2, { handOver: false });
  await waitFor('broker 1 is alone', () => fleet.controller.partition(topicId).inSyncReplicas.length === 1);
  await fleet.damage(1, 'precious');
  await waitFor('the controllers know', () => fleet.controller.heartbeats.get(1)?.failed.length === 1);
  assert.equal((await produce(fleet, 'more')).errorCode, ErrorCode.OK);

  await fleet.startBroker(2);
  await waitFor('broker 1 gives up', () => replicaOf(1)?.failure?.code === 'CORRUPT_LOG');
  fleet.controller.elect(topicId, 2);
  await waitFor('it has left the ISR', () => fleet.controller.partition(topicId).inSyncReplicas.length === 1);
  await waitFor('it is rebuilt', () => fleet.controller.partition(topicId).inSyncReplicas.length === 2);
  assert.ok((await readFile(await fleet.segmentOf(1))).includes('precious'));
});
