/** Backups, restores and imports. */
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fixtures } from '../../../lifecycle/testing/probe.ts';
import { batchOf, digestOf } from '../../../releases/testing/import-calls.ts';
import { createTopic, offsetsOf, partitionOf, type Row, type Trial, valuesOf } from '../testing/rows.ts';

const record = { offset: 0, value: 'a', timestampMs: Date.now() };
let importCount = 0;

function importTopicOf(name: string) {
  const importId = `import-${record.timestampMs + importCount++}-0123abcd`;
  return { ref: { importId }, name, sourceId: 'ab', partitionCount: 1, replicationFactor: 1 };
}

function appendOf(target: object): object {
  const { records } = batchOf(record);
  const { checksum } = digestOf([record]);
  return { ...target, toOffset: 1, batches: [{ endOffset: 1, records }], digest: { recordCount: 1, checksum } };
}

/** `target` names the import and its one partition. The default state is that partition's range of offsets. */
function onImport(arrange: (rpc, target: object, name: string) => Promise<Trial> | Trial): Row['prepare'] {
  return async ({ rpc }, name) => {
    const topic = importTopicOf(name);
    const { metadataVersion } = await rpc.CreateImportTopic(topic);
    const target = { ref: { ...topic.ref, metadataVersion }, topicPartition: partitionOf(name) };
    return { state: () => rpc.SyncImport(target), ...(await arrange(rpc, target, name)) };
  };
}

async function importsOf(rpc, topic: string): Promise<unknown[]> {
  return (await rpc.ListImports({})).topics.filter(({ name }) => name === topic);
}

async function restoredValues(rpc, restoreId: string, topic: string): Promise<string[]> {
  await waitFor('the restore', async () => (await rpc.GetRestore({ restoreId })).topicsOpen);
  return await waitFor('the restored topic', () => valuesOf(rpc, topic), { retryErrors: true });
}

const onBackup: Row['prepare'] = async ({ rpc }, name) => {
  await createTopic(rpc, name, ['a']);
  const resume = async (): Promise<unknown> => (await rpc.PlanRestore({ topic: name, newName: 'copy' })).summary.topics;
  return { request: {}, resume };
};

export const rows: Row[] = [
  { method: 'BackupService.SyncBackup', prepare: onBackup },
  { method: 'BackupService.ResumeBackup', variant: 'of a running backup', prepare: onBackup },
  {
    method: 'BackupService.PlanRestore',
    varying: ['source'],
    prepare: ({ rpc }, newName) => ({
      request: { topic: fixtures.topic, newName },
      async resume({ summary: { restoreId } }) {
        await rpc.StartRestore({ restoreId });
        return await restoredValues(rpc, restoreId, newName);
      },
    }),
  },
  {
    method: 'BackupService.StartRestore',
    async prepare({ rpc }, newName) {
      const { restoreId } = (await rpc.PlanRestore({ topic: fixtures.topic, newName })).summary;
      async function state(): Promise<unknown> {
        const restore = await rpc.GetRestore({ restoreId });
        return restore.state === 'RESTORE_STATE_INACTIVE'
          ? restore.state
          : await restoredValues(rpc, restoreId, newName);
      }
      return { request: { restoreId }, state };
    },
  },
  {
    method: 'ImportService.CreateImportTopic',
    prepare: ({ rpc }, name) => ({ request: importTopicOf(name), state: () => importsOf(rpc, name) }),
  },
  { method: 'ImportService.AppendImport', prepare: onImport((_, target) => ({ request: appendOf(target) })) },
  {
    method: 'ImportService.SyncImport',
    prepare: onImport(async (rpc, target) => {
      await rpc.AppendImport(appendOf(target));
      return { request: { ...target, startOffset: 1 } };
    }),
  },
  {
    method: 'ImportService.ImportOffsets',
    prepare: onImport((rpc, { ref }, name) => ({
      request: { ref, groupId: name, offsets: [{ topic: name, offset: 0 }] },
      state: () => offsetsOf(rpc, name),
    })),
  },
  {
    method: 'ImportService.FinishImport',
    prepare: onImport((rpc, { ref }, name) => ({
      request: { ref, topics: [name] },
      state: () => importsOf(rpc, name),
    })),
  },
];
