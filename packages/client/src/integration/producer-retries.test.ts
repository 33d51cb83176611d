/**
 * Batches that are rejected, lost, delayed or aborted. Records stay in order, each is written once, and every failure
 * is reported.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setInterval } from 'node:timers/promises';
import type { DomainError } from '@fleetmq/shared';
import { connect, type Producer, type RetryReport } from '../node.ts';
import { turn } from '../testing/background.ts';
import { distantMs, SkippingClock } from '../testing/deadlines.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { valuesOf } from '../testing/values.ts';

/** Small batches use a stream, while compressed ones, like large ones, use unary calls. */
const ways = [
  ['stream', 'none'],
  ['call', 'lz4'],
] as const;

for (const [way, compression] of ways) {
  test(`writes records once and in order despite errors, lost responses, broken calls and leader moves, via ${way}`, async () => {
    await using cluster = await FakeCluster.start({ topics: { t: 1 } });
    await using client = await connect({ brokers: cluster.broker(1) });
    let count = 0;
    const faults = ['refuse', 'after', 'breakCall'] as const;
    cluster.onProduce = () => {
      count++;
      if (count === 9) cluster.moveLeader('t', 0, 2);
      if (count === 15) cluster.moveLeader('t', 0, 1);
      if (count > 24 || count % 3 === 1) return undefined;
      const kind = faults[count % 3] as 'refuse' | 'after' | 'breakCall';
      return { [kind]: kind === 'refuse' ? 'NOT_ENOUGH_REPLICAS' : 'NOT_AVAILABLE' };
    };
    await using producer = client.producer({ lingerMs: 0, batchRecords: 7, compression });
    const sent = Array.from({ length: 300 }, (_, n) => `v${n}`);
    const receipts = await Promise.all(sent.map((value) => producer.send('t', value)));
    assert.deepEqual(
      receipts.map(({ offset }) => offset),
      sent.map((_, n) => n),
    );
    assert.deepEqual(await valuesOf(cluster.url, 't'), sent);
  });
}

for (const [way, compression] of ways) {
  test(`sequence numbers restore the order of reordered batches, via ${way}`, async () => {
    await using cluster = await FakeCluster.start();
    const first = Promise.withResolvers<void>();
    let held = true;
    cluster.onProduce = (_topic, _partition, sequence) => {
      if (sequence !== 0 || !held) return undefined;
      held = false;
      return { hold: first.promise };
    };
    await using client = await connect({ url: cluster.url });
    await using producer = client.producer({ lingerMs: 0, batchRecords: 10, compression });
    const sending = Promise.all(Array.from({ length: 50 }, (_, n) => producer.send('t', `v${n}`)));
    while (cluster.seen.length < 4) await new Promise((resolve) => setImmediate(resolve));
    first.resolve();
    await sending;
    assert.deepEqual(
      await valuesOf(cluster.url, 't'),
      Array.from({ length: 50 }, (_, n) => `v${n}`),
    );
  });
}

for (const [how, fault] of [
  ['refuses', { refuse: 'NOT_AVAILABLE' }],
  ['keeps', { hold: new Promise<never>(() => undefined) }],
] as const) {
  test(`keyless records avoid a partition that ${how} them if others are available`, async () => {
    await using cluster = await FakeCluster.start({ topics: { t: 3 } });
    await using client = await connect({ url: cluster.url });
    const producer = client.producer({ deliveryTimeoutMs: distantMs });
    cluster.onProduce = (_, partition) => (partition === 1 ? undefined : fault);
    let written = 0;
    let sent = 0;
    for await (const _ of setInterval(10)) {
      producer.send('t', 'x').then(
        () => written++,
        () => undefined,
      );
      if (written >= 20 || ++sent > 500) break;
    }
    assert.ok(written >= 20, `${written} of ${sent} were written`);
    await assert.rejects(producer.close({ timeoutMs: 1 }), { code: 'TIMEOUT' });
  });
}

