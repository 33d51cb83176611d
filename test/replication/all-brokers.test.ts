/**
 * P14, P25: all brokers are killed at once, and the one that was the last in the ISR never comes back: a broker that had left
 * the ISR with every committed record leads, proven by its log, and nothing that was acknowledged is lost.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';

const topic = 'everything';
const brokers = [1, 2, 3];

test('all brokers are killed at once with SIGKILL, and the last in-sync replica stays down', async () => {
  await using fleet = await startTestFleet({ controllers: 1, brokers: brokers.length });
  await using client = await connect({ url: fleet.url });
  await client.admin.topics.create(topic, { partitions: 4, replicationFactor: 3 });
  await using producer = client.producer();
  const values = Array.from({ length: 200 }, (_, number) => `value-${number}`);
  await Promise.all(values.map((value) => producer.send(topic, value)));
  const partitions = async () => (await client.admin.topics.describe(topic)).topic.partitions;

  await Promise.all(brokers.map((id) => fleet.processes.kill('broker', id)));
  await waitFor(
    'all brokers to be fenced',
    async () =>
      (await partitions()).every(({ leaderId, eligibleReplicas }) => leaderId === 0 && eligibleReplicas.length === 1),
    { retryErrors: true },
  );
  const lost = new Set((await partitions()).flatMap(({ inSyncReplicas }) => inSyncReplicas));
  assert.equal(lost.size, 1, 'brokers are fenced one after the other');
  const back = brokers.filter((id) => !lost.has(id));
  await Promise.all(back.map((id) => fleet.processes.restart('broker', id)));
  await waitFor(
    'leaders for all partitions, and two replicas in sync',
    async () =>
      (await partitions()).every(({ leaderId, inSyncReplicas }) => leaderId !== 0 && inSyncReplicas.length === 2),
    { retryErrors: true },
  );
  await producer.send(topic, 'afterwards');
  const read = new Set<string>();
  const everything = client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
  for await (const { value } of everything) read.add(value as string);
  assert.deepEqual(
    [...values, 'afterwards'].filter((value) => !read.has(value)),
    [],
  );
});
