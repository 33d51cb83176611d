/** Consumer groups on a whole fleet: members share partitions, and what they committed outlives their coordinator. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { MessageInitShape } from '@bufbuild/protobuf';
import { type Client, createClient } from '@connectrpc/connect';
import {
  ConsumerService,
  type GroupSummary,
  OffsetBoundary,
  type ResetOffsetsRequestSchema,
} from '@fleetmq/gen/client/consumer';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel, type TopicPartition } from '@fleetmq/gen/common/types';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { isDomainError } from '@fleetmq/shared';
import { withInlineErrors } from '@fleetmq/shared/testing/inline-errors';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';

const topic = 'orders';
const groupsTopic = '__groups';

/** A member as a client would be: it reads what it is told, and says what it reads. */
class Member {
  readonly #consumer: Client<typeof ConsumerService>;
  readonly groupId: string;
  memberId = '';
  memberEpoch = 0;
  owned: readonly TopicPartition[] = [];

  constructor(consumer: Client<typeof ConsumerService>, groupId: string) {
    this.#consumer = consumer;
    this.groupId = groupId;
  }

  get partitions(): number[] {
    return this.owned.map(({ partition }) => partition).sort((a, b) => a - b);
  }

  async join(): Promise<this> {
    const { groupId } = this;
    const { memberId, memberEpoch, assignment } = await this.#consumer.joinGroup({ groupId, topics: [topic] });
    Object.assign(this, { memberId, memberEpoch, owned: assignment });
    return this;
  }

  async heartbeat(): Promise<void> {
    const { groupId, memberId, memberEpoch, owned } = this;
    const answer = await this.#consumer.groupHeartbeat({ groupId, memberId, memberEpoch, owned: [...owned] });
    this.memberEpoch = answer.memberEpoch;
    if (answer.assignment !== undefined) this.owned = answer.assignment.partitions;
  }

  async leave(): Promise<void> {
    const { groupId, memberId, memberEpoch } = this;
    await this.#consumer.leaveGroup({ groupId, memberId, memberEpoch });
  }

  /** The codes, one for each partition that it has. */
  async commit(offset: number): Promise<ErrorCode[]> {
    const { groupId, memberId, memberEpoch, owned } = this;
    const offsets = owned.map((topicPartition) => ({ topicPartition, offset: BigInt(offset), metadata: 'here' }));
    const answer = await this.#consumer.commitOffsets({ groupId, memberId, memberEpoch, offsets });
    return answer.offsets.map(({ errorCode }) => errorCode);
  }
}

const summaries = (groups: readonly GroupSummary[]): string[] =>
  groups.map(({ groupId, state, memberCount }) => `${groupId} ${state} ${memberCount}`);