test('a rejected batch fails alone, and later ones continue under the next epoch', async () => {
  await using cluster = await FakeCluster.start();
  cluster.onProduce = (_topic, _partition, sequence) => (sequence === 10 ? { refuse: 'CORRUPT_BATCH' } : undefined);
  await using client = await connect({ url: cluster.url });
  await using producer = client.producer({ lingerMs: 0, batchRecords: 10 });
  const results = await Promise.allSettled(Array.from({ length: 40 }, (_, n) => producer.send('t', `v${n}`)));
  const failed = results.flatMap((result, n) => (result.status === 'rejected' ? [n] : []));
  // In the next epoch, v20 to v29 start at sequence 0. The following batch gets 10, so it is rejected too.
  assert.deepEqual(failed, [...range(10, 20), ...range(30, 40)]);
  assert.deepEqual(
    await valuesOf(cluster.url, 't'),
    [...range(0, 10), ...range(20, 30)].map((n) => `v${n}`),
  );
  assert.equal(new Set(cluster.seen.map(({ producerId }) => producerId)).size, 1);
});

test('an abandoned batch that arrives late is not stored after newer ones', async () => {
  await using cluster = await FakeCluster.start();
  const late = Promise.withResolvers<void>();
  const clock = new SkippingClock();
  let hasArrived = false;
  cluster.onProduce = () => {
    hasArrived = true;
    return { hold: late.promise };
  };
  await using client = await connect({ url: cluster.url, clock });
  let onRetry = () => hasArrived && clock.skip(distantMs);
  const timeouts = { deliveryTimeoutMs: distantMs, requestTimeoutMs: 100 };
  await using producer = client.producer({ lingerMs: 0, ...timeouts, onRetry: () => onRetry() });
  await assert.rejects(producer.send('t', 'late'), { code: 'TIMEOUT', outcomeUnknown: true });
  onRetry = () => undefined;
  cluster.onProduce = () => undefined;
  await producer.send('t', 'newer');
  const before = cluster.seen.length;
  late.resolve();
  while (cluster.seen.length === before) await turn();
  assert.deepEqual(await valuesOf(cluster.url, 't'), ['newer']);
});

for (const [way, compression] of ways) {
  test(`lost producer state fails a batch of unknown outcome without a duplicate, and others continue, via ${way}`, async () => {
    await using cluster = await FakeCluster.start();
    let step = 0;
    cluster.onProduce = () => {
      step++;
      if (step === 2) return { breakCall: 'NOT_AVAILABLE' };
      if (step === 3) cluster.partition('t').producers.clear();
      return undefined;
    };
    await using client = await connect({ url: cluster.url });
    await using producer = client.producer({ lingerMs: 0, compression });
    await producer.send('t', 'a');
    await assert.rejects(producer.send('t', 'b'), (error: DomainError) => {
      assert.equal(error.code, 'TIMEOUT');
      assert.equal(error.retriable, false);
      assert.match(error.message, /outcome.*unknown.*UNKNOWN_PRODUCER/);
      return true;
    });
    assert.equal((await producer.send('t', 'c')).offset, 2);
    assert.deepEqual(await valuesOf(cluster.url, 't'), ['a', 'b', 'c']);
  });
}

test('delivery fails at its deadline with the last error or an unknown outcome', async () => {
  await using cluster = await FakeCluster.start();
  const clock = new SkippingClock();
  await using client = await connect({ url: cluster.url, clock });
  const retries: string[] = [];
  const onRetry = ({ topic, partition, error }: RetryReport) => {
    retries.push(`${topic}-${partition} ${error.code}`);
    clock.skip(distantMs / 2);
  };
  await using producer = client.producer({ lingerMs: 0, deliveryTimeoutMs: distantMs, onRetry });
  cluster.onProduce = () => ({ refuse: 'NOT_ENOUGH_REPLICAS' });
  await assert.rejects(producer.send('t', 'a'), { code: 'NOT_ENOUGH_REPLICAS' });
  assert.deepEqual(new Set(retries), new Set(['t-0 NOT_ENOUGH_REPLICAS']));
  cluster.onProduce = () => ({ after: 'NOT_ENOUGH_REPLICAS_AFTER_APPEND' });
  await assert.rejects(producer.send('t', 'b'), { code: 'TIMEOUT', retriable: false });
  cluster.onProduce = () => undefined;
  assert.equal((await producer.send('t', 'c')).offset, 1);
  assert.deepEqual(await valuesOf(cluster.url, 't'), ['b', 'c']);
});

