/** A transactional producer's `run` continues through the aborts that a cluster causes, and stops for any other failure. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec } from '@fleetmq/client';
import { startFleet } from '@fleetmq/testkit';
import { valuesOf } from '../backup/cluster.ts';

const broker = { 'groups.partitions': 1, 'groups.heartbeat-ms': 100, 'transactions.partitions': 1 };
const fleet = await startFleet({ controllers: 1, brokers: 1, topics: { in: { partitions: 1 } }, settings: { broker } });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { admin } = client;
await client.producer().send(['a', 'b'].map((value) => ({ topic: 'in', value })));

/** Copies the input to the topic `name`, and calls `disturb` in the middle of the first transaction. */
async function copy(name, disturb) {
  await admin.topics.create(name, { partitions: 1 });
  const read = { topic: 'in', from: 'earliest', until: 'end', value: codec.string };
  const consumer = client.consumer({ ...read, group: name, commit: 'manual' });
  let attempts = 0;
  await client.transactionalProducer({ transactionalId: name }).run(consumer, async (transaction, records) => {
    for (const { value } of records) {
      await transaction.send(name, value);
      if (attempts++ === 0) await disturb(name, consumer);
    }
  });
}

for (const [name, disturb] of Object.entries({
  aborted: (id) => admin.transactions.abort(id),
  evicted: (group, { member }) => admin.groups.removeMember(group, member.memberId),
})) {
  test(`${name}: every record is in the output once`, async (t) => {
    const warn = t.mock.method(console, 'warn', () => undefined);
    await copy(name, disturb);
    assert.deepEqual(await valuesOf(client, name), ['a', 'b']);
    assert.match(warn.mock.calls[0].arguments[0], /a transaction was aborted/);
  });
}

test("the work's own error and a newer producer end the run, with nothing committed", async () => {
  await assert.rejects(
    copy('thrown', () => Promise.reject(new Error('a bug'))),
    /a bug/,
  );
  const fence = (transactionalId) =>
    client.transactionalProducer({ transactionalId }).transaction(async () => undefined);
  await assert.rejects(copy('fenced', fence), { code: 'PRODUCER_FENCED' });
  for (const topic of ['thrown', 'fenced']) assert.deepEqual(await valuesOf(client, topic), []);
});

test('it needs a group with manual commits', async () => {
  const producer = client.transactionalProducer({ transactionalId: 'wrong' });
  const run = (options) => producer.run(client.consumer({ topic: 'in', from: 'earliest', ...options }), assert.fail);
  await assert.rejects(run({}), /a consumer with a group/);
  await assert.rejects(run({ group: 'automatic' }), /manual/);
});
