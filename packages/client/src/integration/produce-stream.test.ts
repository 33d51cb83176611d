import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connect } from '../node.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { valuesOf } from '../testing/values.ts';

test('small batches share one stream per server', async () => {
  await using cluster = await FakeCluster.start({ brokers: 2, topics: { t: 4 } });
  for (const partition of [1, 3]) cluster.moveLeader('t', partition, 2);
  await using client = await connect({ brokers: cluster.broker(1) });
  await using producer = client.producer({ lingerMs: 0 });
  for (let round = 0; round < 20; round++) {
    await Promise.all([0, 1, 2, 3].map((partition) => producer.send('t', `${round}`, { partition })));
  }
  assert.equal(cluster.streams, 2);
  assert.equal(cluster.calls, 0);
  for (const partition of [0, 1, 2, 3]) {
    assert.deepEqual(
      await valuesOf(cluster.url, 't', partition),
      Array.from({ length: 20 }, (_, round) => `${round}`),
    );
  }
});

test('a finished producer ends its stream cleanly, because one reset per transaction would flood the connection', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await using transactional = client.transactionalProducer({ transactionalId: 'id' });
  for (let done = 0; done < 3; done++) await transactional.transaction(({ send }) => send('t', 'v'));
  const producer = client.producer();
  await producer.send('t', 'v');
  await producer.close();
  await waitFor('all streams have ended', () => cluster.endedStreams >= 4);
  assert.deepEqual([cluster.streams, cluster.endedStreams], [4, 4]);
});

test('large batches use unary calls, and stay in order with small ones', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer({ lingerMs: 0, batchRecords: 1 });
  const sent = Array.from({ length: 60 }, (_, n) => `${n}`.padEnd(n % 3 === 1 ? 20_000 : 10, '.'));
  await Promise.all(sent.map((value) => producer.send('t', value)));
  assert.deepEqual(await valuesOf(cluster.url, 't'), sent);
  assert.ok(cluster.calls >= 20, `${cluster.calls} calls`);
  assert.equal(cluster.streams, 1);
});

test('unacknowledged batches of a broken stream are resent on the next one and written once', async () => {
  await using cluster = await FakeCluster.start();
  let broken = 0;
  cluster.onProduce = (_topic, _partition, sequence) =>
    sequence === 3 && broken++ < 2 ? { breakCall: 'NOT_AVAILABLE' } : undefined;
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer({ lingerMs: 0, batchRecords: 1 });
  const sent = Array.from({ length: 10 }, (_, n) => `${n}`);
  await Promise.all(sent.map((value) => producer.send('t', value)));
  assert.deepEqual(await valuesOf(cluster.url, 't'), sent);
  assert.equal(cluster.streams, 3);
});

test('a stream that loses a permission does not fail its requests, unless it was refused from the start', async () => {
  await using cluster = await FakeCluster.start();
  let broken = 0;
  cluster.onProduce = (_topic, _partition, sequence) =>
    sequence === 1 && broken++ === 0 ? { breakCall: 'UNAUTHORIZED' } : undefined;
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer({ lingerMs: 0 });
  for (const value of ['a', 'b']) await producer.send('t', value);
  assert.deepEqual([await valuesOf(cluster.url, 't'), cluster.streams], [['a', 'b'], 2]);
  cluster.onProduce = () => ({ breakCall: 'UNAUTHORIZED' });
  await assert.rejects(client.producer().send('t', 'c'), { code: 'UNAUTHORIZED', retriable: false });
});
