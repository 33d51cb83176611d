/** Another client adds partitions to a topic while this client has stale metadata for it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec, connect, partitionOfKey } from '../node.ts';
import { turn } from '../testing/background.ts';
import { fill } from '../testing/consumer.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { emptyPartition } from '../testing/fake-partition.ts';

for (const entrance of ['gateway', 'brokers'] as const) {
  test(`finds an added partition immediately, via ${entrance}`, async () => {
    await using cluster = await FakeCluster.start();
    const brokers = [cluster.broker(1)];
    await using client = await connect(entrance === 'gateway' ? { url: cluster.url } : { brokers });
    const grow = (): void => {
      cluster.topics.get('t')?.push(emptyPartition(1));
      cluster.version++;
    };
    await using producer = client.producer();
    await producer.send('t', 'a');
    grow();
    const added = { topic: 't', partition: 1 };
    assert.deepEqual(await client.admin.listOffsets([added], 'latest'), [{ ...added, offset: 0 }]);
    grow();
    assert.equal((await producer.send('t', 'b', { partition: 2 })).partition, 2);
    await assert.rejects(producer.send('t', 'c', { partition: 3 }), { code: 'PARTITION_NOT_FOUND' });
    await assert.rejects(client.admin.listOffsets([{ topic: 't', partition: 3 }], 'latest'), {
      code: 'PARTITION_NOT_FOUND',
    });
  });
}

for (const from of ['latest', 0] as const) {
  test(`partitions that are added later are read from their beginning, from ${from}`, async () => {
    await using cluster = await FakeCluster.start();
    await using client = await connect({ url: cluster.url });
    const consumer = client.consumer({ topic: 't', from, discoverMs: 20, until: { count: 2 }, value: codec.string });
    await consumer.start();
    const [first] = cluster.topics.get('t') as [never];
    cluster.addTopic('t', 2);
    cluster.topics.get('t')?.splice(0, 1, first);
    await using other = await connect({ url: cluster.url });
    await fill(other, 't', ['new'], 1);
    await fill(other, 't', ['old'], 0);
    const values: (string | null)[] = [];
    for await (const { value } of consumer) values.push(value);
    assert.deepEqual(values.toSorted(), ['new', 'old']);
  });
}

test('a partition that is added, and has no leader for a while, is read once', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ brokers: cluster.broker(1) });
  const consumer = client.consumer({ topic: 't', from: 'latest', discoverMs: 5, value: codec.string });
  const records = consumer[Symbol.asyncIterator]();
  await consumer.start();
  cluster.topics.get('t')?.push(emptyPartition(0));
  cluster.version++;
  const { looks } = cluster;
  while (cluster.looks < looks + 4) await turn();
  cluster.moveLeader('t', 1, 1);
  await using other = await connect({ url: cluster.url });
  await fill(other, 't', ['new'], 1);
  assert.equal((await records.next()).value?.value, 'new');
  await records.return?.();
});

test('an idle producer refreshes the partition count before it places a record', async () => {
  await using cluster = await FakeCluster.start();
  let skippedMs = 0;
  const clock = { wallMs: Date.now, monotonicMs: () => performance.now() + skippedMs };
  await using client = await connect({ url: cluster.url, clock });
  const producer = client.producer();
  await producer.send('t', 'first');
  cluster.topics.get('t')?.push(emptyPartition(1), emptyPartition(1));
  cluster.version++;
  skippedMs = 30_000;
  const { looks } = cluster;
  const keys = Array.from({ length: 20 }, (_, n) => codec.string.encode(`k${n}`));
  const receipts = await producer.send(keys.map((key) => ({ topic: 't', key, value: 'v' })));
  assert.deepEqual(
    receipts.map(({ partition }) => partition),
    keys.map((key) => partitionOfKey(key, 3)),
  );
  assert.equal(cluster.looks, looks + 1);
});
