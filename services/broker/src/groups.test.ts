/** Tests what a group coordinator may respond while its broker loses its leadership or its followers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { groupsTopic, liftInternalLimits, transactionsTopic } from '@fleetmq/metadata';
import type { BrokerId, TopicId } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestFleet } from './testing/fleet.ts';

const groupId = 'g';
const topicPartition = { topic: 'orders', partition: 0 };

class Case {
  readonly fleet: TestFleet;
  readonly topicId: TopicId;

  constructor(fleet: TestFleet) {
    this.fleet = fleet;
    fleet.controller.createTopic(topicPartition.topic, [1, 2, 3]);
    this.topicId = fleet.controller.createTopic(groupsTopic, [1, 2, 3], {
      config: { 'cleanup.policy': 'compact' },
    }).topicId;
  }

  async untilLed(id: number, topic: string = groupsTopic): Promise<void> {
    const { partitions } = this.fleet.broker(id);
    await waitFor(`broker ${id} leads`, () => partitions.byName(topic, 0)?.state.leader?.servable === true);
  }

  /** Moves the topic's coordinators from broker 1 to broker 2 and removes broker 1's replica, without telling it. */
  async replaceUnnoticed(topicId: TopicId, topic: string): Promise<void> {
    const others = [2, 3] as BrokerId[];
    this.fleet.controller.deaf.add(1);
    this.fleet.controller.change(topicId, { replicas: others, inSyncReplicas: others, leaderId: 2 as BrokerId });
    await this.untilLed(2, topic);
  }

  /** Commits offset 5 at broker 1, and then makes broker 2 the group's coordinator without telling broker 1. */
  async electUnnoticed(): Promise<void> {
    await this.untilLed(1);
    await this.commit(1, 5);
    this.fleet.controller.deaf.add(1);
    this.fleet.controller.elect(this.topicId, 2);
    await this.untilLed(2);
  }

  async commit(id: number, offset: number): Promise<void> {
    const offsets = [{ topicPartition, offset: BigInt(offset) }];
    const answer = await this.fleet.clients(id).consumer.commitOffsets({ groupId, offsets }, { timeoutMs: 120_000 });
    assert.equal(answer.offsets[0]?.errorCode, ErrorCode.OK, answer.offsets[0]?.errorMessage);
  }

  async committed(id: number): Promise<number> {
    const { offsets } = await this.fleet.clients(id).consumer.fetchOffsets({ groupId }, { timeoutMs: 120_000 });
    return Number(offsets[0]?.offset);
  }
}

test('J16: a zombie coordinator neither accepts a commit nor returns a stale offset', async () => {
  await using fleet = await TestFleet.start([1, 2, 3]);
  const one = new Case(fleet);
  await one.electUnnoticed();
  assert.equal(await one.committed(2), 5);
  await one.commit(2, 6);
  // Its metadata watch may reconnect meanwhile, and so learn of the election.
  const refused = { code: /^(NOT_AVAILABLE|NOT_LEADER)$/ };
  await assert.rejects(one.committed(1), refused);
  await assert.rejects(one.commit(1, 7), refused);
  assert.equal(await one.committed(2), 6);
});

test('a zombie coordinator does not report a member that joined its successor as unknown', async () => {
  await using fleet = await TestFleet.start([1, 2, 3]);
  const one = new Case(fleet);
  await one.electUnnoticed();
  const topics = [topicPartition.topic];
  const { memberId, memberEpoch } = await fleet
    .clients(2)
    .consumer.joinGroup({ groupId, topics }, { timeoutMs: 120_000 });
  const beat = (id: number) =>
    fleet.clients(id).consumer.groupHeartbeat({ groupId, memberId, memberEpoch }, { timeoutMs: 120_000 });
  await assert.rejects(beat(1), (error) => !String(error).includes('has no member'));
  assert.equal((await beat(2)).errorCode, ErrorCode.OK);
});

test('J18: with too few in-sync replicas, nothing is committed, and no offset that could be lost is returned', async () => {
  await using fleet = await TestFleet.start([1, 2, 3]);
  const one = new Case(fleet);
  await one.untilLed(1);
  await one.commit(1, 5);
  for (const id of [2, 3]) await fleet.stopBroker(id, { handOver: false });
  await waitFor('it is alone', () => fleet.controller.partition(one.topicId).inSyncReplicas.length === 1);
  await assert.rejects(one.commit(1, 6), { code: 'NOT_ENOUGH_REPLICAS' });
  await assert.rejects(one.committed(1), { code: 'NOT_ENOUGH_REPLICAS' });
  await fleet.startBroker(2);
  await waitFor('they are two', () => fleet.controller.partition(one.topicId).inSyncReplicas.length === 2);
  assert.equal(await one.committed(1), 5);
});

test('a zombie group coordinator does not acknowledge the end of a transaction', async () => {
  await using fleet = await TestFleet.start([1, 2, 3]);
  const one = new Case(fleet);
  await one.untilLed(1);
  await one.commit(1, 5);
  await one.replaceUnnoticed(one.topicId, groupsTopic);
  const end = { coordinatorEpoch: 1, producerId: 7n, nextEpoch: 1, committed: true, groups: [groupId] };
  const { results } = await fleet.clients(1, 'internal').transactions.endTransaction(end);
  assert.notDeepEqual(results, [ErrorCode.OK]);
});

