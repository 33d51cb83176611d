/** Transactions of both generations of Kafka clients, request by request. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  DescribeProducers,
  DescribeTransactions,
  EndTxn,
  InitProducerId,
  ListTransactions,
  OffsetFetch,
  TxnOffsetCommit,
} from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { connectWire, errorOf } from './testing/wire-client.ts';

const settings = { broker: { 'groups.partitions': 1, 'transactions.partitions': 1 } };
const fleet = await startFleet({ controllers: 1, brokers: 3, settings });
const kafka = await connectWire(fleet.url);
after(async () => {
  kafka[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});

/** A producer that writes to the topic with its own name. */
async function producerOf(name, { keepsEpoch, transactionTimeoutMs = 60_000 }) {
  await fleet.client.admin.topics.create(name, { partitions: 1, ifNotExists: true });
  const self = { transactionalId: name, producerId: -1n, producerEpoch: -1 };
  let sequence = 0;
  const adopt = ({ producerId, producerEpoch }) => {
    Object.assign(self, { producerId, producerEpoch });
    sequence = 0;
  };
  const init = async () => adopt(await kafka.call(InitProducerId, { ...self, transactionTimeoutMs }));
  await init();
  return {
    self,
    init,
    async begin() {
      const request = {
        v3AndBelowTransactionalId: name,
        v3AndBelowProducerId: self.producerId,
        v3AndBelowProducerEpoch: self.producerEpoch,
        v3AndBelowTopics: [{ name, partitions: [0] }],
      };
      const {
        resultsByTopicV3AndBelow: [topic],
      } = await kafka.call(AddPartitionsToTxn, request);
      return errorOf({ errorCode: topic.resultsByPartition[0].partitionErrorCode });
    },
    write: (value, baseSequence = sequence++) =>
      kafka.produce(name, [{ value }], { ...self, baseSequence, version: keepsEpoch ? 7 : 12 }),
    async commitOffset(committedOffset) {
      if (keepsEpoch) await kafka.call(AddOffsetsToTxn, { ...self, groupId: name });
      const topics = [{ name, partitions: [{ committedOffset }] }];
      return errorOf(
        (await kafka.call(TxnOffsetCommit, { ...self, groupId: name, topics }, keepsEpoch ? 2 : 5)).topics[0]
          .partitions[0],
      );
    },
    async end(committed, version = keepsEpoch ? 2 : 5) {
      const response = await kafka.call(EndTxn, { ...self, committed }, version);
      if (!keepsEpoch && response.errorCode === 0) adopt(response);
      return errorOf(response);
    },
  };
}

const committed = (topic) => kafka.fetch(topic, 0, { isolationLevel: 1 });
const isIdle = async (name) => (await fleet.client.admin.transactions.describe(name)).transaction.state === 'idle';

for (const keepsEpoch of [true, false]) {
  const kind = keepsEpoch ? 'kept-epoch' : 'own-epochs';

  test(`${kind}: readers see the committed records and offsets, and none of the aborted ones`, async () => {
    const producer = await producerOf(kind, { keepsEpoch });
    for (const [index, isCommit] of [true, false, true, false].entries()) {
      if (keepsEpoch) assert.equal(await producer.begin(), 'NONE');
      assert.deepEqual(
        [await producer.write(`a${index}`), await producer.write(`b${index}`)],
        [3 * index, 3 * index + 1],
      );
      assert.deepEqual([await producer.commitOffset(BigInt(index)), await producer.end(isCommit)], ['NONE', 'NONE']);
    }
    const { values, nextOffset } = await committed(kind);
    assert.deepEqual([values, nextOffset, (await kafka.fetch(kind)).values.length], [['a0', 'b0', 'a2', 'b2'], 12, 8]);
    const { topics } = await kafka.call(OffsetFetch, { groupId: kind, topics: null, requireStable: true }, 7);
    assert.equal(topics[0].partitions[0].committedOffset, 2n);
  });

  test(`${kind}: a second producer aborts and fences the first, and starts its sequence again`, async () => {
    const name = `${kind}-fenced`;
    const first = await producerOf(name, { keepsEpoch });
    if (keepsEpoch) await first.begin();
    await first.write('zombie');
    const second = await producerOf(name, { keepsEpoch });
    if (keepsEpoch) await second.begin();
    await second.write('successor');
    assert.deepEqual(
      [await first.write('late'), await first.end(true), await second.end(true)],
      ['INVALID_PRODUCER_EPOCH', 'PRODUCER_FENCED', 'NONE'],
    );
    assert.deepEqual((await committed(name)).values, ['successor']);
  });

  test(`${kind}: no part of a transaction that timed out can be committed, and its producer can recover`, async () => {
    const name = `${kind}-slow`;
    const producer = await producerOf(name, { keepsEpoch, transactionTimeoutMs: 2_000 });
    if (keepsEpoch) await producer.begin();
    await producer.write('first half');
    await waitFor('the abort', () => isIdle(name));
    // These are the responses of Kafka 4.4.
    if (keepsEpoch) {
      assert.deepEqual(
        [await producer.begin(), await producer.end(true, 1)],
        ['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'],
      );
    }
    assert.deepEqual(
      [await producer.write('second half'), await producer.commitOffset(1n)],
      ['INVALID_PRODUCER_EPOCH', 'INVALID_PRODUCER_EPOCH'],
    );
    assert.deepEqual(
      [await producer.end(true), await producer.end(false)],
      keepsEpoch ? ['PRODUCER_FENCED', 'PRODUCER_FENCED'] : ['INVALID_TXN_STATE', 'NONE'],
    );
    if (keepsEpoch) await producer.init().then(producer.begin);
    await producer.write('again');
    assert.deepEqual([await producer.end(true), (await committed(name)).values], ['NONE', ['again']]);
  });
}

