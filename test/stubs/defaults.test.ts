/** What a caller gets that has only generated stubs, sets no optional field, and reads nothing but the status of a write. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, describe, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { status } from '@grpc/grpc-js';
import { committedValues, recordsOf, recordsWith, stubsOf } from './testing/stubs.ts';

const settings = { broker: { 'groups.partitions': 1, 'transactions.partitions': 1 } };
const fleet = await startFleet({ controllers: 1, brokers: 1, settings });
const listeners = { gateway: stubsOf(fleet.url), broker: stubsOf(`http://${fleet.brokers[0]}`) };
after(async () => {
  for (const rpc of Object.values(listeners)) rpc[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});

const large = 'x'.repeat(2_000);
const tooLarge = { code: status.INVALID_ARGUMENT, details: /max\.message\.bytes|too large|exceed/ };

async function createPartition() {
  const topicPartition = { topic: randomUUID(), partition: 0 };
  await listeners.gateway.CreateTopic({ name: topicPartition.topic, config: { 'max.message.bytes': '1024' } });
  await committedValues(listeners.gateway, topicPartition);
  return topicPartition;
}

async function begin() {
  const transactionalId = randomUUID();
  const { producerId, producerEpoch } = await listeners.gateway.InitTransaction({ transactionalId });
  return { transactionalId, producerId, producerEpoch };
}

/** Returns the error code of each response, and the status if the stream has failed. It closes the stream only with `end`. */
function sendOnStream(rpc, requests, { end = true } = {}) {
  const stream = rpc.ProduceStream();
  for (const request of requests) stream.write(request);
  if (end) stream.end();
  return new Promise((resolve) => {
    const outcomes = [];
    stream.on('data', ({ errorCode }) => outcomes.push(errorCode));
    stream.on('error', ({ code }) => resolve([...outcomes, status[code]]));
    stream.on('end', () => setImmediate(resolve, outcomes));
  });
}

for (const [listener, rpc] of Object.entries(listeners)) {
  describe(`at a ${listener}`, () => {
    test('a write that is refused fails its call, unless it has inline_errors', async () => {
      const topicPartition = await createPartition();
      const records = recordsWith([large]);
      const calls = {
        Produce: { topicPartition, records },
        Append: { topicPartition, records, anyOffset: true },
        ProduceBatch: { partitions: [{ topicPartition, batch: { records } }] },
      };
      for (const [name, request] of Object.entries(calls)) {
        await assert.rejects(rpc[name](request), tooLarge, name);
        const response = await rpc[name]({ ...request, inlineErrors: true });
        assert.equal((response.partitions?.[0] ?? response).errorCode, 'RECORD_TOO_LARGE', name);
      }
      const missing = { ...topicPartition, partition: 9 };
      const notFound = { code: status.NOT_FOUND };
      await assert.rejects(rpc.DeleteRecords({ partitions: [{ topicPartition: missing }] }), notFound);
      await assert.rejects(rpc.ResetOffsets({ groupId: 'g', partitions: [missing], position: { offset: 0 } }));
    });

    test('a group is not reset to an offset past the end, such as a time', async () => {
      const partitions = [await createPartition()];
      const reset = (offset) => rpc.ResetOffsets({ groupId: 'late', partitions, position: { offset } });
      await assert.rejects(reset(Date.now()), { code: status.OUT_OF_RANGE });
      await reset(0);
    });

    test('outside a transaction, the other writes of a call keep their results', async () => {
      const topicPartition = await createPartition();
      const requests = [large, 'small'].map((value) => ({ topicPartition, records: recordsWith([value]) }));
      assert.deepEqual(await sendOnStream(rpc, requests), ['RECORD_TOO_LARGE', 'OK', 'INVALID_ARGUMENT']);
      const partitions = requests.map(({ records }) => ({ topicPartition, batch: { records } }));
      const codes = (await rpc.ProduceBatch({ partitions })).partitions.map(({ errorCode }) => errorCode);
      assert.deepEqual(codes, ['RECORD_TOO_LARGE', 'OK']);
      const conflict = await rpc.Append({ ...requests[1], expectedOffset: 0 });
      assert.deepEqual([conflict.errorCode, conflict.nextOffset], ['OFFSET_CONFLICT', 2]);
    });

    for (const joinsBy of ['request', 'record']) {
      test(`a call that has a refused write of a transaction fails, if the ${joinsBy} names that`, async () => {
        const places = [await createPartition(), await createPartition()];
        const writesOf = ({ transactionalId }) =>
          ['debit', large].map((value, index) => ({
            topicPartition: places[index],
            records: recordsWith(
              [value],
              joinsBy === 'record' ? { transactionalId: Buffer.from(transactionalId) } : {},
            ),
          }));

        const streamed = await begin();
        const fields = joinsBy === 'request' ? { ...streamed, transactional: true } : {};
        const requests = writesOf(streamed).map((write) => ({ ...write, ...fields }));
        assert.deepEqual(await sendOnStream(rpc, requests, { end: false }), ['OK', 'INVALID_ARGUMENT']);
        await rpc.AbortTransaction(streamed);

        const batched = await begin();
        const { transactionalId, ...producer } = batched;
        const header = joinsBy === 'request' ? { ...producer, attributes: 1 } : {};
        const partitions = writesOf(batched).map(({ topicPartition, records }) => ({
          topicPartition,
          batch: { ...header, records },
        }));
        await assert.rejects(
          rpc.ProduceBatch({ partitions, ...(joinsBy === 'request' && { transactionalId }) }),
          tooLarge,
        );
        await rpc.AbortTransaction(batched);
        assert.deepEqual(await committedValues(rpc, places[0]), []);
      });
    }

    test('a commit fails if an offset is refused, or if it would be outside its transaction', async () => {
      const topicPartition = await createPartition();
      const groupId = topicPartition.topic;
      const transaction = await begin();
      const offsets = [{ topicPartition, offset: 1 }];
      const missing = { topicPartition: { topic: 'missing' }, offset: 1 };
      const partlyRefused = { ...transaction, groupId, offsets: [...offsets, missing] };
      await assert.rejects(rpc.CommitOffsets(partlyRefused), { code: status.NOT_FOUND });
      const unnamed = { ...transaction, transactionalId: '', groupId, offsets };
      await assert.rejects(rpc.CommitOffsets(unnamed), { details: /no transactional_id/ });
      await rpc.AbortTransaction(transaction);
      assert.deepEqual((await rpc.FetchOffsets({ groupId })).offsets, []);
      const deleted = await rpc.CommitOffsets({ groupId, offsets: [{ ...missing, topicId: randomUUID() }] });
      assert.equal(deleted.offsets[0].errorCode, 'TOPIC_NOT_FOUND');
    });

    test('a read starts at the earliest record, and has only committed ones unless it asks for all', async () => {
      const topicPartition = await createPartition();
      const write = (value, fields) => rpc.Produce({ topicPartition, records: recordsWith([value]), ...fields });
      const transaction = await begin();
      await write('aborted', { ...transaction, transactional: true });
      const { producerEpoch } = await rpc.AbortTransaction(transaction);
      await write('plain');
      await write('open', { ...transaction, producerEpoch, transactional: true });

      const firstRecords = async (request) => {
        for await (const response of rpc.Subscribe(request).on('error', () => {})) {
          if (response.partitions.flatMap(recordsOf).length > 0) return response;
        }
      };
      const partitions = [{ topicPartition }];
      const reads = {
        Fetch: (fields) => rpc.Fetch({ partitions, ...fields }),
        FetchBatch: (fields) => rpc.FetchBatch({ topics: [topicPartition.topic], ...fields }),
        Subscribe: (fields) => firstRecords({ partitions, maxAge: { seconds: 5 }, ...fields }),
      };
      const all = { isolationLevel: 'READ_UNCOMMITTED' };
      for (const [name, read] of Object.entries(reads)) {
        const values = async (fields) => (await read(fields)).partitions.flatMap(recordsOf).map(({ value }) => value);
        assert.deepEqual(await values({}), ['plain'], name);
        assert.deepEqual(await values(all), ['aborted', 'plain', 'open'], name);
      }
      const latest = { partitions: [{ topicPartition, position: { boundary: 'OFFSET_BOUNDARY_LATEST' } }] };
      assert.equal((await rpc.ListOffsets(latest)).partitions[0].offset, 3);
      assert.equal((await rpc.ListOffsets({ ...latest, ...all })).partitions[0].offset, 4);
      assert.equal((await fleet.client.admin.listOffsets([topicPartition], 'latest'))[0].offset, 3);
    });
  });
}

