import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { codec, connect } from '../../node.ts';
import { clientWith, HeldCodec, turn } from '../../testing/background.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

test('handles a pause at any point between the arrival of a batch and its first record', async () => {
  const batches = 12;
  await using cluster = await FakeCluster.start({ topics: { t: 1 } });
  await using writer = await connect({ url: cluster.url });
  await using producer = writer.producer({ compression: 'lz4', lingerMs: 0, batchRecords: 1 });
  const values = Array.from({ length: batches }, (_, number) => String(number));
  await producer.send(values.map((value) => ({ topic: 't', value })));

  const held = new HeldCodec();
  await using client = clientWith(held.codec, cluster.url);
  const consumer = client.consumer({ group: 'g', topic: 't', from: 'earliest', until: 'end', value: codec.string });
  const seen: (string | null)[] = [];
  let isOver = false;
  const running = consumer.run({ eachRecord: ({ value }) => seen.push(value) }).finally(() => {
    isOver = true;
  });
  running.catch(() => undefined);
  for (let done = 0, hops = 0; !isOver; await turn()) {
    const begun = held.jobs.slice(done);
    done += begun.length;
    if (begun.length === 0) continue;
    for (const job of begun) job.finish();
    for (let hop = 0; hop < hops % 12; hop++) await Promise.resolve();
    hops++;
    consumer.pause();
    consumer.resume();
  }
  await running;
  assert.deepEqual(seen, values);
});

test('a paused partition starts no records while the others continue, and resumes in order', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 2 } });
  await using client = await connect({ url: cluster.url });
  const counts = [100, 500] as const;
  await using producer = client.producer();
  for (const [partition, count] of counts.entries()) {
    await producer.send(Array.from({ length: count }, () => ({ topic: 't', value: 'v', partition })));
  }
  for (const byKey of [true, false]) {
    cluster.group.offsets.clear();
    const seen: number[][] = [[], []];
    const both = Promise.withResolvers<void>();
    await using consumer = client.consumer({ group: 'g', topic: 't', from: 'earliest', until: 'end' });
    const running = consumer.run({
      byKey,
      eachRecord: ({ partition, offset }) => {
        seen[partition]?.push(offset);
        if (partition === 0 && offset === 2) consumer.pause([{ topic: 't', partition }]);
        if (seen[1]?.length === counts[1]) both.resolve();
      },
    });
    await both.promise;
    assert.deepEqual(seen[0], [0, 1, 2]);
    consumer.resume();
    await running;
    assert.deepEqual(
      seen,
      counts.map((count) => [...Array(count).keys()]),
    );
  }
});

test('close ends run even while a paused partition has queued records', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 1 } });
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer();
  await producer.send(Array.from({ length: 10 }, () => ({ topic: 't', value: 'v' })));
  const consumer = client.consumer({ group: 'g', topic: 't', from: 'earliest', until: 'end' });
  const seen: number[] = [];
  const paused = Promise.withResolvers<void>();
  const running = consumer.run({
    eachRecord: ({ offset }) => {
      seen.push(offset);
      consumer.pause();
      paused.resolve();
    },
  });
  await paused.promise;
  await turn();
  await consumer.close();
  await running;
  assert.deepEqual([seen, cluster.group.offsets.get('t-0')], [[0], 1]);
});

test('a record that keeps failing neither blocks a revocation nor fails run after it', async () => {
  for (const retry of [
    { attempts: 1_000_000, baseMs: 1, maxMs: 1 },
    { attempts: 2, baseMs: 600_000, maxMs: 600_000 },
  ]) {
    await using cluster = await FakeCluster.start({ topics: { t: 1 } });
    await using client = await connect({ url: cluster.url });
    await using producer = client.producer();
    await producer.send('t', 'v');
    const consumer = client.consumer({ group: 'g', topic: 't', from: 'earliest' });
    const failed = Promise.withResolvers<void>();
    const eachRecord = (): never => {
      failed.resolve();
      throw new Error('nobody answers');
    };
    const running = consumer.run({ eachRecord, retry });
    await failed.promise;
    cluster.group.assigned = [];
    await waitFor('the partition is revoked', () => cluster.group.owned.length === 0);
    assert.deepEqual([cluster.group.owned, cluster.group.offsets.get('t-0')], [[], 0]);
    await consumer.close();
    await running;
  }
});

test('rejects a dead-letter topic that the consumer subscribes to', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const run = (topics: RegExp | string[]) =>
    client
      .consumer({ group: 'g', topics, until: 'end' })
      .run({ eachRecord: () => undefined, deadLetterTopic: 't-failed' });
  await assert.rejects(run(/^t/g), { code: 'INVALID_CONFIG', message: /t-failed matches/ });
  await assert.rejects(run(['t', 't-failed']), { code: 'INVALID_CONFIG', message: /t-failed is read/ });
  await run(/^t$/);
});

test('rejects invalid retry delays', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  for (const wrong of [{ baseMs: Number.NaN }, { maxMs: -1 }]) {
    const consumer = client.consumer({ group: 'g', topic: 't', until: 'end' });
    const running = consumer.run({ eachRecord: () => undefined, retry: { attempts: 2, ...wrong } });
    await assert.rejects(running, { code: 'INVALID_CONFIG', message: /retry\.(baseMs|maxMs)/ });
  }
});

test('commits a record that finishes while its partition is being revoked and the consumer is closing', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 1 } });
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer();
  await producer.send('t', 'v');
  const consumer = client.consumer({ group: 'g', topic: 't', from: 'earliest', commitIntervalMs: 60_000 });
  const begun = Promise.withResolvers<void>();
  const work = Promise.withResolvers<void>();
  const running = consumer.run({
    eachRecord: () => {
      begun.resolve();
      return work.promise;
    },
  });
  await begun.promise;
  cluster.group.assigned = [];
  while (consumer.assignment.length > 0) await turn();
  const closed = consumer.close();
  await turn();
  work.resolve();
  await Promise.all([closed, running]);
  assert.equal(cluster.group.offsets.get('t-0'), 1);
});
