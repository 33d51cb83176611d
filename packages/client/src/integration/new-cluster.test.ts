import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../node.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

test('a client keeps working when the cluster at its address is recreated and metadata versions restart', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 1 } });
  cluster.version = 500n;
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer();
  for (const value of ['a', 'b']) await producer.send('t', value);
  cluster.clusterId = 'anew';
  cluster.topics.clear();
  cluster.addTopic('t', 1);
  cluster.addTopic('u', 1);
  cluster.version = 3n;
  assert.deepEqual(
    (await client.admin.listOffsets('u', 'latest')).map(({ offset }) => offset),
    [0],
  );
  assert.equal((await producer.send('t', 'c')).offset, 0);
  cluster.version = 2n;
  await assert.rejects(
    client.admin.listOffsets('u', 'latest', { timeoutMs: 300 }),
    { code: 'TIMEOUT' },
    'versions count again',
  );
});
