import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { benchWithTopic, first, record } from './testing/gateway-bench.ts';

const bench = await benchWithTopic();
after(() => bench[Symbol.asyncDispose]());
const broker = bench.cluster.broker(1);
const isShared = ({ context }) => context.header(':path').endsWith('/StreamCalls');
const produce = (text: string, init = {}, options = {}) =>
  bench.producer.produce({ topicPartition: first, records: [record(text)], ...init }, options);

test('frequent small calls share a stream, and each gets its own response', async () => {
  await waitFor('a shared stream', async () => (await produce('x')) && broker.calls.some(isShared), { intervalMs: 1 });
  const ids = Array.from({ length: 50 }, (_, i) => BigInt(i % 5));
  const responses = await Promise.all(ids.map((correlationId, i) => produce(`${i}`, { correlationId })));
  const values = bench.cluster.logs.values(first);
  assert.deepEqual(
    responses.map(({ correlationId, offset }) => [correlationId, values[Number(offset)]]),
    ids.map((id, i) => [id, `${i}`]),
  );
});

test('a call that gets no response ends with an unknown outcome', async () => {
  const hung = Promise.withResolvers<void>();
  broker.before = () => hung.promise;
  const { errorCode, errorMessage } = await produce('late', { timeout: { nanos: 1_000_000 } });
  assert.equal(errorCode, ErrorCode.TIMEOUT);
  assert.equal(errorMessage.match(/outcome is unknown/g).length, 1);
  hung.resolve();
});
