/** When a topic's `max.message.bytes` is lowered, oversized batches in flight are split and resent (KIP-126). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@fleetmq/shared';
import { connect, type DeliveryReport } from '../node.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { valuesOf } from '../testing/values.ts';

const random = seededRandom(1);
/** Returns text that compresses poorly. */
const noise = (length: number): string => Buffer.from(random.bytes(length / 2)).toString('hex');

/** Small batches use a stream, while large and compressed ones use unary calls. */
const ways = [
  ['stream', 'none', 100],
  ['call', 'none', 1000],
  ['call, compressed', 'lz4', 1000],
] as const;

for (const [way, compression, bytes] of ways) {
  test(`splits oversized batches in flight, and keeps their order and sequence numbers, via ${way}`, async () => {
    await using cluster = await FakeCluster.start();
    await using client = await connect({ url: cluster.url });
    const refusals = new Set<string>();
    await using producer = client.producer({
      lingerMs: 0,
      batchRecords: 25,
      compression,
      onRetry: ({ error }) => void refusals.add(error.code),
    });
    cluster.batchBytesMax = 8 * bytes;
    const sent = Array.from({ length: 200 }, () => noise(bytes));
    const receipts = await Promise.all(sent.map((value) => producer.send('t', value)));
    assert.ok(receipts.every(({ offset }, n) => offset === n));
    assert.deepEqual(await valuesOf(cluster.url, 't'), sent);
    assert.ok(refusals.has('RECORD_TOO_LARGE'));
    assert.equal(new Set(cluster.seen.map(({ producerId }) => producerId)).size, 1);
    assert.deepEqual(producer.buffered, { bytes: 0, records: 0 });
  });
}

test('only an oversized record fails, and the rest of its batch is written', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer({ batchRecords: 20 });
  cluster.batchBytesMax = 2000;
  const sent = Array.from({ length: 60 }, (_, n) => (n === 7 || n === 29 ? 'x'.repeat(3000) : `v${n}`));
  const results = await Promise.allSettled(sent.map((value) => producer.send('t', value)));
  const failed = results.flatMap((result, n) => (result.status === 'rejected' ? [[n, result.reason.code]] : []));
  assert.deepEqual(failed, [
    [7, 'RECORD_TOO_LARGE'],
    [29, 'RECORD_TOO_LARGE'],
  ]);
  assert.deepEqual(
    await valuesOf(cluster.url, 't'),
    sent.filter((value) => value.length < 2000),
  );
});

test('each part is reported with the contexts of its records, and flush waits for all of them', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const reports: DeliveryReport[] = [];
  await using producer = client.producer({ lingerMs: 1000, onDelivery: (report) => reports.push(report) });
  cluster.batchBytesMax = 2500;
  const records = Array.from({ length: 10 }, (_, n) => ({
    topic: 't',
    value: noise(n === 4 ? 3000 : 1000),
    context: n,
  }));
  await producer.sendBatch(records);
  await producer.flush();
  assert.ok(reports.length > 2);
  assert.deepEqual(
    reports.flatMap(({ contexts }) => contexts).toSorted((a, b) => Number(a) - Number(b)),
    records.map(({ context }) => context),
  );
  const failed = reports.filter(({ error }) => error !== undefined);
  assert.deepEqual(
    failed.map(({ contexts, error }) => [contexts, error?.code]),
    [[[4], 'RECORD_TOO_LARGE']],
  );
  const quiet = client.producer({ lingerMs: 1000 });
  await quiet.sendBatch(records);
  await assert.rejects(quiet.close(), { code: 'RECORD_TOO_LARGE', message: /^1 records were not delivered/ });
});

test('a transaction survives a batch split', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await using producer = client.transactionalProducer({ transactionalId: 'id' });
  cluster.batchBytesMax = 2500;
  const sent = Array.from({ length: 20 }, () => noise(1000));
  await producer.transaction(({ send }) => send(sent.map((value) => ({ topic: 't', value }))));
  assert.deepEqual(await valuesOf(cluster.url, 't'), sent);
});

test('closing the producer fails the remaining parts of a split batch', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const producer = client.producer({ lingerMs: 0 });
  cluster.batchBytesMax = 2500;
  const written = Promise.withResolvers<void>();
  cluster.onProduce = (_topic, _partition, sequence) => {
    if (sequence === 0) return undefined;
    written.resolve();
    return { hold: new Promise(() => undefined) };
  };
  const results = Promise.allSettled(Array.from({ length: 8 }, () => producer.send('t', noise(1000))));
  await written.promise;
  await assert.rejects(producer.close({ timeoutMs: 1 }), { code: 'TIMEOUT' });
  const codes = (await results).map((result) => (result.status === 'rejected' ? result.reason.code : 'OK'));
  assert.deepEqual(codes, ['OK', 'OK', 'TIMEOUT', 'TIMEOUT', 'CANCELLED', 'CANCELLED', 'CANCELLED', 'CANCELLED']);
  assert.deepEqual(producer.buffered, { bytes: 0, records: 0 });
});

test("requests over a gateway's limit are split, so that only a record over it fails", async (t) => {
  await using cluster = await FakeCluster.start({ topics: { t: 1, other: 1 } });
  const gateway = await cluster.startGateway({ readMaxBytes: 65_536 });
  t.after(() => gateway.close({ drainMs: 0 }));
  await using client = await connect({ url: gateway.address.url });
  await using producer = client.producer({ lingerMs: 60_000 });
  const values = [30_000, 100_000, 30_001, 30_002].map((length) => 'x'.repeat(length));
  const sent = Promise.allSettled([...values.map((value) => producer.send('t', value)), producer.send('other', 'y')]);
  await producer.flush();
  const results = (await sent).map(({ value, reason }) => reason?.code ?? value.offset);
  assert.deepEqual(results, [0, 'REQUEST_TOO_LARGE', 1, 2, 0]);
});
