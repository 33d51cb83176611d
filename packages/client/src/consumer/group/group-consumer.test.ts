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

test('a listener of `lag` that never comes back holds up no commit', async () => {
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

test('`lag` counts what has come since the servers were held back, by a slow program or by a pause', async () => {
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

test('a commit that the group has no room for is repeated, but not without a pause', async () => {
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

test('where a new group begins is committed in the end, also if the program commits itself; and nothing more', async () => {
  for (const commitIntervalMs of [10, 60_000]) {
    const { cluster, client } = await clusterOf(['a', 'b']);
    await using _ = cluster;
    await using __ = client;
    const { group } = cluster;
    group.onCommit = () => (group.commits === 1 ? 'LIMIT_EXCEEDED' : undefined);
    const consumer = client.consumer({ group: 'g', topic: 't', commit: 'manual', commitIntervalMs });
    await consumer.start();
    if (commitIntervalMs > 10) assert.equal(group.offsets.size, 0);
    await using producer = client.producer();
    await producer.send([{ topic: 't', value: 'c' }]);
    await consumer[Symbol.asyncIterator]().next();
    if (commitIntervalMs === 10) {
      await waitFor('both commits have arrived', () => group.commits === 2);
      // By then the consumer has heard of it.
      await new Promise<void>((resolve) => consumer.on('lag', () => resolve()));
    }
    await consumer.close();
    assert.deepEqual([group.offsets.get('t-0'), group.commits], [2, 2]);
  }
});

test('a partition that is to go does not wait for the open transaction that has its offset', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 2 } });
  await using client = await connect({ url: cluster.url });
  const { group } = cluster;
  group.isUnstable = true;
  group.offsets.set('t-0', 0).set('t-1', 0);
  await using consumer = client.consumer({ group: 'g', topic: 't' });
  consumer.start().catch(() => undefined); // It ends with the test.
  await waitFor('it owns both partitions', () => group.owned.length === 2);
  group.assigned = [{ topic: 't', partition: 1 }];
  await waitFor('one partition is revoked', () => group.owned.length === 1);
});

test('a member begins behind what an open transaction of the last one has taken, whatever records it reads', async () => {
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

test('a record is not taken for the next offset: it would come again', async () => {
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

test('who leaves behind the last record of a transaction does not stay in front of its marker; what was not finished comes again', async () => {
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

test('who stood still until the group and retention had gone on reads on, if it had finished with all that is deleted', async () => {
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
