/** The claims about a backup that lacks the records of more partitions than a response lists. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { objectsOf } from '../../../backup/cluster.ts';
import { recordsWith } from '../../testing/stubs.ts';
import { atGateway, patiently, times } from '../testing/rows.ts';

const planRestore = async (rpc) => (await rpc.PlanRestore({ topic: 'lost' }, patiently())).summary;

async function fill(rpc, topic, partitionCount) {
  const write = (partition) =>
    rpc.Produce({ topicPartition: { topic, partition }, records: recordsWith(['a']), acks: 'ACK_ALL' }, patiently());
  await Promise.all(times(partitionCount, write));
}

export const options = { hasBackup: true, brokers: 2, settings: { broker: { 'backup.interval-ms': '1h' } } };

/** Backs up a topic of 1,001 partitions, deletes it, and removes its records from the store. */
export async function prepare(rpc) {
  await rpc.CreateTopic({ name: 'lost', partitionCount: 1_001, replicationFactor: 1 }, patiently());
  await fill(rpc, 'lost', 1_001);
  await rpc.SyncBackup({}, patiently());
  await rpc.DeleteTopic({ name: 'lost' });
  await rpc.SyncBackup({}, patiently());
  const store = fileURLToPath((await rpc.GetBackupStatus({})).url);
  for (const path of ['tails', 'chunks'].flatMap((kind) => objectsOf(store, kind)))
    rmSync(path, { recursive: true, force: true });
}

export const rows = [
  atGateway('RestoreSummary.problems', 'up to 1,000 entries', async (rpc) => {
    assert.equal((await planRestore(rpc)).problems.length, 1_000);
  }),
  atGateway('GetRestoreResponse.problems', 'At most 1,000 entries.', async (rpc) => {
    const { restoreId } = await planRestore(rpc);
    await rpc.StartRestore({ restoreId, partial: true }, patiently());
    const { problems } = await waitFor('the restore to end', async () => {
      const restore = await rpc.GetRestore({ restoreId });
      return restore.state === 'RESTORE_STATE_DONE' && restore;
    });
    assert.equal(problems.length, 1_000);
    await rpc.DeleteTopic({ name: 'lost' });
  }),
  atGateway('GetBackupStatusResponse.lagging_partitions', 'Up to 20', async (rpc, { fleet }) => {
    await rpc.CreateTopic({ name: 'offline', assignments: times(21, () => ({ replicas: [2] })) });
    await fill(rpc, 'offline', 21);
    await fleet.broker(2).kill();
    const { laggingPartitions } = await waitFor('more than 20 partitions to lag', async () => {
      fleet.clock.advance(3_600_000);
      const status = await rpc.GetBackupStatus({});
      return status.laggingPartitionCount > 20 && status;
    });
    assert.equal(laggingPartitions.length, 20);
  }),
];
