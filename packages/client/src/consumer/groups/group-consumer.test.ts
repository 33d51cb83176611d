import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type ConsumedRecord, codec, connect } from '../../node.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { appendMarker } from '../../testing/fake-partition.ts';

async function clusterOf(values: readonly string[]) {
  const cluster = await FakeCluster.start({ topics: { t: 1 } });
  const client = await connect({ url: cluster.url });
  await using producer = client.producer();
  await producer.send(values.map((value) => ({ topic: 't', value })));
  return { cluster, client };
}

test('a `lag` listener that never resolves does not block commits', async () => {
  const { cluster, client } = await clusterOf(['a', 'b']);
  await using _ = cluster;
  await using __ = client;
  const options = { group: 'g', topic: 't', from: 'earliest', commitIntervalMs: 10, value: codec.string } as const;
  await using consumer = client.consumer(options);
  const called = Promise.withResolvers<void>();
  consumer.on('lag', () => {
    called.resolve();
    return new Promise(() => undefined);
  });
  const records = consumer[Symbol.asyncIterator]();
  await records.next();
  await called.promise;
  await records.next();
  await waitFor('the first record is committed', () => cluster.group.offsets.get('t-0') === 1);
});

test('`lag` includes records produced while a slow application or a pause blocks fetching', async () => {
  const { cluster, client } = await clusterOf(['a', 'b', 'c']);
  await using _ = cluster;
  await using __ = client;
  cluster.batchesPerAnswer = 1;
  const options = { group: 'g', topic: 't', from: 'earliest', commitIntervalMs: 10, maxBytesInFlight: 1 } as const;
  for (const isPaused of [false, true]) {
    await using consumer = client.consumer(options);
    await consumer[Symbol.asyncIterator]().next();
    if (isPaused) consumer.pause();
    await using producer = client.producer();
    for (let more = 0; more < 3; more++) await producer.send('t', 'd');
    let lag = 0;
    consumer.on('lag', ({ total }) => {
      lag = total;
    });
    await waitFor(
      'the lag is reported',
      () => lag > 0 && lag === cluster.partition('t').end - Number(consumer.position('t', 0)),
    );
  }
});

test('retries a commit with backoff after LIMIT_EXCEEDED', async () => {
  const { cluster, client } = await clusterOf(['a', 'b']);
  await using _ = cluster;
  await using __ = client;
  const consumer = client.consumer({ group: 'g', topic: 't', from: 'earliest', until: 'end', commit: 'each' });
  await consumer.start();
  const times: number[] = [];
  cluster.group.onCommit = () => {
    times.push(performance.now());
    return times.length <= 5 ? 'LIMIT_EXCEEDED' : undefined;
  };
  for await (const { offset } of consumer) assert.equal(cluster.group.offsets.get('t-0'), offset);
  const tookMs = (times[5] as number) - (times[0] as number);
  assert.ok(tookMs >= 100, `five more attempts in ${tookMs} ms`);
});

test("in manual mode, eventually commits a new group's start offset and nothing else", async () => {
  for (const commitIntervalMs of [10, 60_000]) {
    const { cluster, client } = await clusterOf(['a', 'b']);
    await using _ = cluster;
    await using __ = client;
    const { group } = cluster;
    group.onCommit = () => (group.commits === 1 ? 'LIMIT_EXCEEDED' : undefined);
    const consumer = client.consumer({ group: 'g', topic: 't', from: 'latest', commit: 'manual', commitIntervalMs });
    await consumer.start();
    if (commitIntervalMs > 10) assert.equal(group.offsets.size, 0);
    await using producer = client.producer();
    await producer.send([{ topic: 't', value: 'c' }]);
    await consumer[Symbol.asyncIterator]().next();
    if (commitIntervalMs === 10) {
      await waitFor('both commits have arrived', () => group.commits === 2);
      // By the next `lag` event, the consumer has received the response.
      await new Promise<void>((resolve) => consumer.on('lag', () => resolve()));
    }
    await consumer.close();
    assert.deepEqual([group.offsets.get('t-0'), group.commits], [2, 2]);
  }
});