test('a kept epoch deduplicates across transactions and failovers, and cannot write outside a transaction', async () => {
  const producer = await producerOf('continued', { keepsEpoch: true });
  await producer.begin();
  await producer.write('one');
  assert.deepEqual(
    [await producer.end(true), await producer.end(true), await producer.end(false)],
    ['NONE', 'NONE', 'INVALID_TXN_STATE'],
  );
  assert.equal(await producer.write('outside', 1), 'INVALID_TXN_STATE');
  await fleet.broker(await fleet.waitForLeader('continued', 0)).stop();
  await producer.begin();
  assert.deepEqual(
    [await producer.write('one', 0), await producer.write('gap', 2), await producer.write('two')],
    [0, 'OUT_OF_ORDER_SEQUENCE_NUMBER', 2],
  );
  await producer.end(true);
  assert.deepEqual((await committed('continued')).values, ['one', 'two']);
});

for (const keepsEpoch of [true, false]) {
  test(`an open transaction is found from its partition, with ${keepsEpoch ? 'a kept' : 'its own'} epoch`, async () => {
    const name = `listed-${keepsEpoch}`;
    const producer = await producerOf(name, { keepsEpoch });
    const producerIdFilters = [producer.self.producerId];
    const listed = async (...stateFilters) =>
      (await kafka.call(ListTransactions, { stateFilters, producerIdFilters })).transactionStates.map(
        (each) => `${each.transactionalId} ${each.transactionState}`,
      );
    const write = async () => [keepsEpoch && (await producer.begin()), await producer.write('v')];
    assert.deepEqual([await listed(), await listed('Ongoing')], [[`${name} Empty`], []]);
    await write();
    await producer.end(true);
    assert.deepEqual(await listed('CompleteCommit'), [`${name} CompleteCommit`]);
    await write();
    assert.deepEqual(await listed('Ongoing'), [`${name} Ongoing`]);

    const { topics } = await kafka.call(DescribeProducers, { topics: [{ name, partitionIndexes: [0, 1] }] });
    assert.deepEqual(topics[0].partitions.map(errorOf), ['NONE', 'UNKNOWN_TOPIC_OR_PARTITION']);
    assert.partialDeepStrictEqual(topics[0].partitions[0].activeProducers, [
      { producerId: producer.self.producerId, lastSequence: keepsEpoch ? 1 : 0, currentTxnStartOffset: 2n },
    ]);
    const [open, missing] = (await kafka.call(DescribeTransactions, { transactionalIds: [name, 'none'] }))
      .transactionStates;
    assert.partialDeepStrictEqual(open, {
      ...producer.self,
      transactionTimeoutMs: 60_000,
      topics: [{ topic: name, partitions: [0] }],
    });
    assert.equal(errorOf(missing), 'TRANSACTIONAL_ID_NOT_FOUND');
  });
}

test('the commit of an evicted transactional ID is fenced, so that Flink can restore an old checkpoint', async () => {
  const settings = { broker: { 'transactions.partitions': 1, 'transactions.per-partition': 2 } };
  await using small = await startFleet({ controllers: 1, brokers: 1, settings });
  using wire = await connectWire(small.url);
  const initialize = (transactionalId) =>
    wire.call(InitProducerId, { transactionalId, transactionTimeoutMs: 60_000, producerId: -1n, producerEpoch: -1 });
  const { producerId, producerEpoch } = await initialize('sink-1');
  async function commitErrors(transactionalId) {
    const request = { transactionalId, producerId, producerEpoch, committed: true };
    return [errorOf(await wire.call(EndTxn, request, 4)), errorOf(await wire.call(EndTxn, request, 5))];
  }
  assert.deepEqual(await commitErrors('unknown'), ['INVALID_PRODUCER_ID_MAPPING', 'INVALID_PRODUCER_ID_MAPPING']);

  await initialize('sink-2');
  await initialize('sink-3');
  assert.deepEqual(await commitErrors('sink-1'), ['PRODUCER_FENCED', 'PRODUCER_FENCED']);
});
