/** Transactions whose work creates a topic or a queue after a send to it was refused. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: {} } });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { admin } = client;
const producer = client.transactionalProducer({ transactionalId: 'first-use' });
const notFound = { code: 'TOPIC_NOT_FOUND' };

function read(topic) {
  const consumer = client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
  return Array.fromAsync(consumer, ({ value }) => value);
}

function readCommitted(topic, count) {
  const consumer = client.consumer({ topic, from: 'earliest', until: { count }, value: codec.string });
  return Array.fromAsync(consumer, ({ value }) => value);
}

async function onFirstUse(send, create) {
  await assert.rejects(send(), notFound);
  await create();
  await send();
}

const at = new Date(Date.now() + 3_600_000);
const jobCalls = {
  add: (queue, transaction) => queue.add({ id: 1 }, { transaction }),
  options: (queue, transaction) => queue.add({ id: 1 }, { transaction, key: 'k', jobId: 'j', at }),
  signal: (queue, transaction) => queue.add({ id: 1 }, { transaction, signal: new AbortController().signal }),
  addMany: (queue, transaction) => queue.addMany([{ value: { id: 1 } }], { transaction }),
};

for (const [name, call] of Object.entries(jobCalls)) {
  test(`a job that is added again after its queue was created is committed (${name})`, async () => {
    const queue = client.queue(name, { value: codec.json() });
    await producer.transaction((transaction) =>
      onFirstUse(
        () => call(queue, transaction),
        () => admin.queues.create(name),
      ),
    );
    assert.deepEqual(await readCommitted(name, 1), ['{"id":1}']);
  });
}

test('concurrent sends that each create their topic are committed', async () => {
  const values = ['a', 'a', 'b'];
  const create = () => admin.topics.create('shared', { partitions: 1, ifNotExists: true });
  await producer.transaction((transaction) =>
    Promise.all(values.map((value) => onFirstUse(() => transaction.send('shared', value), create))),
  );
  assert.deepEqual((await readCommitted('shared', 3)).sort(), values);
});

test("a resent record may have another span's trace context", async () => {
  let spans = 0;
  await producer.transaction((transaction) =>
    onFirstUse(
      () => transaction.send('traced', 'a', { headers: { traceparent: `span ${spans++}` } }),
      () => admin.topics.create('traced'),
    ),
  );
  assert.deepEqual(await readCommitted('traced', 1), ['a']);
});

const record = { value: 'a', key: 'k', headers: { 'fleetmq-delay-ms': '1' }, timestamp: Date.now() };
/** The records that are refused, and those that are sent once their topic exists. */
const incomplete = {
  nothing: [[record], []],
  value: [[record], [{ ...record, value: 'b' }]],
  key: [[record], [{ ...record, key: 'other' }]],
  header: [[record], [{ ...record, headers: { 'fleetmq-delay-ms': '2' } }]],
  timestamp: [[record], [{ ...record, timestamp: record.timestamp + 1 }]],
  partition: [[record], [{ ...record, partition: 0 }]],
  count: [[record, record], [record]],
};

for (const [name, [refused, resent]] of Object.entries(incomplete)) {
  test(`a transaction aborts unless each refused record is sent again (${name})`, async () => {
    const topic = `incomplete-${name}`;
    const work = async (transaction) => {
      await Promise.allSettled(refused.map((each) => transaction.send({ ...each, topic })));
      await admin.topics.create(topic);
      for (const each of resent) await transaction.send({ ...each, topic });
    };
    await assert.rejects(producer.transaction(work), notFound);
    assert.deepEqual(await read(topic), []);
  });
}

test('a transaction aborts if it repeats a list of which a part was written', async () => {
  const list = ['orders', 'partial'].map((topic) => ({ topic, value: 'a' }));
  const work = (transaction) =>
    onFirstUse(
      () => transaction.send(list),
      () => admin.topics.create('partial'),
    );
  await assert.rejects(producer.transaction(work), notFound);
  assert.deepEqual(await read('orders'), []);
});

test('a transaction aborts if the topic is still missing, also for records that nothing awaits', async () => {
  const twice = async (transaction) => {
    await assert.rejects(transaction.send('absent', 'a'), notFound);
    await assert.rejects(transaction.send('absent', 'a'), notFound);
  };
  const unawaited = async (transaction) => void transaction.sendBatch([{ topic: 'absent', value: 'a' }]);
  await assert.rejects(producer.transaction(twice), notFound);
  await assert.rejects(producer.transaction(unawaited), notFound);
});

test('a transaction aborts if it cannot remember all the refused records', async () => {
  const value = 'x'.repeat(512 * 1024);
  const list = Array.from({ length: 65 }, () => ({ topic: 'large', value }));
  await using roomy = client.transactionalProducer({ transactionalId: 'large', bufferBytes: 64 * 1024 * 1024 });
  const work = (transaction) =>
    onFirstUse(
      () => transaction.send(list),
      () => admin.topics.create('large'),
    );
  await assert.rejects(roomy.transaction(work), notFound);
});