test('releases a revoked partition without waiting for an open transaction that has its offset', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 2 } });
  await using client = await connect({ url: cluster.url });
  const { group } = cluster;
  group.isUnstable = true;
  group.offsets.set('t-0', 0).set('t-1', 0);
  await using consumer = client.consumer({ group: 'g', topic: 't' });
  consumer.start().catch(() => undefined); // It is cancelled when the test ends.
  await waitFor('it owns both partitions', () => group.owned.length === 2);
  group.assigned = [{ topic: 't', partition: 1 }];
  await waitFor('one partition is revoked', () => group.owned.length === 1);
});

test("a member starts after the offsets in the previous owner's open transaction, at either isolation level", async () => {
  for (const isolation of ['committed', 'uncommitted'] as const) {
    const { cluster, client } = await clusterOf(['a', 'b']);
    await using _ = cluster;
    await using __ = client;
    const { group } = cluster;
    group.isUnstable = true;
    group.offsets.set('t-0', 0);
    await using consumer = client.consumer({ group: 'g', topic: 't', isolation, value: codec.string });
    const first = consumer[Symbol.asyncIterator]().next();
    await waitFor('it owns one partition', () => group.owned.length === 1);
    group.offsets.set('t-0', 1);
    group.isUnstable = false;
    assert.equal((await first).value?.value, 'b', isolation);
  }
});

test('rejects a record passed as the offset to commit, because it would be redelivered', async () => {
  const { cluster, client } = await clusterOf(['a', 'b']);
  await using _ = cluster;
  await using __ = client;
  await using consumer = client.consumer({ group: 'g', topic: 't', from: 'earliest', commit: 'manual' });
  const { value: record } = await consumer[Symbol.asyncIterator]().next();
  const refused = { code: 'INVALID_REQUEST', message: /offset: record.offset \+ 1/ };
  await assert.rejects(consumer.commit([record as ConsumedRecord<Uint8Array, Uint8Array>]), refused);
  await using producer = client.transactionalProducer({ transactionalId: 'id' });
  const commit = producer.transaction(({ commitOffsets }) =>
    commitOffsets('g', [record as ConsumedRecord<Uint8Array, Uint8Array>]),
  );
  await assert.rejects(commit, refused);
});

test("stopping after a transaction's last record commits past its marker, unless the record is unprocessed", async () => {
  for (const commits of [true, false]) {
    const { cluster, client } = await clusterOf(['a', 'b']);
    await using _ = cluster;
    await using __ = client;
    appendMarker(cluster.partition('t'));
    const consumer = client.consumer({ group: 'g', topic: 't', from: 'earliest' });
    for await (const record of consumer) {
      if (record.offset < 1) continue;
      if (commits) await consumer.commit();
      break;
    }
    assert.equal(cluster.group.offsets.get('t-0'), commits ? 3 : 1);
  }
  for (const commit of ['auto', 'each'] as const) {
    for (const count of [1, 2]) {
      const { cluster, client } = await clusterOf(['a', 'b']);
      await using _ = cluster;
      await using __ = client;
      appendMarker(cluster.partition('t'));
      const options = { group: 'g', topic: 't', from: 'earliest', until: { count }, commit } as const;
      for await (const _record of client.consumer(options));
      assert.equal(cluster.group.offsets.get('t-0'), count === 1 ? 1 : 3, `${commit} ${count}`);
    }
  }
});

test('an evicted member continues after retention if it had processed all the deleted records', async () => {
  const { cluster, client } = await clusterOf(['a', 'b']);
  await using _ = cluster;
  await using __ = client;
  const options = { group: 'g', topic: 't', from: 'earliest', commitIntervalMs: 60_000, value: codec.string } as const;
  await using consumer = client.consumer(options);
  const records = consumer[Symbol.asyncIterator]();
  await records.next();
  await records.next();
  const third = records.next();
  await waitFor('the start offset is committed', () => cluster.group.offsets.get('t-0') === 0);
  await client.admin.deleteRecords([{ topic: 't', partition: 0, beforeOffset: 2 }]);
  cluster.group.hasExpired = true;
  await waitFor('both records are committed', () => cluster.group.offsets.get('t-0') === 2);
  await using producer = client.producer();
  await producer.send([{ topic: 't', value: 'c' }]);
  assert.equal((await third).value?.value, 'c');
});
