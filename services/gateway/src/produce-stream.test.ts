import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { ProduceRequestSchema, ProduceResponseSchema, ProducerService } from '@fleetmq/gen/client/producer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { benchWithTopic, collect, first, type ProduceInit, record, second } from './testing/gateway-bench.ts';

describe('a produce stream through the gateway', () => {
  const encode = (init: ProduceInit): Uint8Array =>
    toBinary(ProduceRequestSchema, create(ProduceRequestSchema, { ...init, inlineErrors: true }));

  test('responds to every request with its correlation ID, in order per partition', async () => {
    await using bench = await benchWithTopic();
    const call = bench.transport.rawBidi(ProducerService.method.produceStream);
    const count = 200;
    for (let i = 0; i < count; i++) {
      const topicPartition = { topic: 't', partition: i % 2 };
      call.send(encode({ topicPartition, records: [record(`${i}`)], correlationId: BigInt(i) }));
    }
    call.end();
    const seen: [number[], number[]] = [[], []];
    for await (const bytes of call.responses) {
      const { errorCode, correlationId, offset } = fromBinary(ProduceResponseSchema, bytes);
      assert.equal(errorCode, ErrorCode.OK);
      const number = Number(correlationId);
      assert.equal(offset, BigInt(Math.floor(number / 2)));
      seen[(number % 2) as 0 | 1].push(number);
    }
    for (const [partition, numbers] of seen.entries()) {
      assert.equal(numbers.length, count / 2);
      assert.deepEqual(
        numbers,
        [...numbers].sort((left, right) => left - right),
      );
      assert.deepEqual(bench.cluster.logs.values({ topic: 't', partition }), numbers.map(String));
    }
  });

  test('returns correlation IDs that repeat, or that equal their replacements', async () => {
    await using bench = await benchWithTopic();
    const call = bench.transport.rawBidi(ProducerService.method.produceStream);
    const ids = [0n, 0n, 2n, 0n, 1n, 3n, 2n ** 64n - 1n, 2n ** 64n - 1n];
    for (const correlationId of ids)
      call.send(encode({ topicPartition: first, records: [record('x')], correlationId }));
    call.end();
    const responses = (await collect(call.responses)).map((bytes) => fromBinary(ProduceResponseSchema, bytes));
    assert.deepEqual(
      responses.map(({ correlationId, offset }) => [correlationId, Number(offset)]),
      ids.map((id, offset) => [id, offset]),
    );
  });

  test('preserves order across a leader change', async () => {
    await using bench = await benchWithTopic();
    const call = bench.transport.rawBidi(ProducerService.method.produceStream);
    const expected: string[] = [];
    const reading = collect(call.responses);
    for (let i = 0; i < 60; i++) {
      expected.push(`${i}`);
      call.send(encode({ topicPartition: first, records: [record(`${i}`)], correlationId: BigInt(i) }));
      if (i % 20 === 10) {
        const end = bench.cluster.logs.end(first);
        await waitFor('something was written', () => bench.cluster.logs.end(first) > end);
        bench.cluster.move(first, i === 30 ? 1 : 2, 'late');
        bench.cluster.announce(first);
      }
    }
    call.end();
    const answers = (await reading).map((bytes) => fromBinary(ProduceResponseSchema, bytes));
    assert.deepEqual(
      answers.map(({ errorCode, correlationId }) => [errorCode, Number(correlationId)]),
      expected.map((_, i) => [ErrorCode.OK, i]),
    );
    assert.deepEqual(bench.cluster.logs.values(first), expected);
  });

  test('accepts at most one window of requests while no responses arrive', async () => {
    await using bench = await benchWithTopic({ 'stream-requests': 4 });
    const hung = Promise.withResolvers<void>();
    const asked = (): number => bench.cluster.broker(1).streamed + bench.cluster.broker(2).streamed;
    for (const brokerId of [1, 2]) bench.cluster.broker(brokerId).before = () => hung.promise;
    bench.cluster.createTopic('wide', [1, 2, 1, 2, 1, 2, 1, 2]);
    await bench.settled();
    const call = bench.transport.rawBidi(ProducerService.method.produceStream);
    for (let partition = 0; partition < 8; partition++) {
      call.send(encode({ topicPartition: { topic: 'wide', partition }, records: [record('a')] }));
    }
    call.end();
    await waitFor('the window is full', () => asked() >= 4);
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(asked(), 4);
    hung.resolve();
    assert.equal((await collect(call.responses)).length, 8);
    assert.equal(asked(), 8);
  });

  test('forwards requests without waiting for responses', async () => {
    await using bench = await benchWithTopic();
    const hung = Promise.withResolvers<void>();
    bench.cluster.broker(1).before = () => hung.promise;
    const call = bench.transport.rawBidi(ProducerService.method.produceStream);
    for (let i = 0; i < 50; i++) call.send(encode({ topicPartition: first, records: [record(`${i}`)] }));
    call.end();
    await waitFor('all are under way', () => bench.cluster.broker(1).streamed === 50);
    hung.resolve();
    assert.equal((await collect(call.responses)).length, 50);
  });

  const lost: readonly (readonly [string, bigint, readonly ErrorCode[]])[] = [
    ['without a producer ID, in-flight requests have an unknown outcome', 0n, [ErrorCode.OK, ErrorCode.TIMEOUT]],
    ['with a producer ID, the retry is transparent', 7n, [ErrorCode.OK]],
  ];
  for (const [what, producerId, expected] of lost) {
    test(`when the connection to a leader breaks: ${what}`, async () => {
      await using bench = await benchWithTopic();
      const broker = bench.cluster.broker(1);
      broker.afterAppend = () => {
        if (bench.cluster.logs.end(first) === 5) broker.cable.break();
      };
      const call = bench.transport.rawBidi(ProducerService.method.produceStream);
      for (let i = 0; i < 20; i++) {
        const init = { producerId, baseSequence: i, correlationId: BigInt(i) };
        call.send(encode({ ...init, topicPartition: first, records: [record(`${i}`)] }));
      }
      call.end();
      const answers = (await collect(call.responses)).map((bytes) => fromBinary(ProduceResponseSchema, bytes));
      assert.deepEqual(
        answers.map(({ correlationId }) => Number(correlationId)),
        Array.from({ length: 20 }, (_, i) => i),
      );
      for (const { errorCode } of answers) assert.ok(expected.includes(errorCode), `${errorCode}`);
      const values = bench.cluster.logs.values(first);
      assert.equal(new Set(values).size, values.length, 'nothing is written twice');
      for (const { errorCode, correlationId } of answers) {
        if (errorCode === ErrorCode.OK) assert.ok(values.includes(`${correlationId}`));
      }
    });
  }

  test('a late response from a former leader does not affect newer requests', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.createTopic('other', [1]);
    await bench.settled();
    const [one, two] = [bench.cluster.broker(1), bench.cluster.broker(2)];
    const call = bench.transport.rawBidi(ProducerService.method.produceStream);
    const next = async (): Promise<readonly [bigint, ErrorCode]> => {
      const { value } = await call.responses.next();
      const { correlationId, errorCode } = fromBinary(ProduceResponseSchema, value as Uint8Array);
      return [correlationId, errorCode];
    };
    const send = (correlationId: bigint, init: ProduceInit): void => {
      call.send(encode({ topicPartition: first, producerId: 7n, records: [record('a')], correlationId, ...init }));
    };
    const [hung, hungToo] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    one.before = () => hung.promise;
    send(1n, { baseSequence: 0 });
    await waitFor('the first leader has it', () => one.streamed === 1);
    bench.cluster.move(first, 2);
    assert.deepEqual(await next(), [1n, ErrorCode.OK]);

    two.before = () => hungToo.promise;
    send(2n, { baseSequence: 1 });
    await waitFor('the second leader has the next one', () => two.streamed === 2);
    hung.resolve();
    send(3n, { topicPartition: { topic: 'other', partition: 0 } });
    assert.deepEqual(await next(), [3n, ErrorCode.OK], 'behind the late answer of the first leader');
    bench.cluster.move(first, 1, 'late');
    hungToo.resolve();
    await waitFor('it is tried again', () => two.streamed > 2);
    bench.cluster.announce(first);
    assert.deepEqual(await next(), [2n, ErrorCode.OK]);
    call.end();
  });

  test('a request that no leader accepts before its timeout fails, and later requests continue', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.announce(first, 0);
    await bench.settled();
    const call = bench.transport.rawBidi(ProducerService.method.produceStream);
    const timeout = { nanos: 50_000_000 };
    call.send(encode({ topicPartition: first, records: [record('a')], timeout, correlationId: 1n }));
    call.send(encode({ topicPartition: first, records: [record('b')], correlationId: 2n }));
    call.send(encode({ topicPartition: second, records: [record('c')], correlationId: 3n }));
    call.end();
    const answers: (readonly [bigint, ErrorCode])[] = [];
    for await (const bytes of call.responses) {
      const { correlationId, errorCode } = fromBinary(ProduceResponseSchema, bytes);
      answers.push([correlationId, errorCode]);
      if (correlationId === 1n) bench.cluster.announce(first, 1);
    }
    // The other partition's response can arrive at any point.
    const ofFirst = answers.filter(([correlationId]) => correlationId !== 3n);
    assert.deepEqual(ofFirst, [
      [1n, ErrorCode.NOT_AVAILABLE],
      [2n, ErrorCode.OK],
    ]);
    assert.equal(new Map(answers).get(3n), ErrorCode.OK);
    assert.deepEqual(bench.cluster.logs.values(first), ['b']);
  });

  test('responds to the requests before a malformed one, and then fails', async () => {
    await using bench = await benchWithTopic();
    const call = bench.transport.rawBidi(ProducerService.method.produceStream);
    call.send(encode({ topicPartition: first, records: [record('a')], correlationId: 1n }));
    call.send(new Uint8Array(20).fill(0xff));
    const numbers: bigint[] = [];
    await assert.rejects(
      async () => {
        for await (const bytes of call.responses) numbers.push(fromBinary(ProduceResponseSchema, bytes).correlationId);
      },
      { code: 'INVALID_REQUEST' },
    );
    assert.deepEqual(numbers, [1n]);
  });

  test('ends with SHUTTING_DOWN after its pending responses when the gateway closes', async () => {
    await using bench = await benchWithTopic();
    const call = bench.transport.rawBidi(ProducerService.method.produceStream);
    call.send(encode({ topicPartition: first, records: [record('a')] }));
    const answer = await call.responses.next();
    assert.equal(answer.done, false);
    const ending = assert.rejects(call.responses.next(), { code: 'SHUTTING_DOWN' });
    await bench.gateway.stop();
    await ending;
  });
});
