import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type PartitionId, silentLogger } from '@fleetmq/shared';
import type { MetadataCommand } from '../../domain/commands.ts';
import { id, Machine } from '../../testing/machine.ts';
import { LeaderAdmin, type LeaderAdminOptions } from './leader-admin.ts';

test('P14: a replica with an unverified log cannot be made leader', async () => {
  const machine = Machine.at(3, 1, 2);
  // All brokers have lost power. Only broker 2 is in sync, and it has not reported its log end.
  for (const broker of [1, 2]) machine.register(broker);
  for (const broker of [1, 2]) machine.unfence(broker);
  assert.deepEqual([machine.partition.leaderId, machine.partition.inSyncReplicas], [0, [2]]);
  using leaders = new LeaderAdmin({
    leader: { image: machine.image, confirmed: async () => machine.image },
    proposals: { propose: async (command: MetadataCommand) => machine.do(command) },
    logger: silentLogger,
    balanceIntervalMs: 0,
  } as unknown as LeaderAdminOptions);
  const choice = { topicPartition: { topic: 'topic-1', partition: 0 as PartitionId }, targetId: id(2) };
  const [result] = await leaders.elect([choice], new AbortController().signal);
  assert.equal(result?.error?.code, 'NOT_AVAILABLE');
  assert.equal(machine.partition.leaderId, 0);
});
