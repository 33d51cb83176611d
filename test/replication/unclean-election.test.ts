/** P11: a partition goes on with a replica that is behind, and the one that had more comes back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { createLaneTransport } from '@fleetmq/rpc';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { TransactionalProducer } from '../transactions/testing/transactional-producer.ts';

const topic = 'unclean';
const place = { topic, partition: 0 };

/** Three brokers, so that coordinators can do without one, and a partition on two of them. */
function start(): Promise<Fleet> {
  return startFleet({
    controllers: 1,
    settings: { broker: { 'transactions.partitions': 1 } },
    topics: { [topic]: { partitions: 1, replicationFactor: 2, config: { 'min.insync.replicas': '1' } } },
  });
}

async function partitionOf({ client }: Fleet) {
  const [partition] = (await client.admin.topics.describe(topic)).topic.partitions;
  assert.ok(partition);
  return partition;
}

/** What `write` does is on one replica alone, and the other one is elected while that is away. */
async function lose(fleet: Fleet, write: () => Promise<unknown>): Promise<{ ahead: number; behind: number }> {
  const [ahead, behind] = (await partitionOf(fleet)).replicas as [number, number];
  await fleet.broker(behind).stop();
  await write();
  await fleet.broker(ahead).stop();
  await fleet.broker(behind).start();
  await waitFor(
    'the election',
    async () => {
      const [result] = await fleet.client.admin.leaders.elect([
        { ...place, leaderId: behind, unsafeLoseRecords: true },
      ]);
      return result?.leaderId === behind;
    },
    { retryErrors: true },
  );
  return { ahead, behind };
}

async function bringBack(fleet: Fleet, id: number): Promise<void> {
  await fleet.broker(id).start();
  await waitFor('both in sync', async () => (await partitionOf(fleet)).inSyncReplicas.length === 2, {
    retryErrors: true,
  });
}

async function read({ client }: Fleet): Promise<string[]> {
  const records = client.consumer({
    topic,
    from: 'earliest',
    until: 'end',
    isolation: 'committed',
    value: codec.string,
  });
  const lines: string[] = [];
  for await (const { offset, value } of records) lines.push(`${offset}: ${value}`);
  return lines;
}

test('a replica with a higher log end and log start is rebuilt once, and again after a second election', async () => {
  await using fleet = await start();
  await using producer = fleet.client.producer();
  await producer.send(topic, 'kept');
  const expected = ['0: kept'];
  for (const round of [1, 2]) {
    const { ahead, behind } = await lose(fleet, async () => {
      for (const value of ['lost', 'lost', 'lost']) await producer.send(topic, value);
      await fleet.client.admin.deleteRecords([{ ...place, beforeOffset: round + 2 }]);
    });
    await producer.send(topic, 'new');
    expected.push(`${round}: new`);
    await bringBack(fleet, ahead);
    await fleet.broker(behind).stop();
    await fleet.broker(ahead).kill();
    await fleet.broker(ahead).start();
    assert.deepEqual(await read(fleet), expected);
    assert.equal((await partitionOf(fleet)).uncleanElection?.leaderId, behind);
    await bringBack(fleet, behind);
  }
});

test('a transaction whose marker was lost blocks no consumer, and is not committed with the next one', async (t) => {
  await using fleet = await start();
  const transport = createLaneTransport({ baseUrl: fleet.url });
  t.after(() => transport.close());
  const producer = await new TransactionalProducer(transport, 'id').init();
  await producer.send(topic, 0, 'aborted');
  const { behind } = await lose(fleet, async () => {
    await producer.abort();
    // By this one the coordinator has stored that the first one is over.
    await producer.send(topic, 0, 'lost');
    await producer.commit();
  });
  await producer.send(topic, 0, 'committed');
  await fleet.broker(behind).kill();
  await fleet.broker(behind).start();
  await producer.commit();
  assert.match((await read(fleet)).join(), /^\d: committed$/);
});
