/** The writes of a connection that has closed do not go on retrying. A timer that outlived the gateway would end this process. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InitProducerId, Produce } from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { connectWire } from './testing/wire-client.ts';

/** Leaves the gateway retrying a write to a broker that is down, but still leads. */
async function startRetrying() {
  const settings = { controller: { 'broker.session-timeout-ms': '5min' } };
  const fleet = await startFleet({ controllers: 1, brokers: 2, settings });
  for (const [name, id] of Object.entries({ up: 1, down: 2 }))
    await fleet.client.admin.topics.create(name, { assignments: [[id]] });
  using kafka = await connectWire(fleet.url);
  const { producerId } = await kafka.call(InitProducerId, { transactionalId: null }, 4);
  await fleet.broker(2).kill();
  const partitionData = [
    { records: kafkaBatch([{ value: 'stale' }], { producerId, producerEpoch: 0, baseSequence: 0 }) },
  ];
  const topicData = ['up', 'down'].map((name) => ({ name, partitionData }));
  let isAnswered = false;
  void kafka
    .call(Produce, { acks: -1, transactionalId: null, timeoutMs: 600_000, topicData }, 11)
    .then(() => (isAnswered = true));
  await waitFor('the early timeout', () => fleet.clock.advance(1_000) ?? isAnswered);
  return fleet;
}

test('a gateway that stops ends them', async () => {
  await (await startRetrying())[Symbol.asyncDispose]();
});

test('they are not stored long afterward', async () => {
  await using fleet = await startRetrying();
  for (let second = 0; second < 20; second++) {
    await fleet.client.admin.topics.describe('up');
    fleet.clock.advance(1_000);
  }
  await fleet.broker(2).start();
  const producer = fleet.client.producer();
  for (let offset = 0; offset < 5; offset++) {
    assert.equal((await producer.send('down', 'fresh')).offset, offset);
    fleet.clock.advance(1_000);
  }
});
