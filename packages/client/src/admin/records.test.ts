import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create } from '@bufbuild/protobuf';
import { ListOffsetsResponseSchema } from '@fleetmq/gen/client/consumer';
import { Records } from './records.ts';

test('listOffsets reports sizes only on request: 0 as 0, and none if the leader sent none', async () => {
  const partitions = [
    { offset: 7n, sizeBytes: 4096n },
    { offset: 0n, sizeBytes: 0n, remoteBytes: 0n, tieringProblem: 'off' },
    { offset: 3n },
  ];
  const channel = { unary: async () => create(ListOffsetsResponseSchema, { partitions }) };
  const metadata = { ports: { clock: { monotonicMs: () => 0 } }, topic: async () => undefined, route: () => channel };
  const questions = [0, 1, 2].map((partition) => ({ topic: 't', partition }));
  const records = new Records({ clientId: 'test', bounds: (given) => given }, metadata);
  const [plain] = await records.listOffsets(questions, 'latest', { timeoutMs: 1_000 });
  assert.deepEqual(plain, { topic: 't', partition: 0, offset: 7 });
  assert.deepEqual(await records.listOffsets(questions, 'latest', { timeoutMs: 1_000, sizes: true }), [
    { topic: 't', partition: 0, offset: 7, sizeBytes: 4096 },
    { topic: 't', partition: 1, offset: 0, sizeBytes: 0, remoteBytes: 0, tieringProblem: 'off' },
    { topic: 't', partition: 2, offset: 3 },
  ]);
});
