/** Measures what a backup to a directory costs bulk writes, and how fast it restores. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Client, connect, type ProducerRecord } from '@fleetmq/client/node';
import { settleDisk } from '../page-cache.ts';
import { startSingleNode } from '../targets/single-node.ts';
import { plainWorkload, valuesOf } from '../workload.ts';
import type { AppCase, AppContext } from './app-case.ts';

type Node = Awaited<ReturnType<typeof startSingleNode>>;

const intervalMs = 1_000;
const size = 1024;

export const backupCost: AppCase<Node> = {
  name: 'backup',
  method:
    'One client writes to 4 partitions of `fleetmq server`, with and without a backup to a directory on the same disk. ' +
    'Uploads are 1 s apart, and the rate is measured for 3 s after the first. The backup can fall behind, and the JSON results have its time to catch up. ' +
    'The restore of those records is timed from planning until the topic opens, on a third server. ' +
    'The case is not sliced, because uploads would run during the slices of the baseline.',
  async prepare(context) {
    const plain = context.stack.use(await connect({ url: context.target.url }));
    const backedUp = await startBackedUp(context, 'source', `${intervalMs}ms`);
    const restoring = await startBackedUp(context, 'target', '1h');
    let topics = 0;
    return async () => {
      const measuredMs = topics === 0 ? intervalMs : 3 * intervalMs * context.scale;
      const topic = `bulk-${++topics}`;
      const { perSecond: baseline } = await write(plain, topic, measuredMs);
      await plain.admin.deleteTopic(topic);
      await settleDisk(context.folder);
      const { perSecond: value, count } = await write(backedUp, topic, measuredMs);
      const endMs = performance.now();
      await backedUp.admin.backup.sync();
      const details = { value: { catchUpMs: performance.now() - endMs }, baseline: {} };
      await settleDisk(context.folder);
      const restored = await restore(restoring, topic, count);
      for (const { admin } of [restoring, backedUp]) await admin.deleteTopic(topic);
      await settleDisk(context.folder);
      return [
        {
          title: 'Bulk writes of 1 KiB with backup against without',
          unit: 'records/s',
          value,
          baseline,
          target: { atLeast: 0.75 },
          details,
        },
        {
          title: 'Restore of 1 KiB against bulk writes',
          unit: 'records/s',
          value: restored,
          baseline,
          target: { atLeast: 0.5 },
        },
      ];
    };
  },
};

async function startBackedUp(
  { folder, stack }: Pick<AppContext, 'folder' | 'stack'>,
  name: string,
  interval: string,
): Promise<Client> {
  const url = pathToFileURL(join(folder, 'store')).href;
  await mkdir(join(folder, name), { recursive: true });
  const flags = [`--backup.url=${url}`, `--backup.interval-ms=${interval}`];
  const node = stack.use(await startSingleNode(join(folder, name), flags));
  return stack.use(await connect({ url: node.url }));
}

/** Creates the topic and writes to it. Returns the number of records, and their rate after the first round. */
async function write(client: Client, topic: string, measuredMs: number) {
  await client.admin.createTopic(topic, { partitions: 4 });
  const values = valuesOf({ ...plainWorkload, size });
  const fromMs = performance.now() + intervalMs;
  let [count, measured] = [0, 0];
  function* records(): Iterable<ProducerRecord> {
    for (let nowMs = 0; nowMs < fromMs + measuredMs; nowMs = performance.now()) {
      for (let i = 0; i < 100; i++) yield { topic, value: values[count++ % values.length] as Buffer };
      if (nowMs >= fromMs) measured += 100;
    }
  }
  await using producer = client.producer();
  await producer.sendBatch(records());
  await producer.flush();
  return { count, perSecond: (1_000 * measured) / measuredMs };
}

/** Returns the records per second. */
async function restore({ admin: { backup } }: Client, topic: string, count: number): Promise<number> {
  const startMs = performance.now();
  const { state, restoredOffsets } = await backup.restore((await backup.plan({ topic })).restoreId);
  if (state === 'done' && restoredOffsets === count) return (1_000 * count) / (performance.now() - startMs);
  throw new Error(`the restore is ${state}, with ${restoredOffsets} of ${count} records`);
}
