/** An erased record is hidden from every reader long before its log is rewritten, and its marker is not counted as a record. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { createGrpcTransport } from '@connectrpc/connect-node';
import { codec } from '@fleetmq/client';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { Kafka, logLevel } from 'kafkajs';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';

const fleet = await startFleet({ controllers: 1, settings: { broker: { 'broker.compaction-check-ms': 100 } } });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { admin } = client;
const commands = commandsFor(fleet.url);
const remaining = ['bob 0', 'bob 1', 'bob 2'];

/** Three batches have a record each of ann, bob and cy. Ann is erased by subject, and cy by key. */
async function fill(topic, beforeErasing = async () => undefined) {
  await admin.topics.create(topic, { partitions: 1, config: { erasable: true } });
  for (const [index, compression] of (['none', 'zstd', 'lz4'] as const).entries()) {
    const recordOf = (key) => ({ topic, key, value: `${key} ${index}`, headers: { 'fleetmq-subject': key } });
    await client.producer({ compression }).send(['ann', 'bob', 'cy'].map(recordOf));
  }
  await beforeErasing();
  assert.equal((await admin.erase(topic, { anyOf: [{ subject: 'ann' }, { key: 'cy' }] })).count, 6);
}

function consume(topic, options = {}) {
  const consumer = client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string, ...options });
  return Array.fromAsync(consumer, ({ value }) => value);
}

async function consumeWithKafka(topic) {
  const consumer = new Kafka({ brokers: fleet.kafkaBrokers, logLevel: logLevel.NOTHING }).consumer({
    groupId: topic,
    maxWaitTimeInMs: 50,
  });
  const values = [];
  await client.producer().send(topic, 'end');
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value)) });
  await waitFor('the last record', () => values.includes('end'));
  await consumer.disconnect();
  return values.slice(0, -1);
}

const readers = {
  consumer: consume,
  group: (topic) => consume(topic, { group: topic }),
  kafka: consumeWithKafka,
  query: async (topic) => (await commands.succeed(['query', topic, '-o', 'json'])).match(/\b(ann|bob|cy) \d/g),
};
for (const [name, read] of Object.entries(readers)) {
  test(`a ${name} reader gets no erased record`, async () => {
    await fill(name);
    assert.deepEqual(await read(name), remaining);
  });
}

test("Pull stops serving an erased record from the gateway's cache", async () => {
  const stub = createClient(MessageService, createGrpcTransport({ baseUrl: fleet.url }));
  const pull = async () => (await stub.pull({ topic: 'pull' })).messages.length;
  await fill('pull', async () => assert.equal(await pull(), 9));
  fleet.clock.advance(1_000);
  assert.equal(await pull(), 3);
});

/** Checks every reader that starts at the last records. The topic has one partition. */
async function assertLast(topic, expected) {
  const last = expected.length;
  assert.deepEqual(await consume(topic, { from: { last } }), expected);
  const printed = await commands.succeed(['consume', topic, '--from', `-${last}`, '--until', 'end', '--raw']);
  assert.deepEqual(printed.trim().split('\n'), expected);
  // The console shows a topic's newest records with this query.
  const newest = await Array.fromAsync(client.query({ topic, newestFirst: true, limit: last, value: codec.string }));
  assert.deepEqual(newest.map(({ value }) => value).reverse(), expected);
  const stub = createClient(MessageService, createGrpcTransport({ baseUrl: fleet.url }));
  const watched = [];
  for await (const { updates } of stub.watch({ feeds: [{ topic, allKeys: true, last }], asText: true })) {
    watched.push(...updates.flatMap(({ messages }) => messages.map(({ text }) => text)));
    if (watched.includes(expected.at(-1))) break;
  }
  assert.deepEqual(watched, expected);
}

test('the last records do not include markers, or erased records that an earlier search has seen', async () => {
  await fill('last', async () => assert.deepEqual(await consume('last', { from: { last: 2 } }), ['bob 2', 'cy 2']));
  await assertLast('last', remaining.slice(1));
  assert.deepEqual(await consume('last', { from: { last: 2 }, until: 6 }), remaining.slice(0, 2));
});

test('the last records do not include the markers and aborted records of transactions', async () => {
  await admin.topics.create('ledger', { partitions: 1 });
  await using producer = client.transactionalProducer({ transactionalId: 'ledger' });
  for (const value of ['a', 'b', 'c']) {
    await producer.transaction((transaction) => transaction.send('ledger', value));
    const aborting = producer.transaction(async (transaction) => {
      await transaction.send('ledger', 'aborted');
      throw new Error('abort');
    });
    await assert.rejects(aborting, /abort/);
  }
  await assertLast('ledger', ['b', 'c']);
});

test('the last records reach across what compaction has removed since an earlier search', async () => {
  await admin.topics.create('latest', { partitions: 1, config: { 'cleanup.policy': 'compact' } });
  for (const value of ['a', 'b', 'c1', 'c2', 'c3']) await client.producer().send('latest', value, { key: value[0] });
  assert.deepEqual(await consume('latest', { from: { last: 2 } }), ['c2', 'c3']);
  await admin.topics.configure('latest', { config: { 'max.compaction.lag.ms': '1000' } });
  await waitFor('the compaction', async () => {
    fleet.clock.advance(1_000);
    return (await consume('latest')).length === 3;
  });
  await assertLast('latest', ['b', 'c3']);
});

test('markers count for nothing, and records stay hidden, after a restart and after the rewrite', async () => {
  await fill('counted', () => consume('counted', { group: 'stopped' }));
  const check = async () => {
    assert.deepEqual(await consume('counted'), remaining);
    assert.match(await commands.succeed(['topic', 'describe', 'counted']), /\b9 records/);
    const { lags } = await admin.groups.describe('stopped');
    assert.deepEqual(
      lags.map(({ lag }) => Number(lag)),
      [0],
    );
    const last = await commands.succeed(['consume', 'counted', '--from', '-2', '--until', 'end', '--raw']);
    assert.deepEqual(last.trim().split('\n'), remaining.slice(1));
  };
  const restart = async () => {
    for (const id of [1, 2, 3])
      await fleet
        .broker(id)
        .stop()
        .then(() => fleet.broker(id).start());
  };
  const size = async () => (await admin.listOffsets('counted', 'latest', { sizes: true }))[0].sizeBytes;
  await check();
  await restart();
  await check();
  const before = await size();
  await admin.topics.configure('counted', { config: { 'max.compaction.lag.ms': 1 } });
  await waitFor('the rewrite', async () => (await size()) < before);
  await check();
  await restart();
  await check();
});
