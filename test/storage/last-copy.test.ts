/** What docs/operating/runbooks.md tells an operator to do when the last in-sync copy of a partition is damaged, step by step. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';

const topic = 'last-copy';

async function damage(logFolder: string, value: string): Promise<void> {
  const segment = path.join(logFolder, `${'0'.repeat(20)}.log`);
  const bytes = await readFile(segment);
  bytes.write('?', bytes.indexOf(value));
  await writeFile(segment, bytes);
}

test('P11: a lagging replica does not lead until an operator accepts the data loss', async () => {
  // Replaying a journal would repair the damage.
  const flags = { broker: ['--journal.write-bytes=0'] };
  await using fleet = await startTestFleet({ controllers: 1, brokers: 2, flags });
  const { client, processes } = fleet;
  await client.admin.topics.create(topic, {
    partitions: 1,
    replicationFactor: 2,
    config: { 'min.insync.replicas': '1' },
  });
  const described = () => client.admin.topics.describe(topic);
  const { topicId } = (await described()).topic;
  const logOf = (id: number) => path.join(processes.dataFolder, `broker-${id}`, 'partitions', `${topicId}-0`);
  const inSync = async () => (await described()).topic.partitions[0]?.inSyncReplicas;
  await using producer = client.producer();
  await producer.send(topic, 'on both');
  await processes.kill('broker', 2, 'SIGTERM');
  await producer.send(topic, 'on one');
  await processes.kill('broker', 1);
  await damage(logOf(1), 'on both');
  await Promise.all([1, 2].map((id) => processes.restart('broker', id)));
  await waitFor('the damage to be told', async () => (await described()).failedReplicas.length === 1, {
    retryErrors: true,
  });
  await fleet.waitForActiveBrokers(2);
  assert.deepEqual(await inSync(), [1]);
  assert.notEqual((await described()).topic.partitions[0]?.leaderId, 2);

  const [result] = await client.admin.leaders.elect([{ topic, partition: 0, leaderId: 2, unsafeLoseRecords: true }]);
  assert.equal(result?.leaderId, 2, result?.errorMessage);
  await waitFor('both replicas in sync', async () => (await inSync())?.length === 2, { retryErrors: true });
  await producer.send(topic, 'afterwards');
  const read: string[] = [];
  const everything = client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
  for await (const { offset, value } of everything) read.push(`${offset}: ${value}`);
  assert.deepEqual(read, ['0: on both', '1: afterwards']);
});