test('onRetry reports a partition that has no leader', async () => {
  await using cluster = await FakeCluster.start();
  cluster.moveLeader('t', 0, 0);
  await using client = await connect({ brokers: cluster.broker(1) });
  const waiting = Promise.withResolvers<RetryReport>();
  await using producer = client.producer({ lingerMs: 0, onRetry: waiting.resolve });
  const sent = producer.send('t', 'a');
  assert.match((await waiting.promise).error.message, /t-0 has no leader/);
  cluster.moveLeader('t', 0, 1);
  assert.equal((await sent).offset, 0);
});

test('batches that expire after a lost batch fail as not written, without a sequence error', async () => {
  await using cluster = await FakeCluster.start();
  const clock = new SkippingClock();
  await using client = await connect({ url: cluster.url, clock });
  await using producer = client.producer({ lingerMs: 0, batchRecords: 1, deliveryTimeoutMs: distantMs });
  await producer.send('t', 'a');
  cluster.onProduce = (_topic, _partition, sequence) => {
    if (sequence === 3) clock.skip(distantMs);
    return sequence === 1 ? { refuse: 'TIMEOUT' } : undefined;
  };
  const failed = await Promise.allSettled(['b', 'c', 'd'].map((value) => producer.send('t', value)));
  const codes = failed.map((result) => (result.status === 'rejected' ? (result.reason as DomainError).code : 'OK'));
  assert.deepEqual(codes, ['TIMEOUT', 'NOT_AVAILABLE', 'NOT_AVAILABLE']);
});

test('backs off when servers name each other as the leader', async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ brokers: cluster.broker(1) });
  await using producer = client.producer({ lingerMs: 0 });
  let asked = 0;
  cluster.onProduce = () => {
    if (++asked === 12) return undefined;
    cluster.moveLeader('t', 0, cluster.partition('t').leaderId === 1 ? 2 : 1);
    return undefined;
  };
  const startMs = performance.now();
  await producer.send('t', 'x');
  assert.ok(performance.now() - startMs >= 400, 'twelve attempts were made without a pause');
});

for (const [way, compression] of ways) {
  test(`close aborts and reports records that are not delivered within its timeout, via ${way}`, async () => {
    await using cluster = await FakeCluster.start();
    const sent = Promise.withResolvers<void>();
    cluster.onProduce = () => {
      sent.resolve();
      return { hold: new Promise(() => undefined) };
    };
    await using client = await connect({ url: cluster.url });
    const producer: Producer = client.producer({ lingerMs: 0, compression });
    const sending = producer.send('t', 'x');
    sending.catch(() => undefined);
    await sent.promise; // The outcome is unknown only once the record has been sent.
    await assert.rejects(producer.close({ timeoutMs: 100 }), { code: 'TIMEOUT' });
    await assert.rejects(sending, { code: 'TIMEOUT', message: /unknown/ });
  });
}

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, n) => from + n);
}

for (const [what, fault, leftMs, heard] of [
  ['a rejection is retried if there is time for another attempt', { refuse: 'DISK_FULL' }, 1500, 'written'],
  ['a rejection is final if another attempt would only time out', { refuse: 'DISK_FULL' }, 900, 'DISK_FULL'],
  ['a lost response is still retried, because the outcome is already unknown', { after: 'TIMEOUT' }, 900, 'written'],
] as const) {
  test(`near the deadline ${what}`, async () => {
    await using cluster = await FakeCluster.start();
    const deliveryTimeoutMs = 60_000;
    let nowMs = 0;
    await using client = await connect({ url: cluster.url, clock: { monotonicMs: () => nowMs, wallMs: Date.now } });
    cluster.onProduce = () => {
      cluster.onProduce = () => undefined;
      nowMs = deliveryTimeoutMs - leftMs;
      return fault;
    };
    const onRetry = (): void => {
      nowMs += 100;
    };
    await using producer = client.producer({ lingerMs: 0, deliveryTimeoutMs, onRetry });
    const sending = producer.send('t', 'x').then(() => 'written');
    assert.equal(await sending.catch(({ code }: DomainError) => code), heard);
  });
}
