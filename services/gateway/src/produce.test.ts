import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { benchWithTopic, first, type ProduceInit, record, second } from './testing/gateway-bench.ts';

describe('producing through the gateway', () => {
  test("routes to each partition's leader, and returns results in request order", async () => {
    await using bench = await benchWithTopic();
    const places = [second, first, { topic: 'nope', partition: 0 }, second, { topic: 't', partition: 9 }];
    const { partitions } = await bench.producer.produceBatch({
      partitions: places.map((topicPartition, index) => ({
        topicPartition,
        batch: { records: [record(`${index}`)] },
      })),
    });
    const { OK, TOPIC_NOT_FOUND, PARTITION_NOT_FOUND } = ErrorCode;
    assert.deepEqual(
      partitions.map(({ errorCode, offset, leaderId }) => [errorCode, offset, leaderId]),
      [
        [OK, 0n, '2'],
        [OK, 0n, '1'],
        [TOPIC_NOT_FOUND, 0n, ''],
        [OK, 1n, '2'],
        [PARTITION_NOT_FOUND, 0n, ''],
      ],
    );
    assert.deepEqual(bench.cluster.logs.values(second), ['0', '3']);
    assert.deepEqual(bench.cluster.logs.values(first), ['1']);
  });

  test('follows a leader change before the metadata shows it', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.move(first, 2, 'late');
    const produced = bench.producer.produce({ topicPartition: first, records: [record('a')] });
    await waitFor('the old leader is asked', () => bench.cluster.broker(1).calls.length > 0);
    bench.cluster.announce(first);
    const answer = await produced;
    assert.deepEqual([answer.errorCode, answer.leaderId], [ErrorCode.OK, '2']);
    assert.deepEqual(bench.cluster.logs.values(first), ['a']);
  });

  test('finds a topic that was just created through another node', async () => {
    await using bench = await benchWithTopic();
    const { cluster } = bench;
    cluster.isNewsHeld = true;
    cluster.createTopic('new', [1]);
    const topicPartition = { topic: 'new', partition: 0 };
    const produced = bench.producer.produce({ topicPartition, records: [record('a')] });
    await waitFor('the controllers are asked', () => cluster.versionCalls === 1);
    cluster.isNewsHeld = false;
    cluster.publish();
    assert.equal((await produced).errorCode, ErrorCode.OK);
  });

  test('retries at a leader that does not know the topic yet', async () => {
    await using bench = await benchWithTopic();
    const broker = bench.cluster.broker(1);
    broker.before = async () => {
      if (broker.calls.length === 1) throw new DomainError('TOPIC_NOT_FOUND', 'there is no topic t');
    };
    const answer = await bench.producer.produce({ topicPartition: first, records: [record('a')] });
    assert.deepEqual([answer.errorCode, broker.calls.length], [ErrorCode.OK, 2]);
  });

  test('waits for a leader, and finally returns NOT_AVAILABLE without revealing internal addresses', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.announce(first, 0);
    await bench.settled();
    const waiting = bench.producer.produce({ topicPartition: first, records: [record('a')] });
    bench.cluster.announce(first, 1);
    assert.equal((await waiting).errorCode, ErrorCode.OK);

    bench.cluster.move(first, 0, 'late');
    const { errorCode, errorMessage, leaderHint, retriable, correlationId } = await bench.producer.produce({
      topicPartition: first,
      records: [record('b')],
      timeout: { nanos: 50_000_000 },
      correlationId: 5n,
    });
    assert.deepEqual([errorCode, leaderHint, retriable, correlationId], [ErrorCode.NOT_AVAILABLE, '', true, 5n]);
    assert.doesNotMatch(errorMessage, /internal|127\.0\.0\.1/);
  });

  test('retries when a broker is unreachable', async () => {
    await using bench = await benchWithTopic();
    const { cable } = bench.cluster.broker(1);
    cable.cut();
    // A write that is sent on the connection before the gateway sees it close has an unknown outcome.
    await bench.producer.produce({ topicPartition: first, records: [record('lost')], timeoutMs: 200 });
    const produced = bench.producer.produce({ topicPartition: first, records: [record('a')] });
    bench.cluster.move(first, 2);
    assert.equal((await produced).errorCode, ErrorCode.OK);
    assert.deepEqual(bench.cluster.logs.values(first), ['a']);
  });

  const identities: readonly (readonly [string, ProduceInit, ErrorCode, number])[] = [
    ['no producer ID or idempotency key', {}, ErrorCode.TIMEOUT, 1],
    ['a producer ID', { producerId: 7n }, ErrorCode.OK, 2],
    ['an idempotency key', { idempotencyKey: 'k' }, ErrorCode.OK, 2],
  ];
  for (const [what, init, errorCode, attempts] of identities) {
    test(`a write with ${what} whose connection is lost after sending: ${attempts} attempts, written once`, async () => {
      await using bench = await benchWithTopic();
      const broker = bench.cluster.broker(1);
      broker.afterAppend = () => {
        if (broker.calls.length === 1) broker.cable.break();
      };
      const answer = await bench.producer.produce({ ...init, topicPartition: first, records: [record('a')] });
      assert.equal(answer.errorCode, errorCode, answer.errorMessage);
      assert.match(answer.errorMessage, errorCode === ErrorCode.OK ? /^$/ : /outcome is unknown/);
      assert.equal(broker.calls.length, attempts);
      assert.deepEqual(bench.cluster.logs.values(first), ['a']);
    });
  }

  for (const [refusal, errorCode] of [
    ['OFFSET_CONFLICT', ErrorCode.OFFSET_CONFLICT],
    ['OFFSET_OUT_OF_RANGE', ErrorCode.TIMEOUT],
  ] as const) {
    test(`P27: only a conflict settles an earlier attempt of an append, tried with ${refusal}`, async () => {
      await using bench = await benchWithTopic();
      const broker = bench.cluster.broker(1);
      broker.before = async () => {
        throw new DomainError(broker.calls.length === 1 ? 'TIMEOUT' : refusal, 'not written by this attempt');
      };
      const response = await bench.producer.append({ topicPartition: first, records: [record('a')], producerId: 7n });
      assert.deepEqual([response.errorCode, broker.calls.length], [errorCode, 2]);
    });
  }

  test('each entry of a batch is retried only if it is safe to retry', async () => {
    await using bench = await benchWithTopic();
    const broker = bench.cluster.broker(1);
    broker.afterAppend = () => {
      if (broker.calls.length === 1) broker.cable.break();
    };
    const { partitions } = await bench.producer.produceBatch({
      partitions: [
        { topicPartition: first, batch: { records: [record('plain')] } },
        { topicPartition: first, batch: { records: [record('safe')], producerId: 7n, baseSequence: 3 } },
        { topicPartition: second, batch: { records: [record('elsewhere')] } },
      ],
    });
    const { TIMEOUT, OK } = ErrorCode;
    assert.deepEqual(
      partitions.map(({ errorCode, offset }) => [errorCode, offset]),
      [
        [TIMEOUT, 0n],
        [OK, 1n],
        [OK, 0n],
      ],
    );
    assert.deepEqual(bench.cluster.logs.values(first), ['plain', 'safe']);
  });

  for (const [size, value] of Object.entries({ small: 'a', large: 'a'.repeat(20_000) })) {
    test(`abandons a hung leader once another has taken over, if a ${size} write is safe to retry`, async () => {
      await using bench = await benchWithTopic();
      const hung = Promise.withResolvers<void>();
      const broker = bench.cluster.broker(1);
      broker.before = () => hung.promise;
      const produced = bench.producer.produce({ topicPartition: first, records: [record(value)], producerId: 7n });
      await waitFor('the leader hangs', () => broker.calls.length > 0);
      bench.cluster.move(first, 2);
      const answer = await produced;
      assert.deepEqual([answer.errorCode, answer.leaderId], [ErrorCode.OK, '2']);
      await waitFor('the stream to the old leader is closed', () => broker.calls[0].context.signal.aborted);
      hung.resolve();
    });
  }

  test("forwards the leader's errors", async () => {
    await using bench = await benchWithTopic();
    bench.cluster.broker(1).before = () => {
      throw new DomainError('INVALID_ACKS', 'no such level: 77');
    };
    const { errorCode, errorMessage } = await bench.producer.produce({ topicPartition: first });
    assert.deepEqual([errorCode, errorMessage], [ErrorCode.INVALID_ACKS, 'no such level: 77']);
  });

  test('propagates the deadline, trace context and cancellation', async () => {
    await using bench = await benchWithTopic();
    const broker = bench.cluster.broker(1);
    const hung = Promise.withResolvers<void>();
    broker.before = () => hung.promise;
    const leaving = new AbortController();
    const headers = { traceparent: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01', 'x-user': 'root' };
    const options = { signal: leaving.signal, timeoutMs: 120_000, headers };
    const startMs = performance.now();
    const rejected = assert.rejects(
      bench.producer.produce({ topicPartition: first, timeout: { seconds: 600n } }, options),
      { code: 'CANCELLED' },
    );
    await waitFor('the broker is asked', () => broker.calls.length > 0);
    const { context, deadlineMs } = broker.calls[0] as (typeof broker.calls)[number];
    assert.ok(deadlineMs <= 120_000 && deadlineMs >= 119_900 - (performance.now() - startMs), `${deadlineMs}`);
    assert.equal(context.header('traceparent'), headers.traceparent);
    assert.equal(context.header('x-user'), undefined);
    leaving.abort();
    await rejected;
    await waitFor('the broker hears of it', () => context.signal.aborted);
    hung.resolve();
  });

  test("gives leaders an earlier deadline than the caller's, and returns the known results if one of them misses it", async () => {
    await using bench = await benchWithTopic();
    const late = bench.cluster.broker(1);
    late.before = () => Promise.reject(new DomainError('TIMEOUT', 'the deadline has passed'));
    const partitions = [first, second].map((topicPartition) => ({ topicPartition, batch: { records: [record('a')] } }));
    const request = { partitions, timeout: { seconds: 600n } };
    const answer = await bench.producer.produceBatch(request, { timeoutMs: 120_000 });
    assert.ok(late.calls[0].deadlineMs <= 119_950, `${late.calls[0].deadlineMs} ms`);
    assert.deepEqual(
      answer.partitions.map(({ errorCode }) => errorCode),
      [ErrorCode.TIMEOUT, ErrorCode.OK],
    );
  });

  test('allocates producer IDs through any available broker', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.broker(1).cable.cut();
    const ids = await Promise.all([1, 2, 3].map(async () => (await bench.producer.initTransaction({})).producerId));
    assert.equal(new Set(ids).size, 3);
  });

  test('refuses an unsupported version and too many partitions', async () => {
    await using bench = await benchWithTopic({ 'partitions-per-call': 1 });
    await assert.rejects(bench.producer.produce({ version: { major: 9 }, topicPartition: first }), {
      code: 'UNSUPPORTED_VERSION',
    });
    await assert.rejects(bench.producer.produceBatch({ partitions: [{}, {}] }), { code: 'INVALID_REQUEST' });
  });
});
