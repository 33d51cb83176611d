/** Offsets that an application names while its topic is deleted and recreated must not skip the new topic's records. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startGroupFleet } from '../groups/testing/group-fleet.ts';

const { fleet, member } = await startGroupFleet();
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const recreated = { code: 'TOPIC_NOT_FOUND', message: /deleted and recreated/ };

async function create(topic, prefix, length) {
  await client.admin.topics.create(topic, { partitions: 1 });
  await using producer = client.producer();
  await producer.send(Array.from({ length }, (_, index) => ({ topic, value: `${prefix}${index}` })));
}

const committed = async (topic) => (await client.admin.groups.describe(`of-${topic}`)).lags[0]?.committedOffset;

/** Resolves when the consumer has switched to the new topic in the background. */
async function recreate(topic, consumer, length) {
  const assigned = Promise.withResolvers<void>();
  consumer.on('rebalance', (event) => event.assigned.length > 0 && assigned.resolve());
  await client.admin.topics.delete(topic);
  await create(topic, 'new', length);
  await assigned.promise;
  // If the partition was revoked meanwhile, the first commit reports that, whatever its offsets.
  await consumer.commit([]).catch(({ code }) => assert.equal(code, 'STALE_EPOCH'));
}

/** The member must not wait for the record in hand if the coordinator notices that the topic is gone. */
const options = { commit: 'manual', rebalanceTimeoutMs: 1000 } as const;

for (const length of [2, 8]) {
  test(`commits and seeks with an old offset are refused by a new topic of ${length} records`, async () => {
    const topic = `looped-${length}`;
    await create(topic, 'old', 5);
    await using producer = client.transactionalProducer({ transactionalId: topic });
    const consumer = member(topic, options);
    const seen = [];
    for await (const record of consumer) {
      const next = { topic, partition: 0, offset: record.offset + 1 };
      if (record.value === 'old4') {
        await recreate(topic, consumer, length);
        await assert.rejects(consumer.commit([next]), recreated);
        await assert.rejects(consumer.commit([{ ...next, offset: 0, topicId: record.topicId }]), recreated);
        await assert.rejects(consumer.seek(next, record.offset), recreated);
        await assert.rejects(consumer.seek(record, 0), recreated);
        await assert.rejects(
          producer.transaction((transaction) => transaction.commitOffsets(`of-${topic}`, [next], consumer.member)),
          recreated,
        );
        assert.equal((await committed(topic)) ?? 0n, 0n);
      } else if (record.value.startsWith('new')) {
        await consumer.commit([next]);
        if (seen.push(record.offset) === length) break;
      }
    }
    assert.deepEqual(seen, [...Array(length).keys()]);
    assert.equal(await committed(topic), BigInt(length));
  });
}

test('a handler cannot commit its old offset while records of the new topic are queued', async () => {
  const topic = 'handled';
  await create(topic, 'old', 5);
  const consumer = member(topic, options);
  const outcomes = [];
  await consumer.run({
    async eachRecord({ value, offset }) {
      if (value === 'old4') {
        await recreate(topic, consumer, 8);
        await waitFor('the new records are queued', () => consumer.position(topic, 0) === 8);
      }
      const commit = consumer.commit([{ topic, partition: 0, offset: offset + 1 }]);
      outcomes.push(await commit.then(() => value).catch(({ code }) => code));
      if (value === 'new1') void consumer.close();
    },
  });
  assert.deepEqual(outcomes.slice(3), ['old3', 'TOPIC_NOT_FOUND', 'new0', 'new1']);
  assert.equal(await committed(topic), 2n);
});
