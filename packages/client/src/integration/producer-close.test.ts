/** Closing a producer: every accepted record is either written or reported as failed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../node.ts';
import { turn } from '../testing/background.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { valuesOf } from '../testing/values.ts';

test('closing the client while its producer is being closed loses nothing', async () => {
  await using cluster = await FakeCluster.start();
  const client = await connect({ url: cluster.url });
  const producer = client.producer({ lingerMs: 1000 });
  const values = Array.from({ length: 1000 }, (_, n) => `v${n}`);
  await producer.sendBatch(values.map((value) => ({ topic: 't', value })));
  const closing = producer.close();
  await client.close();
  await closing;
  assert.deepEqual(await valuesOf(cluster.url, 't'), values);
});

test('concurrent close calls both report a delivery failure, but a later one does not', async () => {
  await using cluster = await FakeCluster.start();
  cluster.onProduce = () => ({ refuse: 'RECORD_TOO_LARGE' });
  await using client = await connect({ url: cluster.url });
  const producer = client.producer();
  producer.trySend('t', 'x');
  const both = await Promise.allSettled([producer.close(), producer.close()]);
  assert.deepEqual(
    both.map((result) => result.status === 'rejected' && result.reason.code),
    ['RECORD_TOO_LARGE', 'RECORD_TOO_LARGE'],
  );
  await producer.close();
});

test('close without a timeout waits for the delivery timeout, and reports undelivered records', async () => {
  await using cluster = await FakeCluster.start();
  cluster.onProduce = () => ({ hold: new Promise(() => undefined) });
  await using client = await connect({ url: cluster.url });
  // The delivery timeout starts once the topic is known, and the last attempt may outlast it.
  const producer = client.producer({ lingerMs: 0, deliveryTimeoutMs: 100 });
  producer.trySend('t', 'x');
  await assert.rejects(producer.close(), { message: /1 records were not delivered/ });
});

test('a second close with a shorter timeout cuts the first one short', async () => {
  await using cluster = await FakeCluster.start();
  cluster.onProduce = () => ({ hold: new Promise(() => undefined) });
  await using client = await connect({ url: cluster.url });
  const producer = client.producer({ lingerMs: 0 });
  producer.trySend('t', 'x');
  const patient = producer.close();
  await Promise.all([
    assert.rejects(patient, { message: /1 records were not delivered/ }),
    assert.rejects(producer.close({ timeoutMs: 50 }), { code: 'TIMEOUT' }),
  ]);
});

test('close with an already aborted signal still shuts down the producer', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const producer = client.producer();
  producer.trySend('t', 'x');
  await assert.rejects(producer.close({ signal: AbortSignal.abort() }), { code: 'CANCELLED' });
  while (producer.buffered.records > 0) await turn();
});

test('close rejects sends that are waiting for buffer space or topic metadata', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 1, slow: 1 } });
  await using client = await connect({ url: cluster.url });
  const producer = client.producer({ lingerMs: 0, bufferRecords: 3 });
  await producer.send('t', 'written');
  cluster.onProduce = () => ({ hold: new Promise(() => undefined) });
  cluster.version = 0n; // The client ignores metadata that is older than what it has seen.
  const buffered = [producer.send('t', 'a'), producer.send('slow', 'b'), producer.send('slow', 'c')];
  const waiting = [producer.send('t', 'd'), producer.send('slow', 'e')];
  const settled = Promise.allSettled([...buffered, ...waiting]);
  await assert.rejects(producer.close({ timeoutMs: 50 }), { code: 'TIMEOUT' });
  const codes = (await settled).map((result) => result.status === 'rejected' && result.reason.code);
  assert.deepEqual(codes, ['TIMEOUT', 'CANCELLED', 'CANCELLED', 'CANCELLED', 'CANCELLED']);
  assert.deepEqual(producer.buffered, { bytes: 0, records: 0 });
});

test('client.close() lets a running handler send, even with a new producer', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 1, results: 1 } });
  const client = await connect({ url: cluster.url });
  const producer = client.producer();
  await producer.send('t', 'job');
  const [started, closing] = [Promise.withResolvers(), Promise.withResolvers()];
  const running = client.consumer({ topics: ['t'], group: 'g', from: 'earliest' }).run({
    async eachRecord({ topic }) {
      if (topic !== 't') return;
      started.resolve();
      await closing.promise;
      await producer.send('results', 'first');
      client.producer({ lingerMs: 60_000 }).trySend('results', 'second');
    },
  });
  await started.promise;
  const closed = client.close();
  assert.throws(() => client.consumer({ topic: 't' }), { code: 'CANCELLED' });
  await turn();
  closing.resolve();
  await Promise.all([closed, running]);
  assert.deepEqual(await valuesOf(cluster.url, 'results'), ['first', 'second']);
  assert.throws(() => client.producer(), { code: 'CANCELLED' });
});

test('client.close({ timeoutMs }) cuts an earlier close short', async () => {
  await using cluster = await FakeCluster.start();
  const client = await connect({ url: cluster.url });
  cluster.onProduce = () => ({ hold: new Promise(() => undefined) });
  client.producer().trySend('t', 'stuck');
  const patient = client.close();
  await Promise.all([
    assert.rejects(patient, { message: /1 records were not delivered/ }),
    assert.rejects(client.close({ timeoutMs: 20 }), { code: 'TIMEOUT', message: /flush/ }),
  ]);
});
