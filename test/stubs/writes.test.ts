/** What becomes of the writes of a caller that has only generated stubs, and leaves fields unset (P15, P17). */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { zstdCompressSync } from 'node:zlib';
import { create, toBinary } from '@bufbuild/protobuf';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { committedValues, recordsWith, stubsOf, withInlineErrors } from './testing/stubs.ts';

let fleet: Fleet;
let rpc: ReturnType<typeof stubsOf>;
let names = 0;

before(async () => {
  fleet = await startFleet({ controllers: 1, brokers: 1, settings: { broker: { 'transactions.partitions': 2 } } });
  rpc = withInlineErrors(stubsOf(fleet.url));
});

after(async () => {
  rpc[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});

async function createPartition(config = {}) {
  const topic = `topic-${names++}`;
  await rpc.CreateTopic({ name: topic, config });
  return { topic, partition: 0 };
}

async function initialize(fields = {}) {
  const { transactionalId = `transaction-${names++}` } = fields;
  const { producerId, producerEpoch } = await rpc.InitTransaction({ ...fields, transactionalId });
  return { transactionalId, producerId, producerEpoch };
}

function outcomeOf({ errorCode, duplicate, offset }) {
  if (errorCode !== 'OK') return errorCode;
  return duplicate ? `duplicate of ${offset}` : `stored at ${offset}`;
}

function compressed(records) {
  const entries = toBinary(RecordBatchSchema, create(RecordBatchSchema, { records }));
  return { compressionType: 2, recordCount: records.length, compressedRecords: zstdCompressSync(entries) };
}

describe('a used sequence number', () => {
  const headers = [
    { key: 'a', value: Buffer.from('1') },
    { key: 'b', value: Buffer.from('2') },
  ];
  const seconds = Math.floor(Date.now() / 1_000);
  const original = { key: Buffer.from('k'), value: Buffer.from('v'), headers, timestamp: { seconds } };
  const changes = [
    ['nothing', {}, true],
    ['the timestamp', { timestamp: { seconds: seconds + 1 } }, true],
    ['the order of the headers', { headers: headers.toReversed() }, true],
    ['the key', { key: Buffer.from('K') }, false],
    ['the value', { value: Buffer.from('V') }, false],
    ['a missing value', { value: undefined }, false],
    ['a missing header', { headers: headers.slice(1) }, false],
    ["a header's value", { headers: [headers[0], { key: 'b', value: Buffer.from('3') }] }, false],
  ];
  const acks = 'ACK_ALL';
  const asBatch = async (topicPartition, batch, fields) =>
    (await rpc.ProduceBatch({ acks, partitions: [{ topicPartition, batch }], ...fields })).partitions[0];
  const calls = {
    Produce: (topicPartition, producerId, records) => rpc.Produce({ topicPartition, producerId, records, acks }),
    Append: (topicPartition, producerId, records) =>
      rpc.Append({ topicPartition, producerId, records, anyOffset: true }),
    ProduceBatch: (topicPartition, producerId, records) => asBatch(topicPartition, { producerId, records }),
    'a compressed batch': (topicPartition, producerId, records) =>
      asBatch(topicPartition, { producerId, ...compressed(records) }),
  };

  for (const [name, write] of Object.entries(calls)) {
    test(`is a retry in ${name} only with the same keys, values and headers`, async () => {
      const topicPartition = await createPartition();
      const { producerId } = await rpc.InitTransaction({});
      assert.equal(outcomeOf(await write(topicPartition, producerId, [original, original])), 'stored at 0');
      for (const [what, change, isRetry] of changes) {
        const response = await write(topicPartition, producerId, [original, { ...original, ...change }]);
        assert.equal(outcomeOf(response), isRetry ? 'duplicate of 0' : 'OUT_OF_ORDER_SEQUENCE', what);
        if (!isRetry) assert.match(response.errorMessage, /Set base_sequence to 2,/, what);
      }
      assert.match((await write(topicPartition, producerId, [original])).errorMessage, /expected 2 in base_sequence/);
      assert.equal(outcomeOf(await calls.Produce(topicPartition, producerId, [original, original])), 'duplicate of 0');
      assert.deepEqual(await committedValues(rpc, topicPartition), ['v', 'v']);
    });
  }

  test('is still a retry if five new batches follow it in the same request', async () => {
    const topicPartition = await createPartition();
    const { producerId } = await rpc.InitTransaction({});
    const partitions = [0, 1, 2, 3, 4, 5, 6].map((baseSequence) => ({
      topicPartition,
      batch: { producerId, baseSequence, records: [original] },
    }));
    await rpc.ProduceBatch({ acks, partitions: partitions.slice(0, 2) });
    const response = await rpc.ProduceBatch({ acks, partitions });
    const stored = [2, 3, 4, 5, 6].map((offset) => `stored at ${offset}`);
    assert.deepEqual(response.partitions.map(outcomeOf), ['duplicate of 0', 'duplicate of 1', ...stored]);
  });

  test('from before the last five batches is a retry by its key, and without one is reported as stored', async () => {
    const topicPartition = await createPartition();
    const { producerId } = await rpc.InitTransaction({});
    const values = [...'abcdefgh'];
    const write = (baseSequence, idempotencyKey = `key-${baseSequence}`) =>
      rpc.Produce({
        topicPartition,
        producerId,
        baseSequence,
        idempotencyKey,
        records: recordsWith([values[baseSequence]]),
        acks,
      });
    for (let index = 0; index < 7; index++) assert.equal(outcomeOf(await write(index)), `stored at ${index}`);
    for (let index = 0; index < 7; index++) assert.equal(outcomeOf(await write(index)), `duplicate of ${index}`);
    for (const key of ['', 'unused'])
      assert.match((await write(1, key)).errorMessage, /expected 7 .* before that number are already stored/);
    assert.equal(outcomeOf(await write(7)), 'stored at 7');
    assert.deepEqual(await committedValues(rpc, topicPartition), values);
  });

  test('is compared after a restart, and trusted once its batch is deleted or if the caller says so', async () => {
    const topicPartition = await createPartition();
    const { producerId } = await rpc.InitTransaction({});
    const write = async (value) => outcomeOf(await calls.Produce(topicPartition, producerId, recordsWith([value])));
    assert.equal(await write('a'), 'stored at 0');
    await fleet.broker(1).stop();
    await fleet.broker(1).start();
    assert.deepEqual([await write('a'), await write('b')], ['duplicate of 0', 'OUT_OF_ORDER_SEQUENCE']);
    const trusted = await asBatch(
      topicPartition,
      { producerId, records: recordsWith(['b']) },
      { trustsSequences: true },
    );
    assert.equal(outcomeOf(trusted), 'duplicate of 0');
    await fleet.client.admin.deleteRecords([{ ...topicPartition, beforeOffset: 1 }]);
    assert.equal(await write('a'), 'duplicate of 0');
  });
});

describe("a transaction's writes without base_sequence", () => {
  async function begin() {
    const topicPartition = await createPartition();
    const ids = await initialize();
    const requestOf = (value, fields) => ({
      topicPartition,
      records: recordsWith([value]),
      transactional: true,
      ...ids,
      ...fields,
    });
    const write = async (value, fields) => outcomeOf(await rpc.Produce(requestOf(value, fields)));
    const commit = async () => {
      Object.assign(ids, { producerEpoch: (await rpc.CommitTransaction(ids)).producerEpoch });
      return await committedValues(rpc, topicPartition);
    };
    return { topicPartition, ids, requestOf, write, commit };
  }

  test('are all stored, except a copy of the first, which is refused', async () => {
    const { write, commit } = await begin();
    const outcomes = [];
    for (const value of 'abbacdea') outcomes.push(await write(value));
    const stored = (offset) => `stored at ${offset}`;
    assert.deepEqual(outcomes, [
      ...[0, 1, 2].map(stored),
      'OUT_OF_ORDER_SEQUENCE',
      ...[3, 4, 5].map(stored),
      'OUT_OF_ORDER_SEQUENCE',
    ]);
    assert.equal((await commit()).join(''), 'abbcde');
    await write('a');
    assert.equal(await write('a', { baseSequence: 0 }), 'duplicate of 7');
    assert.equal(await write('a', { baseSequence: 1 }), 'stored at 8');
    assert.equal((await commit()).join(''), 'abbcdeaa');
  });

  test('are refused, and not dropped as a retry, once the first has been deleted', async () => {
    const { topicPartition, write } = await begin();
    assert.equal(await write('a'), 'stored at 0');
    await fleet.client.admin.deleteRecords([{ ...topicPartition, beforeOffset: 1 }]);
    assert.equal(await write('b'), 'OUT_OF_ORDER_SEQUENCE');
    assert.equal(await write('b', { baseSequence: 1 }), 'stored at 1');
  });

  test('keep their order on a stream', async () => {
    const { requestOf, commit } = await begin();
    const values = Array.from({ length: 300 }, (_, index) => `value-${index}`);
    const stream = rpc.ProduceStream();
    for (const [index, value] of values.entries())
      stream.write(requestOf(value, { idempotencyKey: index % 7 === 3 ? value : '' }));
    stream.end();
    const responses = await Array.fromAsync(stream);
    assert.deepEqual(
      responses.map(outcomeOf),
      values.map((_, offset) => `stored at ${offset}`),
    );
    assert.deepEqual(await commit(), values);
  });

  test('are told from their retries by an idempotency key, which ends with the transaction', async () => {
    const { ids, write, commit } = await begin();
    for (let key = 0; key < 8; key++)
      assert.equal(await write('same', { idempotencyKey: `${key}` }), `stored at ${key}`);
    for (let key = 0; key < 8; key++)
      assert.equal(await write('same', { idempotencyKey: `${key}` }), `duplicate of ${key}`);
    assert.equal(await write('other', { idempotencyKey: '0' }), 'DUPLICATE_REQUEST');
    ids.producerEpoch = (await rpc.AbortTransaction(ids)).producerEpoch;
    assert.equal(await write('same', { idempotencyKey: '0' }), 'stored at 9');
    assert.deepEqual(await commit(), ['same']);
  });

  test('are not numbered again in a retry that says so', async () => {
    const { write, commit } = await begin();
    assert.equal(await write('a', { isRetry: true }), 'stored at 0');
    assert.equal(await write('b'), 'stored at 1');
    assert.equal(await write('a', { isRetry: true }), 'duplicate of 0');
    assert.equal(await write('b', { isRetry: true }), 'OUT_OF_ORDER_SEQUENCE');
    assert.deepEqual(await commit(), ['a', 'b']);
  });

  test('are refused in a prebuilt batch', async () => {
    const topicPartition = await createPartition();
    const { transactionalId, ...producer } = await initialize();
    const write = async (value) => {
      const batch = { ...producer, attributes: 1, records: recordsWith([value]) };
      return (await rpc.ProduceBatch({ transactionalId, partitions: [{ topicPartition, batch }] })).partitions[0];
    };
    assert.equal(outcomeOf(await write('a')), 'stored at 0');
    assert.match((await write('b')).errorMessage, /base_sequence/);
  });
});

describe('Record.transactional_id', () => {
  const naming = ({ transactionalId }, ...values) =>
    recordsWith(values, { transactionalId: Buffer.from(transactionalId) });
  const write = async (topicPartition, records, fields) =>
    outcomeOf(await rpc.Produce({ topicPartition, records, acks: 'ACK_ALL', ...fields }));

  test('joins the transactions of the caller that initialized it', async () => {
    const topicPartition = await createPartition();
    const ids = await initialize();
    await write(topicPartition, naming(ids, 'aborted'));
    await rpc.ProduceBatch({ partitions: [{ topicPartition, batch: { records: naming(ids, 'aborted too') } }] });
    ids.producerEpoch = (await rpc.AbortTransaction(ids)).producerEpoch;
    await write(topicPartition, naming(ids, 'same'));
    await write(topicPartition, naming(ids, 'same'));
    assert.equal(await write(topicPartition, naming(ids, 'keyed'), { idempotencyKey: 'k' }), 'stored at 5');
    assert.equal(await write(topicPartition, naming(ids, 'keyed'), { idempotencyKey: 'k' }), 'duplicate of 5');
    const { producerId, producerEpoch } = ids;
    await write(topicPartition, naming(ids, 'by ID'), { clientId: 'other', producerId, producerEpoch });
    assert.deepEqual(await committedValues(rpc, topicPartition), []);
    await rpc.CommitTransaction(ids);
    assert.deepEqual(await committedValues(rpc, topicPartition), ['same', 'same', 'keyed', 'by ID']);
    assert.equal(await write(topicPartition, naming(ids, 'late'), { producerId, producerEpoch }), 'PRODUCER_FENCED');
  });

  test('lets a caller end every transaction with the epoch of InitTransaction, also after a restart', async () => {
    const topicPartition = await createPartition();
    const ids = await initialize({ timeout: { seconds: 600 } });
    const round = async (value, end) => {
      assert.match(await write(topicPartition, naming(ids, value)), /^stored/);
      await end();
      return (await committedValues(rpc, topicPartition)).join('');
    };
    const commit = () => rpc.CommitTransaction(ids);
    assert.equal(await round('a', commit), 'a');
    assert.equal(await round('b', commit), 'ab');
    assert.equal(await round('aborted', () => rpc.AbortTransaction(ids)), 'ab');
    const restartAndCommit = async () => {
      await fleet.broker(1).stop();
      await fleet.broker(1).start();
      await commit();
    };
    assert.equal(await round('c', restartAndCommit), 'abc');
    const expire = async () => {
      await rpc.ForceAbortTransaction(ids);
      await assert.rejects(commit(), { details: /was aborted/ });
      await rpc.AbortTransaction(ids);
    };
    assert.equal(await round('expired', expire), 'abc');
    assert.equal(await round('d', commit), 'abcd');
  });

  test('makes a commit with a used epoch fail, instead of leaving later writes open', async () => {
    const topicPartition = await createPartition();
    const ids = await initialize();
    ids.producerEpoch = (await rpc.CommitTransaction(ids)).producerEpoch;
    const { producerEpoch } = await rpc.CommitTransaction(ids);
    await write(topicPartition, naming(ids, 'a'));
    await assert.rejects(rpc.CommitTransaction(ids), {
      details: /Use the epoch that the last commit or abort returned/,
    });
    await rpc.CommitTransaction({ ...ids, producerEpoch });
    assert.deepEqual(await committedValues(rpc, topicPartition), ['a']);
  });

  test('is only a label for any other caller or name, and keeps the order of a stream', async () => {
    const topicPartition = await createPartition();
    const ids = await initialize({ clientId: 'owner' });
    const { producerId } = await rpc.InitTransaction({});
    const requests = [
      { records: naming(ids, 'a'), clientId: 'copier' },
      { records: recordsWith(['b']), clientId: 'copier' },
      {
        records: [...naming({ transactionalId: 'x' }, 'c'), ...naming({ transactionalId: 'y' }, 'd')],
        clientId: 'copier',
      },
      { records: naming({ transactionalId: 'x'.repeat(1_025) }, 'e'), clientId: 'copier' },
      { records: naming({ transactionalId: [0xff] }, 'f'), clientId: 'copier' },
    ];
    const stream = rpc.ProduceStream();
    for (const request of requests) stream.write({ topicPartition, inlineErrors: true, ...request });
    stream.end();
    await Array.fromAsync(stream);
    await write(topicPartition, naming(ids, 'g'), { clientId: 'owner', producerId });
    await rpc.Append({ topicPartition, records: naming(ids, 'h'), clientId: 'owner', anyOffset: true });
    await rpc.AbortTransaction(ids);
    assert.equal((await committedValues(rpc, topicPartition)).join(''), 'abcdefgh');
  });

  test('must be the same in all records of a write that joins', async () => {
    const topicPartition = await createPartition();
    const ids = await initialize();
    for (const other of [recordsWith(['b']), naming({ transactionalId: 'label' }, 'b')])
      assert.equal(await write(topicPartition, [...other, ...naming(ids, 'a')]), 'INVALID_REQUEST');
  });

  test('fences a caller that was replaced', async () => {
    const topicPartition = await createPartition();
    const { transactionalId } = await initialize({ clientId: 'old' });
    const ids = await initialize({ clientId: 'new', transactionalId });
    assert.equal(await write(topicPartition, naming(ids, 'a'), { clientId: 'old' }), 'PRODUCER_FENCED');
    assert.equal(await write(topicPartition, naming(ids, 'b'), { clientId: 'new' }), 'stored at 0');
  });

  test('does not put the rest of an expired transaction into the next one, even after a restart', async () => {
    const topicPartition = await createPartition();
    const ids = await initialize({ timeout: { seconds: 600 } });
    await write(topicPartition, naming(ids, 'first half'));
    await rpc.ForceAbortTransaction(ids);
    await fleet.broker(1).stop();
    await fleet.broker(1).start();
    assert.equal(await write(topicPartition, naming(ids, 'second half')), 'TRANSACTION_ABORTED');
    ids.producerEpoch = (await rpc.AbortTransaction(ids)).producerEpoch;
    await write(topicPartition, naming(ids, 'first half', 'second half'));
    await rpc.CommitTransaction(ids);
    assert.deepEqual(await committedValues(rpc, topicPartition), ['first half', 'second half']);
  });
});

test('labels are stored in a cluster that has had no transaction, and then no longer wait for the controllers', async () => {
  await using fresh = await startFleet({ controllers: 1, brokers: 1 });
  using stubs = stubsOf(fresh.url);
  await stubs.CreateTopic({ name: 'orders' });
  const topicPartition = { topic: 'orders' };
  await stubs.Produce({
    topicPartition,
    records: recordsWith(['a'], { transactionalId: Buffer.from('label') }),
    acks: 'ACK_ALL',
  });
  assert.deepEqual(await committedValues(stubs, topicPartition), ['a']);
  await waitFor("the coordinators' topic", () =>
    fresh.client.admin.topics.describe('__transactions').catch(() => false),
  );
});
