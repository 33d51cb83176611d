import assert from 'node:assert/strict';
import { after, beforeEach, test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { DomainError, multiplexedHeader } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { benchWithTopic, first, record } from './testing/gateway-bench.ts';

const bench = await benchWithTopic();
after(() => bench[Symbol.asyncDispose]());
const broker = bench.cluster.broker(1);
const methods = () => broker.calls.map(({ method }) => method);
const produce = (text: string, init = {}, options = {}) =>
  bench.producer.produce({ topicPartition: first, records: [record(text)], ...init }, options);

beforeEach(async () => {
  broker.before = () => undefined;
  await waitFor('idle streams are closed', () =>
    broker.calls.every(({ method, context }) => method === 'Produce' || context.signal.aborted),
  );
  broker.calls.length = 0;
});

test('small calls share one stream, and each gets its own response', async () => {
  const ids = Array.from({ length: 50 }, (_, i) => BigInt(i % 5));
  const responses = await Promise.all(ids.map((correlationId, i) => produce(`${i}`, { correlationId })));
  const values = bench.cluster.logs.values(first);
  assert.deepEqual(
    responses.map(({ correlationId, offset }) => [correlationId, values[Number(offset)]]),
    ids.map((id, i) => [id, `${i}`]),
  );
  assert.deepEqual(methods(), ['ProduceStream']);
  assert.equal(broker.calls[0].context.header(multiplexedHeader), '1');
});

test('a large call, a traced call and one that finds the stream full are sent on their own', async () => {
  await produce('x'.repeat(20_000));
  await produce('x', {}, { headers: { traceparent: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01' } });
  assert.deepEqual(methods(), ['Produce', 'Produce']);

  const hung = Promise.withResolvers<void>();
  broker.before = (method) => (method === 'ProduceStream' ? hung.promise : undefined);
  const { streamed } = broker;
  // The test's own connection has only 128 streams, so the first calls are canceled before the others start.
  for (let sent = 64; sent <= 256; sent += 64) {
    const leaving = new AbortController();
    const calls = Array.from({ length: 64 }, () => produce('waits', {}, { signal: leaving.signal }));
    await waitFor('the calls are at the broker', () => broker.streamed === streamed + sent);
    leaving.abort();
    await Promise.allSettled(calls);
  }
  assert.equal((await produce('passes')).errorCode, ErrorCode.OK);
  assert.deepEqual(methods().slice(2), ['ProduceStream', 'Produce']);
  hung.resolve();
});

test("a call that the broker did not read because of another's mistake is sent again", async () => {
  broker.before = (method) => {
    if (method === 'ProduceStream') throw new DomainError('INVALID_REQUEST', 'an earlier request is malformed');
  };
  assert.equal((await produce('again')).errorCode, ErrorCode.OK);
  assert.deepEqual(methods(), ['ProduceStream', 'Produce']);
});

test('a call that gets no response ends with an unknown outcome', async () => {
  const hung = Promise.withResolvers<void>();
  broker.before = () => hung.promise;
  const { errorCode, errorMessage } = await produce('late', { timeout: { nanos: 1_000_000 } });
  assert.equal(errorCode, ErrorCode.TIMEOUT);
  assert.equal(errorMessage.match(/outcome is unknown/g).length, 1);
  hung.resolve();
});
