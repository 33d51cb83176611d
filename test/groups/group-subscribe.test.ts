/** Subscribe as a member of a group: the stream keeps the membership and follows the assignment; the reader commits. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { type Client, createClient } from '@connectrpc/connect';
import { createGrpcWebTransport } from '@connectrpc/connect-web';
import { ConsumerService, OffsetBoundary } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { isDomainError } from '@fleetmq/shared';
import { withInlineErrors } from '@fleetmq/shared/testing/inline-errors';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';

const topic = 'orders';

/** A reader that takes what its streams give, and notes how far it is. When one ends it commits and subscribes again. */
class GroupReader {
  readonly #consumer: Client<typeof ConsumerService>;
  readonly #leaving = new AbortController();
  readonly groupId: string;
  readonly #maxAgeMs: number;
  readonly reading: Promise<unknown>;
  memberId = '';
  memberEpoch = 0;
  partitions: number[] | undefined;
  /** Streams that have ended. */
  streams = 0;
  /** By partition: the next offset. */
  readonly positions = new Map<number, number>();

  /** `maxAgeMs`: of each stream; 0: the gateway's bound. */
  constructor(consumer: Client<typeof ConsumerService>, groupId: string, maxAgeMs = 0) {
    this.#consumer = consumer;
    this.groupId = groupId;
    this.#maxAgeMs = maxAgeMs;
    this.reading = this.#read().then(
      () => undefined,
      (error: unknown) => error,
    );
  }

  leave(): Promise<unknown> {
    this.#leaving.abort();
    return this.reading;
  }

  async commit(): Promise<ErrorCode[]> {
    const { groupId, memberId, memberEpoch } = this;
    const offsets = [...this.positions].map(([partition, offset]) => {
      return { topicPartition: { topic, partition }, offset: BigInt(offset) };
    });
    const answer = await this.#consumer.commitOffsets({ groupId, memberId, memberEpoch, offsets });
    return answer.offsets.map(({ errorCode }) => errorCode);
  }

  async #read(): Promise<void> {
    const { groupId } = this;
    const { memberId, memberEpoch } = await this.#consumer.joinGroup({ groupId, topics: [topic] });
    Object.assign(this, { memberId, memberEpoch });
    for (;;) {
      await this.#readStream();
      this.streams++;
      await this.commit();
    }
  }

  async #readStream(): Promise<void> {
    const { groupId, memberId, memberEpoch } = this;
    const request = { groupId, memberId, memberEpoch, maxAge: { nanos: this.#maxAgeMs * 1_000_000 } };
    for await (const answer of this.#consumer.subscribe(request, { signal: this.#leaving.signal })) {
      if (answer.assignment !== undefined) {
        this.partitions = answer.assignment.partitions.map(({ partition }) => partition).sort();
        this.memberEpoch = answer.memberEpoch;
      }
      for (const { topicPartition, nextOffset, errorCode } of answer.partitions) {
        assert.equal(errorCode, ErrorCode.OK);
        const partition = topicPartition?.partition ?? -1;
        assert.ok(this.partitions?.includes(partition), `partition ${partition} is not the member's`);
        this.positions.set(partition, Number(nextOffset));
      }
    }
  }
}

