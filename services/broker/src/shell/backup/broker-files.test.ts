import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RestorePlanSchema } from '@fleetmq/gen/broker/archive';
import { MemoryDisk } from '@fleetmq/log/testing';
import { nodeChecksum } from '@fleetmq/shared/node';
import { planMinMs } from '../../domain/backup/names.ts';
import { BrokerFiles } from './broker-files.ts';

test('a plan expires without a later one, unless its restore is unfinished', async () => {
  const disk = new MemoryDisk();
  const topics = () => [{ restoreId: '2-0123abcd', config: new Map() }];
  const image = { topics, partitions: () => [] };
  const files = new BrokerFiles({ disk, brokers: { image }, checksum: nodeChecksum, retentionMs: 1 });
  const names = ['1-0123abcd.plan', '2-0123abcd.plan', '9-0123abcd.plan'];
  for (const name of names) await files.writeLocal(RestorePlanSchema, name, {});
  await files.expirePlans(planMinMs + 5);
  assert.deepEqual(await disk.list('backup'), names.slice(1));
});
