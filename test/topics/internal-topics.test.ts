/** No setting or admin call breaks the topics in which coordinators keep their state. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 1, topics: { t: {} } });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { admin } = client;
const names = ['__groups', '__transactions', '__queues~state'];
const unsafe = {
  'cleanup.policy': 'compact,delete',
  'flush.policy': 'unsafe-os-cache',
  'max.message.bytes': '1024',
  'message.timestamp.before.max.ms': '1000',
  'message.timestamp.after.max.ms': '1000',
  'min.compaction.lag.ms': '31536000000',
  'delete.retention.ms': '0',
};
const refused = { message: /is an internal topic/ };

async function useCoordinators() {
  await admin.queues.create('q', { ifNotExists: true });
  const queue = client.queue('q');
  await using producer = client.transactionalProducer({ transactionalId: 'p' });
  await producer.transaction(async (transaction) => {
    await queue.add('job', { transaction });
    await transaction.commitOffsets('g', [{ topic: 't', partition: 0, offset: 0 }]);
  });
  let runs = 0;
  await using _worker = queue.work(() => void runs++);
  await waitFor('the job', () => runs === 1);
}

test('refuses unsafe settings and operations', async () => {
  for (const name of names) await assert.rejects(admin.topics.create(name, { config: unsafe }), refused);
  await useCoordinators();
  for (const topic of names) {
    for (const [name, value] of Object.entries({ ...unsafe, 'schema.enforce': 'true' })) {
      await assert.rejects(admin.topics.configure(topic, { config: { [name]: value } }), refused);
    }
    await assert.rejects(admin.topics.configure(topic, { remove: ['cleanup.policy'] }), refused);
    await assert.rejects(admin.topics.addPartitions(topic, 99), refused);
    await assert.rejects(admin.topics.delete(topic), refused);
    await assert.rejects(admin.deleteRecords([{ topic, partition: 0, beforeOffset: 0 }]), refused);
    await assert.rejects(client.append(topic, 0, [{ value: 'v' }], { expectedOffset: 0 }), refused);
    await assert.rejects(admin.queues.purge(topic), /not a queue/);
  }
});

test('accepts the other settings, and does not inherit unsafe defaults', async () => {
  await useCoordinators();
  await admin.clusterConfig.alter({ config: { ...unsafe, 'message.timestamp.type': 'LogAppendTime' } });
  const set = { 'retention.ms': '1', 'retention.bytes': '1', 'segment.bytes': '4096', 'cleanup.policy': 'compact' };
  for (const topic of names) {
    await admin.topics.configure(topic, { config: set, remove: ['flush.policy'] });
    for (const { name, value } of (await admin.topics.describe(topic)).config)
      assert.notEqual(value, unsafe[name], name);
  }
  await useCoordinators();
});
