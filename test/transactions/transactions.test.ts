/** Transactions on a whole fleet: what readers see of them, who may end them, and what outlives their coordinator. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { type Client, createClient } from '@connectrpc/connect';
import { codec, connect } from '@fleetmq/client/node';
import { ConsumerService, IsolationLevel, OffsetBoundary } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel, type RecordBatch } from '@fleetmq/gen/common/types';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { withInlineErrors } from '@fleetmq/shared/testing/inline-errors';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { TransactionalProducer } from './testing/transactional-producer.ts';

const transactionsTopic = '__transactions';
const { READ_COMMITTED, READ_UNCOMMITTED } = IsolationLevel;
const decoder = new TextDecoder();

const textsOf = (batches: readonly RecordBatch[]): string[] =>
  batches.flatMap(({ records }) => records.map(({ value }) => decoder.decode(value)));

describe('transactions', () => {
  let fleet: Fleet;
  let transport: LaneTransport;
  let consumer: Client<typeof ConsumerService>;
  let producer: Client<typeof ProducerService>;
  let topics = 0;

  before(async () => {
    const settings = { broker: { 'groups.partitions': 1, 'transactions.partitions': 1 } };
    fleet = await startFleet({ settings });
    transport = createLaneTransport({ baseUrl: fleet.url });
    consumer = createClient(ConsumerService, withInlineErrors(transport));
    producer = createClient(ProducerService, withInlineErrors(transport));
  });

  after(async () => {
    await transport.close();
    await fleet[Symbol.asyncDispose]();
  });

  const newTopic = async (): Promise<string> => {
    const topic = `t${++topics}`;
    await fleet.client.admin.topics.create(topic, { partitions: 2, replicationFactor: 3 });
    return topic;
  };
  const begin = (id: string, timeoutMs?: number) => new TransactionalProducer(transport, id).init(timeoutMs);
  const fetch = async (topic: string, partition: number, isolationLevel: IsolationLevel, fetchOffset = 0) => {
    const partitions = [{ topicPartition: { topic, partition }, fetchOffset: BigInt(fetchOffset) }];
    const [answer] = (await consumer.fetch({ partitions, isolationLevel })).partitions;
    assert.ok(answer?.errorCode === ErrorCode.OK, answer?.errorMessage);
    return answer;
  };
  const read = async (topic: string, partition: number, isolationLevel: IsolationLevel = READ_COMMITTED) =>
    textsOf((await fetch(topic, partition, isolationLevel)).batches);
  const produce = (topic: string, text: string) =>
    producer.produce({
      topicPartition: { topic, partition: 0 },
      acks: AcknowledgmentLevel.ACK_ALL,
      records: [{ value: new TextEncoder().encode(text) }],
    });

  test('a delayed begin request does not fence its own producer', async () => {
    const { transactionalId } = await begin('late-init');
    const init = () => producer.initTransaction({ transactionalId, incarnationId: 'second start' });
    const { producerId, producerEpoch } = await init();
    assert.equal((await init()).producerEpoch, producerEpoch);
    await producer.commitTransaction({ transactionalId, producerId, producerEpoch });
    await assert.rejects(init(), { code: 'DUPLICATE_REQUEST' });
  });

  test('P17: READ_COMMITTED consumers see all of a transaction or none of it', async () => {
    const topic = await newTopic();
    const one = await begin('whole');
    await one.send(topic, 0, 'a');
    await one.send(topic, 1, 'b');
    await produce(topic, 'plain');
    assert.deepEqual([await read(topic, 0), await read(topic, 1)], [[], []]);
    assert.deepEqual(await read(topic, 0, READ_UNCOMMITTED), ['a', 'plain']);
    const open = await fetch(topic, 0, READ_COMMITTED);
    assert.deepEqual([open.lastStableOffset, open.highWatermark, open.nextOffset], [0n, 2n, 0n]);
    await one.commit();
    assert.deepEqual([await read(topic, 0), await read(topic, 1)], [['a', 'plain'], ['b']]);

    await one.send(topic, 0, 'aborted');
    await one.send(topic, 0, 'aborted, too');
    await one.abort();
    await one.send(topic, 0, 'c');
    await one.commit();
    assert.deepEqual(await read(topic, 0), ['a', 'plain', 'c']);
    assert.deepEqual(await read(topic, 0, READ_UNCOMMITTED), ['a', 'plain', 'aborted', 'aborted, too', 'c']);
    const { abortedTransactions, lastStableOffset, highWatermark } = await fetch(topic, 0, READ_COMMITTED);
    assert.deepEqual(
      abortedTransactions.map(({ producerId, firstOffset }) => [producerId, firstOffset]),
      [[one.producerId, 3n]],
    );
    assert.equal(lastStableOffset, highWatermark);
  });

  test('READ_COMMITTED also applies to FetchBatch, Subscribe and ListOffsets', async () => {
    const topic = await newTopic();
    const one = await begin('every-way');
    await one.send(topic, 0, 'aborted');
    await one.abort();
    await one.send(topic, 0, 'a');
    await one.commit();
    await one.send(topic, 0, 'open');
    const fetched = await consumer.fetchBatch({ topics: [topic], isolationLevel: READ_COMMITTED });
    assert.deepEqual(textsOf(fetched.partitions.flatMap(({ batches }) => batches)), ['a']);
    const topicPartition = { topic, partition: 0 };
    const position = { position: { case: 'boundary', value: OffsetBoundary.LATEST } } as const;
    const latest = async (isolationLevel: IsolationLevel) =>
      (await consumer.listOffsets({ partitions: [{ topicPartition, position }], isolationLevel })).partitions[0]
        ?.offset;
    assert.deepEqual([await latest(READ_COMMITTED), await latest(READ_UNCOMMITTED)], [4n, 5n]);

    const seen: string[] = [];
    const leaving = new AbortController();
    const subscription = consumer.subscribe(
      { partitions: [{ topicPartition }], isolationLevel: READ_COMMITTED },
      { signal: leaving.signal },
    );
    for await (const { partitions } of subscription) {
      seen.push(...textsOf(partitions.flatMap(({ batches }) => batches)));
      if (seen.length === 1) await one.commit();
      if (seen.length >= 2) break;
    }
    leaving.abort();
    assert.deepEqual(seen, ['a', 'open']);
  });

  test('P18: offsets committed in a transaction take effect together with its records', async () => {
    const topic = await newTopic();
    const one = await begin('offsets');
    const committed = async (requireStable = false) => {
      const timeoutMs = requireStable ? 3_000 : 60_000;
      const { offsets } = await consumer.fetchOffsets({ groupId: 'eos', requireStable }, { timeoutMs });
      return offsets.map(({ offset }) => offset);
    };
    await one.commitOffset('eos', topic, 0, 7);
    await one.send(topic, 1, 'result');
    assert.deepEqual(await committed(), []);
    await assert.rejects(committed(true), { code: /^(NOT_AVAILABLE|TIMEOUT)$/ }, 'who wants stable offsets waits');
    await one.commit();
    assert.deepEqual([await committed(true), await read(topic, 1)], [[7n], ['result']]);
    await one.commitOffset('eos', topic, 0, 9);
    await one.abort();
    assert.deepEqual(await committed(true), [7n]);
  });

  test('a second producer with the same ID fences the first and aborts its open transaction', async () => {
    const topic = await newTopic();
    const first = await begin('twice');
    await first.send(topic, 0, 'first');
    const second = await begin('twice');
    assert.equal(second.producerId, first.producerId);
    await assert.rejects(first.send(topic, 0, 'late'), { code: 'PRODUCER_FENCED' });
    await assert.rejects(first.send(topic, 1, 'late'), { code: 'PRODUCER_FENCED' });
    await assert.rejects(first.commit(), { code: 'PRODUCER_FENCED' });
    await second.send(topic, 0, 'second');
    await second.commit();
    assert.deepEqual(await read(topic, 0), ['second']);
  });

  test('J15, J20: a retried call gets the same response, and does not end a later transaction', async () => {
    const topic = await newTopic();
    const one = await begin('repeated');
    await one.send(topic, 0, 'a');
    const before = one.identity;
    await one.commit();
    const again = await producer.commitTransaction(before);
    assert.deepEqual([again.producerId, again.producerEpoch], [one.producerId, one.producerEpoch]);
    await one.send(topic, 0, 'b');
    await producer.commitTransaction(before);
    await assert.rejects(producer.abortTransaction(before), { code: 'TRANSACTION_COMMITTED' });
    assert.deepEqual(await read(topic, 0), ['a']);
    await one.abort();
    assert.deepEqual(await read(topic, 0), ['a']);
  });

  test('a transaction is aborted when it times out or when an operator requests it', async () => {
    const topic = await newTopic();
    const slow = await begin('slow', 500);
    await slow.send(topic, 0, 'slow');
    await produce(topic, 'plain');
    await waitFor('the abort', async () => (await read(topic, 0)).length === 1, { retryErrors: true });
    await assert.rejects(slow.commit(), { code: 'TRANSACTION_ABORTED' });
    await slow.abort();
    await slow.send(topic, 0, 'again');
    await slow.commit();
    assert.deepEqual(await read(topic, 0), ['plain', 'again']);

    const hanging = await begin('hanging');
    await hanging.send(topic, 1, 'hanging');
    const { transactions } = await producer.listTransactions({ openOnly: true });
    assert.deepEqual(
      transactions.map(({ transactionalId, state }) => [transactionalId, state]),
      [['hanging', 'open']],
    );
    const described = await producer.describeTransaction({ transactionalId: 'hanging' });
    assert.deepEqual([described.partitions[0]?.topic, described.partitions[0]?.partition], [topic, 1]);
    assert.equal((await producer.forceAbortTransaction({ transactionalId: 'hanging' })).aborted, true);
    await assert.rejects(hanging.commit(), { code: 'TRANSACTION_ABORTED' });
    const { lastStableOffset, highWatermark } = await fetch(topic, 1, READ_COMMITTED);
    assert.equal(lastStableOffset, highWatermark);
    const ids: string[] = [];
    for (let pageToken = 'a'; pageToken !== '';) {
      const page = await producer.listTransactions({ pageSize: 2, pageToken });
      ids.push(...page.transactions.map(({ transactionalId }) => transactionalId));
      pageToken = page.nextPageToken;
    }
    assert.ok(ids.includes('hanging') && ids.includes('slow') && ids.length > 2, String(ids));
    assert.deepEqual(ids, [...new Set(ids)].sort());
  });

  test('bad input changes nothing', async () => {
    const topic = await newTopic();
    const nobody = new TransactionalProducer(transport, 'nobody');
    await assert.rejects(nobody.commit(), { code: 'UNKNOWN_PRODUCER' });
    await assert.rejects(nobody.send(topic, 0, 'x'), { code: 'INVALID_REQUEST' });
    nobody.producerId = 77n;
    await assert.rejects(nobody.send(topic, 0, 'x'), { code: 'UNKNOWN_PRODUCER' });
    await assert.rejects(begin('long', 900_001), { code: 'INVALID_REQUEST' });
    assert.deepEqual(await read(topic, 0, READ_UNCOMMITTED), []);
    // The topic goes while the transaction is open: the rest of it is committed.
    const one = await begin('vanished');
    const other = await newTopic();
    await one.send(other, 0, 'gone');
    await one.send(topic, 0, 'stays');
    await fleet.client.admin.topics.delete(other);
    await one.commit();
    assert.deepEqual(await read(topic, 0), ['stays']);
  });

  test('J13: a transaction survives a coordinator crash', async () => {
    const topic = await newTopic();
    const one = await begin('lasting');
    await one.send(topic, 0, 'a');
    const coordinator = await fleet.waitForLeader(transactionsTopic, 0);
    await fleet.broker(coordinator).kill();
    await one.send(topic, 1, 'b');
    await one.commit();
    assert.deepEqual([await read(topic, 0), await read(topic, 1)], [['a'], ['b']]);
    await fleet.broker(coordinator).start();
    await fleet.waitForActiveBrokers(3);
  });

  for (const way of ['a gateway', 'brokers'] as const) {
    test(`the client commits a transaction's work only if it succeeds, through ${way}`, async () => {
      const topic = await newTopic();
      await using client = await connect(way === 'brokers' ? { brokers: fleet.brokers } : { url: fleet.url });
      const transactionalId = `client-${way}`;
      await using transactional = client.transactionalProducer({ transactionalId });
      const count = await transactional.transaction(async (transaction) => {
        const sent = ['a', 'b', 'c'].map((value) => transaction.send(topic, value, { partition: 0 }));
        await transaction.commitOffsets(transactionalId, [{ topic, partition: 1, offset: 3 }]);
        return (await Promise.all(sent)).length;
      });
      assert.equal(count, 3);
      const failed = transactional.transaction(async (transaction) => {
        await transaction.send(topic, 'failed', { partition: 0 });
        throw new Error('the work fails');
      });
      await assert.rejects(failed, { message: 'the work fails' });
      await transactional.transaction((transaction) => transaction.sendBatch([{ topic, value: 'd', partition: 0 }]));
      const values = async (isolation: 'committed' | 'uncommitted') => {
        const options = { isolation, from: 'earliest', until: 'end', value: codec.string } as const;
        const seen: string[] = [];
        for await (const { value } of client.consumer({ topic, ...options })) seen.push(value ?? '');
        return seen;
      };
      assert.deepEqual(await values('committed'), ['a', 'b', 'c', 'd']);
      assert.deepEqual(await values('uncommitted'), ['a', 'b', 'c', 'failed', 'd']);
      const { offsets } = await consumer.fetchOffsets({ groupId: transactionalId });
      assert.equal(offsets[0]?.offset, 3n);

      await using other = client.transactionalProducer({ transactionalId });
      await other.transaction((transaction) => transaction.send(topic, 'e', { partition: 0 }));
      const late = transactional.transaction((transaction) => transaction.send(topic, 'late', { partition: 0 }));
      await assert.rejects(late, { code: 'PRODUCER_FENCED' });
      assert.deepEqual(await values('committed'), ['a', 'b', 'c', 'd', 'e']);
    });
  }

  test('the client lists, describes and ends transactions without a gateway', async () => {
    const topic = await newTopic();
    const ids = ['admin-a', 'admin-b'];
    for (const id of ids) await (await begin(id)).send(topic, 0, id);
    for (const address of fleet.brokers) {
      await using client = await connect({ brokers: [address] });
      const listed = await client.admin.transactions.list({ prefix: 'admin-', openOnly: true });
      assert.deepEqual(
        listed.map(({ transactionalId }) => transactionalId),
        ids,
      );
      const { partitions } = await client.admin.transactions.describe('admin-a');
      assert.equal(partitions[0]?.topic, topic);
    }
    await using client = await connect({ brokers: fleet.brokers });
    const { transactions } = client.admin;
    assert.deepEqual([await transactions.abort('admin-a'), await transactions.abort('admin-a')], [true, false]);
    await assert.rejects(transactions.describe('admin-none'), { code: 'UNKNOWN_PRODUCER' });
  });
});

test('a producer continues transparently after it was idle for so long that its state expired', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { t: {} } });
  await using producer = fleet.client.transactionalProducer({ transactionalId: 'weekly' });
  const write = (text: string) => producer.transaction(async (transaction) => void transaction.send('t', text));
  await write('first');
  // Its rest begins when the coordinator has first seen it idle.
  const { transactions } = fleet.client.admin;
  await waitFor('it is idle', async () => (await transactions.describe('weekly')).transaction?.state === 'idle', {
    retryErrors: true,
  });
  fleet.clock.advance(8 * 86_400_000);
  await waitFor('it is forgotten', async () => (await transactions.list()).length === 0, { retryErrors: true });
  await write('a week later');
});
