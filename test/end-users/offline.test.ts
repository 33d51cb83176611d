/** A page that loads while a partition has no leader, as after a restart, gets that partition's history when it returns. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { partitionOfKey } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';

test('{ last } does not leave out an offline partition', async () => {
  await using fleet = await startTestFleet({ controllers: 1, brokers: 2, inMemory: true });
  const { client, processes } = fleet;
  const topic = 'inbox';
  await client.admin.topics.create(topic, { assignments: [[1], [2]], config: { 'min.insync.replicas': '1' } });
  const onlyKeys = [0, 1].map((partition) =>
    [...'abcdefgh'].find((key) => partitionOfKey(Buffer.from(key), 2) === partition),
  );
  const producer = client.producer();
  await producer.send(['online 1', 'online 2'].map((value) => ({ topic, key: onlyKeys[0], value })));
  await producer.send(['offline 1', 'offline 2', 'offline 3'].map((value) => ({ topic, key: onlyKeys[1], value })));
  await processes.kill('broker', 2, 'SIGTERM');
  const partitions = async () => (await client.admin.topics.describe(topic)).topic.partitions;
  await waitFor('an offline partition', async () => (await partitions())[1].leaderId === 0);

  const options = { topic, onlyKeys, from: { last: 2 }, value: codec.string, requestTimeoutMs: 120_000 };
  const bounded = Array.fromAsync(client.consumer({ ...options, until: 'end' }), ({ value }) => value);
  await using feed = client.consumer(options);
  const seen = [];
  void Array.fromAsync(feed, ({ value }) => seen.push(value));
  await waitFor('the online partition', () => seen.length === 2);
  assert.equal(feed.isHistoryPartial, true);

  await processes.restart('broker', 2);
  assert.deepEqual(await bounded, ['offline 2', 'offline 3']);
  await waitFor('the offline partition', () => seen.length === 4);
  assert.deepEqual(seen, ['online 1', 'online 2', 'offline 2', 'offline 3']);
});
