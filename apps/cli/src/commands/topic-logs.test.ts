import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { describeTotal, measureLogs } from './topic-logs.ts';

test('partitions whose leader is down or missing are left out, and the total says so', async () => {
  const topic = { name: 't', partitions: [1, 2, 0, 1].map((leaderId, partition) => ({ partition, leaderId })) };
  const admin = {
    async listOffsets(refs, position) {
      if (refs.some(({ partition }) => topic.partitions[partition].leaderId !== 1))
        throw new DomainError('TIMEOUT', 'down');
      return refs.map((ref) => ({ ...ref, offset: position === 'earliest' ? 2 : 7, sizeBytes: 1024 }));
    },
  };
  const logs = await measureLogs(admin, topic, { timeout: 1000 });
  assert.deepEqual(logs[1], { partition: 3, startOffset: 2, endOffset: 7, records: 5, sizeBytes: 1024 });
  assert.equal(describeTotal(topic, logs), '10 records, 2.0 KiB, not counting 2 unavailable partitions');
});
