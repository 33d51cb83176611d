/** Group IDs and transactional IDs of over 249 characters, which Kafka's frameworks derive from the names of applications. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  EndTxn,
  InitProducerId,
  ListGroups,
  ListTransactions,
  OffsetCommit,
  OffsetFetch,
  TxnOffsetCommit,
} from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { connectWire, errorOf } from './testing/wire-client.ts';

const topics = [{ name: 'events', partitions: [{ partitionIndex: 0, committedOffset: 1n }] }];

const initialize = (kafka, transactionalId) =>
  kafka.call(InitProducerId, { transactionalId, transactionTimeoutMs: 600_000, producerId: -1n, producerEpoch: -1 });

/** Returns the errors of a commit for the group with this ID, and of the start of a producer with it. */
async function errorsFor(kafka, id) {
  const committed = await kafka.call(OffsetCommit, { groupId: id, generationIdOrMemberEpoch: -1, topics }, 8);
  return [errorOf(committed.topics[0].partitions[0]), errorOf(await initialize(kafka, id))];
}

test('an ID may have 1,024 bytes', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { events: { partitions: 1 } } });
  using kafka = await connectWire(fleet.url);
  const refused = ['INVALID_GROUP_ID', 'INVALID_REQUEST'];
  const untilAccepted = (id) =>
    waitFor('both coordinators', async () => (await errorsFor(kafka, id)).join() === 'NONE,NONE');

  await untilAccepted('€'.repeat(249));
  await untilAccepted('x'.repeat(1_024));
  for (const id of ['', 'x'.repeat(1_025), 'ä'.repeat(513)]) assert.deepEqual(await errorsFor(kafka, id), refused);
});

test('a transaction with the longest IDs commits records and offsets, which survive a restart', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-ids-'));
  const options = { controllers: 1, brokers: 1, storage: { folder: directory.path } };
  const transactionalId = 't'.repeat(1_024);
  const groupId = 'ä'.repeat(512);
  {
    await using fleet = await startFleet(options);
    await fleet.client.admin.topics.create('events', { partitions: 1 });
    using kafka = await connectWire(fleet.url);
    const { producerId, producerEpoch } = await initialize(kafka, transactionalId);
    const producer = { transactionalId, producerId, producerEpoch };
    assert.equal(await kafka.produce('events', [{ value: 'a' }], { ...producer, baseSequence: 0, version: 12 }), 0);
    const staged = await kafka.call(TxnOffsetCommit, { ...producer, groupId, topics }, 5);
    assert.equal(errorOf(staged.topics[0].partitions[0]), 'NONE');
    assert.equal(errorOf(await kafka.call(EndTxn, { ...producer, committed: true })), 'NONE');
  }

  await using fleet = await startFleet(options);
  using kafka = await connectWire(fleet.url);
  await waitFor('the offset', async () => {
    const { topics } = await kafka.call(OffsetFetch, { groupId, topics: null, requireStable: true }, 7);
    return topics[0]?.partitions[0].committedOffset === 1n;
  });
  assert.partialDeepStrictEqual(await kafka.call(ListGroups, {}), { groups: [{ groupId }] });
  assert.partialDeepStrictEqual(await kafka.call(ListTransactions, {}), { transactionStates: [{ transactionalId }] });
});

test('Pull continues from the cursor of a group with the longest ID', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1 });
  await fleet.client.admin.topics.create('events', { partitions: 1 });
  async function pull(fields) {
    const body = JSON.stringify({ topic: 'events', group: 'g'.repeat(1_024), ...fields });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    const response = await fetch(`${fleet.url}/fleetmq.v1.MessageService/Pull`, request);
    assert.equal(response.status, 200, await response.clone().text());
    return response.json();
  }
  const { cursor } = await pull({ wait: '0s' });
  await pull({ cursor, leave: true });
});

test("FleetMQ's own client accepts the same IDs as the cluster", async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { events: { partitions: 1 } } });
  const { client } = fleet;
  const id = 'ä'.repeat(512);
  await client.producer().send('events', 'input');
  await using producer = client.transactionalProducer({ transactionalId: id });
  await using consumer = client.consumer({ topic: 'events', group: id, from: 'earliest', commit: 'manual' });
  for await (const _ of consumer) {
    await producer.transaction((tx) => tx.send('events', 'output'), { consumer });
    break;
  }
  assert.equal((await client.admin.transactions.describe(id)).transaction.transactionalId, id);
  assert.throws(() => client.transactionalProducer({ transactionalId: `${id}x` }), /1 to 1,024 bytes/);
});
