import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Metadata } from '../../rpc/metadata.ts';
import type { PartitionRef } from '../../rpc/offsets.ts';
import { GroupCalls } from './calls.ts';

test('splits an offset fetch that exceeds the partition limit of one call', async () => {
  const asked: number[] = [];
  const channel = {
    unary: async (_: unknown, { partitions }: { partitions: readonly PartitionRef[] }) => {
      asked.push(partitions.length);
      const offsets = partitions.map((topicPartition) => ({ topicPartition, errorCode: 0, offset: 7n, topicId: '' }));
      return { errorCode: 0, offsets };
    },
  };
  const metadata = {
    viaGateway: true,
    call: (_: unknown, run: (on: typeof channel, call: object) => unknown) => run(channel, {}),
  };
  const calls = new GroupCalls({ metadata: metadata as unknown as Metadata, clientId: '' }, 'g');
  const partitions = Array.from({ length: 25_000 }, (_, partition) => ({ topic: 't', partition }));
  const results = await calls.committed(partitions, 'committed', {});
  assert.deepEqual(asked, [10_000, 10_000, 5_000]);
  assert.ok(results.every(({ partition, offset }, index) => partition === index && offset === 7));
  await calls.committed([], 'committed', {});
  assert.equal(asked.at(-1), 0, 'all that the group has');
});
