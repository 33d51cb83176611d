import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { connect } from '../node.ts';
import { distantMs, SkippingClock } from '../testing/deadlines.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

test('an unawaited send that fails with its transaction causes no unhandled rejection', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const unheard: unknown[] = [];
  const listen = (error: unknown): void => void unheard.push(error);
  process.on('unhandledRejection', listen);
  try {
    cluster.onProduce = () => ({ refuse: 'PRODUCER_FENCED' });
    await using producer = client.transactionalProducer({ transactionalId: 'id' });
    const running = producer.transaction(async (transaction) => {
      void transaction.send('t', 'a');
    });
    await assert.rejects(running, { code: 'PRODUCER_FENCED', outcomeUnknown: false });
    await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(unheard, []);
  } finally {
    process.off('unhandledRejection', listen);
  }
});

test('a commit rejected with PRODUCER_FENCED has an unknown outcome', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  cluster.onCommit = () => 'PRODUCER_FENCED';
  await using producer = client.transactionalProducer({ transactionalId: 'id' });
  const running = producer.transaction(async (transaction) => {
    await transaction.send('t', 'a');
  });
  await assert.rejects(running, { code: 'PRODUCER_FENCED', outcomeUnknown: true });
  const next = producer.transaction((transaction) => transaction.send('t', 'b'));
  await assert.rejects(next, { code: 'PRODUCER_FENCED', outcomeUnknown: false });
});

test("another producer's fencing error in the callback aborts the transaction, but leaves this producer usable", async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const aborted: string[] = [];
  cluster.onAbort = () => {
    aborted.push('id');
    return undefined;
  };
  await using producer = client.transactionalProducer({ transactionalId: 'id' });
  const running = producer.transaction(async (transaction) => {
    await transaction.send('t', 'a');
    throw new DomainError('PRODUCER_FENCED', 'another producer has other now: stop this one');
  });
  await assert.rejects(running, { code: 'PRODUCER_FENCED', message: /has other now/ });
  assert.deepEqual(aborted, ['id']);
  await producer.transaction((transaction) => transaction.send('t', 'b'));
});

test('reports a missing transactionalId like any other invalid option', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  const options = {} as { transactionalId: string };
  assert.throws(() => client.transactionalProducer(options), {
    code: 'INVALID_CONFIG',
    message: /transactionalId is undefined/,
  });
});

test('a producer that is unknown to the cluster gets a new producer ID', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  await using producer = client.transactionalProducer({ transactionalId: 'id' });
  const send = () => producer.transaction((transaction) => transaction.send('t', 'a'));
  await send();
  cluster.onProduce = () => ({ refuse: 'UNKNOWN_PRODUCER' });
  cluster.onAbort = () => 'UNKNOWN_PRODUCER';
  await assert.rejects(send(), { code: 'NOT_AVAILABLE', message: /its transaction is aborted/ });
  cluster.onProduce = () => undefined;
  await send();
  const [first, last] = [cluster.seen.at(0), cluster.seen.at(-1)];
  assert.notEqual(last?.producerId, first?.producerId);
});

test('a transaction includes all records of an unawaited sendBatch', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ url: cluster.url });
  let writtenBefore: number | undefined;
  const written = (): number => cluster.seen.reduce((sum, { records }) => sum + records, 0);
  cluster.onCommit = () => {
    writtenBefore = written();
    return undefined;
  };
  await using producer = client.transactionalProducer({ transactionalId: 'id', bufferRecords: 10 });
  const records = Array.from({ length: 100 }, (_, index) => ({ topic: 't', value: `${index}` }));
  await producer.transaction(async ({ sendBatch }) => {
    void sendBatch(records);
  });
  assert.equal(writtenBefore, 100);
});

test('a write with an unknown outcome aborts the transaction, whose outcome is then known', async () => {
  await using cluster = await FakeCluster.start();
  const clock = new SkippingClock();
  await using client = await connect({ url: cluster.url, clock });
  cluster.onProduce = () => {
    clock.skip(distantMs);
    return { refuse: 'TIMEOUT' };
  };
  await using producer = client.transactionalProducer({ transactionalId: 'id', deliveryTimeoutMs: distantMs });
  const running = producer.transaction(async (transaction) => {
    await transaction.send('t', 'a');
  });
  await assert.rejects(running, { code: 'TIMEOUT', outcomeUnknown: false });
});

test('a commit that times out has a known outcome only if the abort succeeds', async () => {
  await using cluster = await FakeCluster.start();
  const clock = new SkippingClock();
  await using client = await connect({ url: cluster.url, clock });
  const timeOut = () => {
    clock.skip(distantMs);
    return 'TIMEOUT';
  };
  cluster.onCommit = timeOut;
  await using producer = client.transactionalProducer({ transactionalId: 'id', deliveryTimeoutMs: distantMs });
  const send = () => producer.transaction((transaction) => transaction.send('t', 'a'));
  await assert.rejects(send(), { code: 'TIMEOUT', outcomeUnknown: false });
  cluster.onAbort = timeOut;
  await assert.rejects(send(), { code: 'TIMEOUT', outcomeUnknown: true });
  // The previous transaction's outcome is still unknown, but this one never started.
  await assert.rejects(send(), { code: 'TIMEOUT', outcomeUnknown: false });
});

test("closing the client fails an open transaction's sends, whether they are in flight or start later", async () => {
  await using cluster = await FakeCluster.start();
  for (const when of ['in flight', 'later']) {
    const [reached, closed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    cluster.onProduce = () => {
      reached.resolve();
      return { hold: closed.promise };
    };
    const client = await connect({ url: cluster.url });
    const running = client.transactionalProducer({ transactionalId: 'id' }).transaction(async (transaction) => {
      const first = transaction.send('t', 'a');
      await (when === 'later' ? closed.promise : first);
      await transaction.send('t', 'b');
    });
    const failed = assert.rejects(running, /producer (is|was) closed/, when);
    await reached.promise;
    await assert.rejects(client.close({ timeoutMs: 0 }), { code: 'TIMEOUT' });
    closed.resolve();
    await failed;
  }
});

test('closing the producer or the client inside a transaction does not deadlock', async () => {
  await using cluster = await FakeCluster.start();
  for (const closes of ['producer', 'client'] as const) {
    const client = await connect({ url: cluster.url });
    const producer = client.transactionalProducer({ transactionalId: 'id', transactionTimeoutMs: 50 });
    const running = producer.transaction(async (transaction) => {
      await transaction.send('t', 'a');
      await { producer, client }[closes].close();
    });
    await assert.rejects(running, { code: 'TIMEOUT', outcomeUnknown: false }, closes);
    await assert.rejects(
      producer.transaction(async () => undefined),
      { code: 'CANCELLED' },
    );
    await client.close().catch(() => undefined); // A client that is already closed repeats its error.
  }
});