test('a zombie transaction coordinator does not report that a transaction is still open', async () => {
  await using fleet = await TestFleet.start([1, 2, 3]);
  const one = new Case(fleet);
  const { topicId } = fleet.controller.createTopic(transactionsTopic, [1, 2, 3], {
    config: { 'cleanup.policy': 'compact' },
  });
  await one.untilLed(1, transactionsTopic);
  const transactionalId = 't';
  const producer = await fleet.clients(1).producer.initTransaction({ transactionalId });
  const { producerId, producerEpoch } = producer;
  const ask = { transactionalId, producerId, producerEpoch, groups: [groupId] };
  const enlist = () => fleet.clients(1, 'internal').transactions.enlistInTransaction(ask);
  assert.equal((await enlist()).errorCode, ErrorCode.OK);
  await one.replaceUnnoticed(topicId, transactionsTopic);
  await assert.rejects(enlist(), { code: 'NOT_AVAILABLE' });
});

test('a coordinator refuses to enlist a partition that it does not know yet, because it would never write the marker', async () => {
  await using fleet = await TestFleet.start([1]);
  const { topicId } = fleet.controller.createTopic('orders', [1]);
  fleet.controller.createTopic(transactionsTopic, [1], { config: { 'cleanup.policy': 'compact' } });
  const { partitions } = fleet.broker(1);
  await waitFor('it leads', () => partitions.byName(transactionsTopic, 0)?.state.leader?.servable === true);
  const transactionalId = 't';
  const { producerId, producerEpoch } = await fleet.clients(1).producer.initTransaction({ transactionalId });
  const enlist = (partition: number) => {
    const request = {
      transactionalId,
      producerId,
      producerEpoch,
      partitions: [{ topicId, topic: 'orders', partition }],
    };
    return fleet.clients(1, 'internal').transactions.enlistInTransaction(request);
  };
  assert.equal((await enlist(0)).errorCode, ErrorCode.OK);
  await assert.rejects(enlist(1), { code: 'NOT_AVAILABLE' });
});

test('a broker that has just become a coordinator lists the transactions that it inherited', async () => {
  await using fleet = await TestFleet.start([1, 2, 3]);
  const one = new Case(fleet);
  const { topicId } = fleet.controller.createTopic(transactionsTopic, [1, 2, 3], {
    config: { 'cleanup.policy': 'compact' },
  });
  await one.untilLed(1, transactionsTopic);
  await fleet.clients(1).producer.initTransaction({ transactionalId: 't' });
  fleet.controller.elect(topicId, 2);
  await one.untilLed(2, transactionsTopic);
  const { transactions } = await fleet.clients(2).producer.listTransactions({});
  assert.deepEqual(
    transactions.map(({ transactionalId }) => transactionalId),
    ['t'],
  );
});

/**
 * Starts a broker that coordinates groups and leads a topic with 100 partitions. One batch holds only a small part of a
 * group's state.
 */
async function startWithSmallBatches(): Promise<TestFleet> {
  await using stack = new AsyncDisposableStack();
  const fleet = stack.use(await TestFleet.start([1]));
  fleet.controller.createTopic('wide', [1], { partitions: 100 });
  const config = { 'cleanup.policy': 'compact', 'max.message.bytes': '5000' };
  liftInternalLimits('max.message.bytes');
  fleet.controller.createTopic(groupsTopic, [1], { config });
  const { partitions } = fleet.broker(1);
  const isLed = (topic: string, partition: number): boolean =>
    partitions.byName(topic, partition)?.state.leader?.servable === true;
  await waitFor('it leads', () => isLed(groupsTopic, 0) && isLed('wide', 99));
  stack.move();
  return fleet;
}

test('one request commits or resets more offsets than fit in a batch', async () => {
  await using fleet = await startWithSmallBatches();
  const { consumer } = fleet.clients(1);
  const offsets = Array.from({ length: 100 }, (_, partition) => {
    return { topicPartition: { topic: 'wide', partition }, offset: 5n, metadata: 'm'.repeat(100) };
  });
  const committed = async () => (await consumer.fetchOffsets({ groupId })).offsets.map(({ offset }) => offset);
  assert.equal((await consumer.commitOffsets({ groupId, offsets })).errorCode, ErrorCode.OK);
  assert.deepEqual(await committed(), Array(100).fill(5n));
  const position = { position: { case: 'offset', value: 0n } } as const;
  assert.equal((await consumer.resetOffsets({ groupId, position })).errorCode, ErrorCode.OK);
  assert.deepEqual(await committed(), Array(100).fill(0n));
});

test('members join and leave even if the resulting changes do not fit in one batch', async () => {
  await using fleet = await startWithSmallBatches();
  const { consumer } = fleet.clients(1);
  const topics = ['wide', ...Array.from({ length: 40 }, (_, index) => `${index}`.padStart(60, 'long'))];
  const members = [];
  for (let count = 0; count < 4; count++) members.push(await consumer.joinGroup({ groupId, topics }));
  for (const { memberId, memberEpoch } of members) await consumer.leaveGroup({ groupId, memberId, memberEpoch });
  assert.partialDeepStrictEqual((await consumer.listGroups({})).groups, [{ groupId, memberCount: 0 }]);
});