describe('consumer groups', () => {
  let fleet: Fleet;
  let transport: LaneTransport;
  let consumer: Client<typeof ConsumerService>;
  let producer: Client<typeof ProducerService>;

  before(async () => {
    const settings = { broker: { 'groups.partitions': 1 } };
    fleet = await startFleet({ settings, topics: { [topic]: { partitions: 4 } } });
    transport = createLaneTransport({ baseUrl: fleet.url });
    consumer = createClient(ConsumerService, withInlineErrors(transport));
    producer = createClient(ProducerService, withInlineErrors(transport));
  });

  after(async () => {
    await transport.close();
    await fleet[Symbol.asyncDispose]();
  });

  const committed = async (groupId: string): Promise<string[]> => {
    const { offsets } = await consumer.fetchOffsets({ groupId });
    return offsets.map(({ topicPartition, offset }) => `${topicPartition?.partition}:${offset}`).sort();
  };

  test('two members share the partitions, and one takes them all when the other leaves', async () => {
    const first = await new Member(consumer, 'shared').join();
    assert.deepEqual(first.partitions, [0, 1, 2, 3]);
    const second = await new Member(consumer, 'shared').join();
    const beat = async (): Promise<void> => {
      await first.heartbeat();
      await second.heartbeat();
      const all = [...first.partitions, ...second.partitions];
      assert.equal(new Set(all).size, all.length, 'a partition has two readers');
    };
    await waitFor(
      'each has two',
      async () => {
        await beat();
        return first.partitions.length === 2 && second.partitions.length === 2;
      },
      { retryErrors: true },
    );

    assert.deepEqual(await first.commit(7), [ErrorCode.OK, ErrorCode.OK]);
    await first.leave();
    await waitFor(
      'the second has all',
      async () => {
        await second.heartbeat();
        return second.partitions.length === 4;
      },
      { retryErrors: true },
    );
    await assert.rejects(first.commit(9), { code: 'UNKNOWN_MEMBER' });
    assert.deepEqual(
      await committed('shared'),
      first.partitions.map((partition) => `${partition}:7`),
    );
    await second.leave();
    await consumer.deleteGroup({ groupId: 'shared' });
    assert.deepEqual(await committed('shared'), []);
  });

  test('offsets and members survive a coordinator crash', async () => {
    const member = await new Member(consumer, 'lasting').join();
    assert.deepEqual(new Set(await member.commit(5)), new Set([ErrorCode.OK]));
    const coordinator = await fleet.waitForLeader(groupsTopic, 0);
    await fleet.broker(coordinator).kill();

    assert.deepEqual(await committed('lasting'), ['0:5', '1:5', '2:5', '3:5']);
    assert.notEqual(await fleet.waitForLeader(groupsTopic, 0), coordinator);
    const { memberEpoch } = member;
    await member.heartbeat();
    assert.deepEqual([member.memberEpoch, member.partitions], [memberEpoch, [0, 1, 2, 3]], 'nothing has moved');
    assert.deepEqual(new Set(await member.commit(6)), new Set([ErrorCode.OK]));

    await fleet.broker(coordinator).start();
    await fleet.waitForActiveBrokers(3);
  });

  test("a broker that is not the group's coordinator redirects to it", async () => {
    await new Member(consumer, 'hinted').join();
    const coordinator = await fleet.waitForLeader(groupsTopic, 0);
    for (const [index, address] of fleet.brokers.entries()) {
      const direct = createLaneTransport({ baseUrl: `http://${address}` });
      const call = createClient(ConsumerService, direct).fetchOffsets({ groupId: 'hinted' });
      const error: unknown = await call.then(
        () => undefined,
        (thrown: unknown) => thrown,
      );
      await direct.close();
      if (index + 1 === coordinator) assert.equal(error, undefined);
      else assert.ok(isDomainError(error) && error.leaderHint?.startsWith(`${coordinator}@`), String(error));
    }
  });

  test('groups are listed, described and reset through a gateway or any broker', async () => {
    for (let count = 0; count < 5; count++) {
      await producer.produce({ topicPartition: { topic, partition: 0 }, records: [{ value: new Uint8Array(1) }] });
    }
    const first = await new Member(consumer, 'seen-a').join();
    await first.commit(2);
    const offsets = [{ topicPartition: { topic, partition: 0 }, offset: 3n }];
    await consumer.commitOffsets({ groupId: 'seen-b', offsets });

    const brokers = fleet.brokers.map((address) => createLaneTransport({ baseUrl: `http://${address}` }));
    for (const place of [transport, ...brokers]) {
      const { listGroups } = createClient(ConsumerService, place);
      const page = await listGroups({ prefix: 'seen-', pageSize: 1 });
      assert.deepEqual(summaries(page.groups), ['seen-a stable 1']);
      const next = await listGroups({ prefix: 'seen-', pageToken: page.nextPageToken });
      assert.deepEqual([summaries(next.groups), next.nextPageToken], [['seen-b empty 0'], '']);
    }
    for (const broker of brokers) await broker.close();

    const described = await consumer.describeGroup({ groupId: 'seen-a' });
    assert.deepEqual(
      described.members.map(({ memberId }) => memberId),
      [first.memberId],
    );
    assert.equal(described.members[0]?.assignment.length, 4);
    const lag = described.lags.find(({ topicPartition }) => topicPartition?.partition === 0);
    assert.deepEqual([lag?.committedOffset, lag?.highWatermark, lag?.errorCode], [2n, 5n, ErrorCode.OK]);

    const position = { position: { case: 'boundary', value: OffsetBoundary.LATEST } } as const;
    await assert.rejects(consumer.resetOffsets({ groupId: 'seen-a', position }), { code: 'GROUP_NOT_EMPTY' });
    const reset = async (request: MessageInitShape<typeof ResetOffsetsRequestSchema>) => {
      const answer = await consumer.resetOffsets({ ...request, groupId: 'seen-b' });
      return [answer.offsets.map(({ offset }) => offset), await committed('seen-b')];
    };
    assert.deepEqual(await reset({ position, dryRun: true }), [[5n], ['0:3']]);
    assert.deepEqual(await reset({ position }), [[5n], ['0:5']]);
    assert.deepEqual(await reset({ back: { seconds: 3_600n } }), [[0n], ['0:0']]);
    assert.deepEqual(await reset({ position: { position: { case: 'offset', value: 9n } } }), [[5n], ['0:5']]);
  });

  test('a matching topic that is created later is added to the assignment', async () => {
    const groupId = 'by-pattern';
    const { memberId, memberEpoch, assignment } = await consumer.joinGroup({ groupId, topicPattern: 'pay.*' });
    assert.deepEqual(assignment, []);
    await createClient(AdminService, transport).createTopic({
      name: 'payments',
      partitionCount: 1,
      replicationFactor: 1,
    });
    await waitFor(
      'the member has it',
      async () => {
        const answer = await consumer.groupHeartbeat({ groupId, memberId, memberEpoch });
        return answer.assignment?.partitions.some((partition) => partition.topic === 'payments') === true;
      },
      { retryErrors: true },
    );
    await assert.rejects(consumer.joinGroup({ groupId, topicPattern: '(a+)\\1' }), { code: 'INVALID_REQUEST' });
  });

  test('the internal groups topic is not listed, and clients cannot write to it', async () => {
    await new Member(consumer, 'guarded').join();
    const metadata = createClient(MetadataService, transport);
    const names = async (includeInternal: boolean) =>
      (await metadata.listTopics({ includeInternal })).topics.map(({ name }) => name);
    assert.ok(!(await names(false)).includes(groupsTopic));
    assert.ok((await names(true)).includes(groupsTopic));
    const { topics } = await metadata.getTopicMetadata({ topics: [groupsTopic] });
    assert.equal(topics[0]?.topic?.config['flush.policy'], 'fsync', 'whatever the default of the cluster is');
    const topicPartition = { topic: groupsTopic, partition: 0 };
    const records = [{ value: new Uint8Array(1) }];
    const answer = await createClient(ProducerService, withInlineErrors(transport)).produce({
      topicPartition,
      records,
      acks: AcknowledgmentLevel.ACK_ALL,
    });
    assert.equal(answer.errorCode, ErrorCode.UNAUTHORIZED, answer.errorMessage);
    const { partitions } = await consumer.deleteRecords({ partitions: [{ topicPartition, beforeOffset: 1n }] });
    assert.equal(partitions[0]?.errorCode, ErrorCode.UNAUTHORIZED);
  });
});