test('a write without acks waits for the replicas, and ACK_NONE does only in a transaction', async () => {
  await using pair = await startFleet({ controllers: 1, brokers: 2, settings });
  using gateway = stubsOf(pair.url);
  using broker = stubsOf(`http://${pair.brokers[0]}`);
  await gateway.CreateTopic({ name: 'orders', replicationFactor: 2, config: { 'min.insync.replicas': '2' } });
  const { producerId, producerEpoch } = await gateway.InitTransaction({ transactionalId: 'id' });
  const transaction = { transactional: true, transactionalId: 'id', producerId, producerEpoch };
  const topicPartition = { topic: 'orders' };
  const records = recordsWith(['a']);
  const common = { timeout: { seconds: 1 }, inlineErrors: true };
  const request = { ...common, topicPartition, records };
  await pair.broker(2).stop();
  await waitFor(
    'the follower to leave the ISR',
    async () => (await gateway.Produce({ ...request, acks: 'ACK_ALL' })).errorCode === 'NOT_ENOUGH_REPLICAS',
  );
  for (const rpc of [gateway, broker]) {
    const codesWith = async (fields) => {
      const batch = await rpc.ProduceBatch({
        ...common,
        ...fields,
        partitions: [{ topicPartition, batch: { records } }],
      });
      const unary = await rpc.Produce({ ...request, ...fields });
      return [
        unary.errorCode,
        batch.partitions[0].errorCode,
        ...(await sendOnStream(rpc, [{ ...request, ...fields }])),
      ];
    };
    assert.deepEqual(await codesWith({}), Array(3).fill('NOT_ENOUGH_REPLICAS'));
    assert.deepEqual(await codesWith({ acks: 'ACK_NONE' }), Array(3).fill('OK'));
    assert.equal(
      (await rpc.Produce({ ...request, ...transaction, acks: 'ACK_NONE' })).errorCode,
      'NOT_ENOUGH_REPLICAS',
    );
  }
  await using producer = pair.client.producer({ acks: 'none' });
  // The client sends a small batch on a stream, and a large one in ProduceBatch.
  for (const value of ['small', randomUUID().repeat(2_000)]) await producer.send('orders', value);
});
