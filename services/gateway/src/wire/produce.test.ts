import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { ProduceBatchRequestSchema, ProduceRequestSchema, ProduceResponseSchema } from '@fleetmq/gen/client/producer';
import { DomainError } from '@fleetmq/shared';
import { isSafeEntry, produceError, readProduce, readProduceBatch, readProduceCode } from './produce.ts';

type Init = Exclude<MessageInitShape<typeof ProduceRequestSchema>, { $typeName: string }>;
const encode = (init: Init): Uint8Array => toBinary(ProduceRequestSchema, create(ProduceRequestSchema, init));
const topicPartition = { topic: 'a', partition: 3 };

describe('the header of a produce request', () => {
  const cases: readonly (readonly [string, Init, boolean])[] = [
    ['no producer ID or idempotency key', {}, false],
    ['a producer ID', { producerId: 9n }, true],
    ['producer ID 0, which means none', { producerId: 0n, baseSequence: 5 }, false],
    ['an idempotency key', { idempotencyKey: 'k' }, true],
    ['arbitrary record bytes', { records: [{ value: new Uint8Array([0x50, 1, 0x50, 1]) }] }, false],
  ];
  for (const [what, init, isSafe] of cases) {
    test(`${what}: ${isSafe ? 'may' : 'may not'} be retried blindly`, () => {
      assert.equal(readProduce(encode({ ...init, topicPartition })).isSafe, isSafe);
    });
  }

  test('has the partition, timeout and correlation ID', () => {
    const head = readProduce(
      encode({ topicPartition, timeout: { seconds: 1n, nanos: 500_000_000 }, correlationId: 2n ** 64n - 1n }),
    );
    assert.deepEqual([head.topic, head.partition, head.timeoutMs, head.correlationId], ['a', 3, 1_500, 2n ** 64n - 1n]);
  });

  test('has a default timeout of 30 s and a maximum of 10 min', () => {
    assert.equal(readProduce(encode({})).timeoutMs, 30_000);
    assert.equal(readProduce(encode({ timeout: { seconds: 86_400n } })).timeoutMs, 600_000);
    assert.equal(readProduce(encode({ timeout: { seconds: -5n } })).timeoutMs, 30_000);
  });

  test('is refused for an unsupported version', () => {
    assert.throws(() => readProduce(encode({ version: { major: 9 } })), {
      code: 'UNSUPPORTED_VERSION',
      message: /1\.0\.0/,
    });
  });
});

describe('the entries of a batch request', () => {
  test('each indicate whether they are safe to retry', () => {
    const batches = [{}, { producerId: 7n }, { idempotencyKey: 'k' }, { baseSequence: 3, recordCount: 15 }, undefined];
    const request = create(ProduceBatchRequestSchema, {
      timeout: { seconds: 2n },
      partitions: batches.map((batch) => ({ topicPartition, ...(batch === undefined ? {} : { batch }) })),
    });
    const ask = readProduceBatch(toBinary(ProduceBatchRequestSchema, request), 10);
    assert.deepEqual(ask.entries.map(isSafeEntry), [false, true, true, false, false]);
    assert.equal(ask.timeoutMs, 2_000);
  });
});

describe('a produce response that the gateway generates', () => {
  test('has the code, message, advice and correlation ID', () => {
    const head = readProduce(encode({ topicPartition, correlationId: 77n }));
    const error = new DomainError('NOT_AVAILABLE', 'nobody leads it', { retryAfterMs: 250 });
    const answer = produceError(head, error);
    assert.deepEqual(readProduceCode(answer), { code: 'NOT_AVAILABLE', message: 'nobody leads it' });
    const { correlationId, retriable, retryAfter, leaderHint } = fromBinary(ProduceResponseSchema, answer);
    assert.deepEqual([correlationId, retriable, retryAfter?.nanos, leaderHint], [77n, true, 250_000_000, '']);
  });
});