describe('Subscribe as a member of a group', () => {
  let fleet: Fleet;
  let transport: LaneTransport;
  let consumer: Client<typeof ConsumerService>;
  /** As browsers call. */
  let webConsumer: Client<typeof ConsumerService>;

  before(async () => {
    const settings = { broker: { 'groups.partitions': 1 } };
    fleet = await startFleet({ settings, topics: { [topic]: { partitions: 4 } } });
    transport = createLaneTransport({ baseUrl: fleet.url });
    consumer = createClient(ConsumerService, withInlineErrors(transport));
    webConsumer = createClient(ConsumerService, createGrpcWebTransport({ baseUrl: fleet.url }));
  });

  after(async () => {
    await transport.close();
    await fleet[Symbol.asyncDispose]();
  });

  const produce = async (): Promise<void> => {
    const producer = createClient(ProducerService, transport);
    for (let partition = 0; partition < 4; partition++) {
      const request = { topicPartition: { topic, partition }, records: [{ value: new Uint8Array(8) }] };
      const { errorCode } = await producer.produce({ ...request, acks: AcknowledgmentLevel.ACK_ALL });
      assert.equal(errorCode, ErrorCode.OK);
    }
  };
  const has = (reader: GroupReader, count: number) => async () => reader.partitions?.length === count;

  test("members share the records, and one resumes from the other's committed offsets", async () => {
    await produce();
    const first = new GroupReader(webConsumer, 'streams');
    await waitFor('it has read all', async () => first.positions.size === 4, { retryErrors: true });
    assert.deepEqual(first.partitions, [0, 1, 2, 3]);

    const second = new GroupReader(consumer, 'streams');
    await waitFor('the first gives two up', has(first, 2), { retryErrors: true });
    assert.deepEqual(new Set(await first.commit()), new Set([ErrorCode.OK]), 'what it gives up can be committed');
    await waitFor('the second has two', has(second, 2), { retryErrors: true });
    assert.deepEqual([...(first.partitions ?? []), ...(second.partitions ?? [])].sort(), [0, 1, 2, 3]);
    assert.equal(second.positions.size, 0, 'nothing is read twice');

    await produce();
    const isAt = (reader: GroupReader, offset: number) => (partition: number) =>
      reader.positions.get(partition) === offset;
    const isShared = async () => [first, second].every((reader) => reader.partitions?.every(isAt(reader, 2)));
    await waitFor('both read what is theirs', isShared, { retryErrors: true });
    await second.commit();

    await second.leave();
    await waitFor('the first has all again', has(first, 4), { retryErrors: true });
    await first.leave();
    await waitFor(
      'the group is empty',
      async () => (await consumer.describeGroup({ groupId: 'streams' })).group?.state === 'empty',
      { retryErrors: true },
    );
  });

  test('a member that resubscribes after its stream ends keeps its partitions without disturbing the others', async () => {
    const steady = new GroupReader(consumer, 'returning');
    await waitFor('one has all', has(steady, 4), { retryErrors: true });
    const returning = new GroupReader(webConsumer, 'returning', 200);
    const isShared = async () => [steady, returning].every(({ partitions }) => partitions?.length === 2);
    await waitFor('they share', isShared, { retryErrors: true });
    const { memberEpoch } = steady;
    const { memberId, streams } = returning;
    await waitFor('it has come back some times', async () => returning.streams >= streams + 5, { retryErrors: true });
    assert.deepEqual([steady.memberEpoch, steady.partitions?.length], [memberEpoch, 2]);
    assert.deepEqual([returning.memberId, returning.partitions?.length], [memberId, 2]);
    await Promise.all([steady.leave(), returning.leave()]);
  });

  test('a stream ends with STALE_EPOCH when its member rejoins elsewhere, and does not remove that member', async () => {
    const groupId = 'fenced';
    const reader = new GroupReader(consumer, groupId);
    await waitFor('it reads', has(reader, 4), { retryErrors: true });
    const { memberId } = reader;
    const { memberEpoch } = await consumer.joinGroup({ groupId, memberId, topics: [topic] });
    const error = await reader.reading;
    assert.ok(isDomainError(error) && error.code === 'STALE_EPOCH', String(error));
    await consumer.leaveGroup({ groupId, memberId, memberEpoch });
  });

  test('a stream survives a coordinator crash', async () => {
    const reader = new GroupReader(consumer, 'lasting');
    await waitFor('it reads', has(reader, 4), { retryErrors: true });
    const coordinator = await fleet.waitForLeader('__groups', 0);
    await fleet.broker(coordinator).kill();
    await waitFor('it can commit', async () => (await reader.commit()).every((code) => code === ErrorCode.OK), {
      retryErrors: true,
    });
    await fleet.broker(coordinator).start();
    await fleet.waitForActiveBrokers(3);
    const before = new Map(reader.positions);
    await produce();
    const isFurther = async () => [0, 1, 2, 3].every((at) => (reader.positions.get(at) ?? 0) > (before.get(at) ?? 0));
    await waitFor('it reads on', isFurther, { retryErrors: true });
    await reader.leave();
  });

  test('a topic that is created after the member joined is read from the beginning, whatever `start` says', async () => {
    const groupId = 'early';
    const { memberId, memberEpoch, missingTopics } = await consumer.joinGroup({ groupId, topics: ['late'] });
    assert.deepEqual(missingTopics, ['late']);
    await fleet.client.admin.topics.create('late');
    await using producer = fleet.client.producer();
    await producer.send('late', 'first');
    const start = { position: { case: 'boundary', value: OffsetBoundary.LATEST } } as const;
    for await (const { partitions } of consumer.subscribe(
      { groupId, memberId, memberEpoch, start },
      { timeoutMs: 120_000 },
    )) {
      const [fetched] = partitions;
      if (fetched === undefined) continue;
      assert.deepEqual([fetched.batches.length, fetched.nextOffset], [1, 1n]);
      break;
    }
  });

  test('a group that starts at LATEST gets what was written while it had no member', async () => {
    const groupId = 'restarted';
    await fleet.client.admin.topics.create(groupId, { partitions: 1 });
    await using producer = fleet.client.producer();
    const start = { position: { case: 'boundary', value: OffsetBoundary.LATEST } } as const;
    const readUntil = async (isWanted) => {
      const { memberId, memberEpoch } = await consumer.joinGroup({ groupId, topics: [groupId] });
      for await (const response of consumer.subscribe(
        { groupId, memberId, memberEpoch, start },
        { timeoutMs: 120_000 },
      )) {
        if (!isWanted(response)) continue;
        await consumer.leaveGroup({ groupId, memberId, memberEpoch: response.memberEpoch || memberEpoch });
        return response;
      }
    };
    await producer.send(groupId, 'before');
    await readUntil(({ assignment }) => assignment?.partitions.length === 1);
    await producer.send(groupId, 'between');
    const [fetched] = (await readUntil(({ partitions }) => partitions.length > 0)).partitions;
    assert.deepEqual([fetched.batches.length, fetched.nextOffset], [1, 2n]);
  });

  test('gateways and brokers accept the replica_id -1 as a varint of 5 or 10 bytes', async () => {
    const { fetch } = ConsumerService.method;
    await fleet.client.admin.topics.create('fetched', { assignments: [[1]] });
    await using producer = fleet.client.producer();
    await producer.send('fetched', 'x');
    await using direct = createLaneTransport({ baseUrl: `http://${fleet.brokers[0]}` });
    const request = toBinary(
      fetch.input,
      create(fetch.input, { partitions: [{ topicPartition: { topic: 'fetched' } }] }),
    );
    for (const server of [transport, direct]) {
      for (const field of ['18ffffffff0f', '18ffffffffffffffffff01']) {
        const response = await server.rawUnary(fetch, Buffer.concat([request, Buffer.from(field, 'hex')]));
        assert.equal(fromBinary(fetch.output, response).partitions[0].batches.length, 1);
      }
    }
  });

  test('a call without a member ID, or to a broker, fails with advice', async () => {
    const direct = createLaneTransport({ baseUrl: `http://${fleet.brokers[0]}` });
    const first = async (place: LaneTransport, memberId: string): Promise<void> => {
      for await (const _ of createClient(ConsumerService, place).subscribe({ groupId: 'g', memberId })) return;
    };
    await assert.rejects(first(transport, ''), { code: 'INVALID_REQUEST', message: /JoinGroup/ });
    await assert.rejects(first(direct, 'm'), { code: 'INVALID_REQUEST', message: /gateway/ });
    await direct.close();
  });
});
