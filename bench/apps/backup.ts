/** Measures what a backup to a directory costs bulk writes, and how fast it restores. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Client, connect, type ProducerRecord } from '@fleetmq/client/node';
import { settleDisk } from '../page-cache.ts';
import { measurePair } from '../rounds.ts';
import { compareRates, type Rate, startCpuMeter, withServerCpu } from '../server-cpu.ts';
import { startSingleNode } from '../targets/single-node.ts';
import { plainWorkload, valuesOf } from '../workload.ts';
import type { AppCase, AppContext } from './app-case.ts';

type Node = Awaited<ReturnType<typeof startSingleNode>>;

interface Connected {
  readonly node: Node;
  readonly client: Client;
}

const intervalMs = 1_000;
const size = 1024;

export const backupCost: AppCase<Node> = {
  name: 'backup',
  method:
    'One client writes to 4 partitions of `fleetmq server`, with and without a backup to a directory on the same disk. ' +
    'Uploads are 1 s apart, and the rate is measured for 3 s after the first. The backup can fall behind, and the JSON results have its time to catch up, which the CPU time includes. ' +
    'The restore of those records is timed from planning until the topic opens, on a third server. ' +
    'The case is not sliced, because uploads would run during the slices of the baseline.',
  async prepare(context) {
    const plain = { node: context.target, client: context.stack.use(await connect({ url: context.target.url })) };
    const backedUp = await startBackedUp(context, 'source', `${intervalMs}ms`);
    const restoring = await startBackedUp(context, 'target', '1h');
    let topics = 0;
    return async (round) => {
      const measuredMs = topics === 0 ? intervalMs : 3 * intervalMs * context.scale;
      const topic = `bulk-${++topics}`;
      const measure = (side: Connected) => async (): Promise<Rate & { count: number; catchUpMs: number }> => {
        const readCpu = startCpuMeter(side.node);
        const { perSecond, count } = await write(side.client, topic, measuredMs);
        const endMs = performance.now();
        if (side === backedUp) await side.client.admin.backup.sync();
        const catchUpMs = performance.now() - endMs;
        const serverUs = await readCpu(count);
        if (side === plain) await side.client.admin.topics.delete(topic);
        await settleDisk(context.folder);
        return { perSecond, serverUs, count, catchUpMs };
      };
      const [value, baseline] = await measurePair(round, measure(backedUp), measure(plain));
      const { count, catchUpMs } = value;
      const restored = await withServerCpu(restoring.node, count, () => restore(restoring.client, topic, count));
      for (const { client } of [restoring, backedUp]) await client.admin.topics.delete(topic);
      await settleDisk(context.folder);
      const unit = 'records/s';
      const details = { value: { catchUpMs }, baseline: {} };
      const writes = {
        title: 'Bulk writes of 1 KiB with backup against without',
        unit,
        target: { atLeast: 0.75 },
        details,
      };
      const restores = { title: 'Restore of 1 KiB against bulk writes', unit, target: { atLeast: 0.5 } };
      return [...compareRates(writes, value, baseline), ...compareRates(restores, restored, baseline)];
    };
  },
};

async function startBackedUp(
  { folder, stack }: Pick<AppContext, 'folder' | 'stack'>,
  name: string,
  interval: string,
): Promise<Connected> {
  const url = pathToFileURL(join(folder, 'store')).href;
  await mkdir(join(folder, name), { recursive: true });
  const flags = [`--backup.url=${url}`, `--backup.interval-ms=${interval}`];
  const node = stack.use(await startSingleNode(join(folder, name), flags));
  return { node, client: stack.use(await connect({ url: node.url })) };
}

/** Creates the topic and writes to it. Returns the number of records, and their rate after the first round. */
async function write(client: Client, topic: string, measuredMs: number) {
  await client.admin.topics.create(topic, { partitions: 4 });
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
