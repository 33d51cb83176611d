/**
 * The `backup` suite measures what a backup to a directory costs bulk writes, how fast it restores, and its requests.
 */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Client, connect, type ProducerRecord } from '@fleetmq/client/node';
import type { AppCase, AppContext, Comparison } from './apps/app-case.ts';
import type { AppSuite } from './apps/run-cases.ts';
import { settleDisk } from './page-cache.ts';
import { startSingleNode } from './targets/single-node.ts';
import { plainWorkload, valuesOf } from './workload.ts';

type Node = Awaited<ReturnType<typeof startSingleNode>>;

const intervalMs = 3_000;
const sizes = [
  { size: 1024, title: '1 KiB' },
  { size: 100, title: '100 B' },
];

const bulk: AppCase<Node> = {
  name: 'bulk',
  method:
    'One client writes to 4 partitions of `fleetmq server`, with and without a backup to a directory on the same disk. ' +
    'Rounds are 3 s apart, and the rate is measured for 9 s after the first 3 s. The JSON results have the time that the backup then needs to catch up. ' +
    'The restore of those records is timed from planning until the topic opens, on a third server.',
  async prepare(context) {
    const plain = context.stack.use(await connect({ url: context.target.url }));
    const { client: backedUp } = await startBackedUp(context, 'source', `${intervalMs}ms`);
    const { client: restoring } = await startBackedUp(context, 'target', '1h');
    let topics = 0;
    return async () => {
      const comparisons: Comparison[] = [];
      const measuredMs = topics === 0 ? intervalMs : 3 * intervalMs * context.scale;
      for (const { size, title } of sizes) {
        const topic = `bulk-${++topics}`;
        const { perSecond: baseline } = await write(plain, topic, size, measuredMs);
        await plain.admin.deleteTopic(topic);
        await settleDisk(context.folder);
        const { perSecond: value, count } = await write(backedUp, topic, size, measuredMs);
        const endMs = performance.now();
        await backedUp.admin.backup.sync();
        const details = { value: { catchUpMs: performance.now() - endMs }, baseline: {} };
        await settleDisk(context.folder);
        const restored = await restore(restoring, topic, count);
        for (const { admin } of [restoring, backedUp]) await admin.deleteTopic(topic);
        await settleDisk(context.folder);
        comparisons.push(
          {
            title: `Bulk writes of ${title} with backup against without`,
            unit: 'records/s',
            value,
            baseline,
            target: { atLeast: 0.75 },
            details,
          },
          {
            title: `Restore of ${title} against bulk writes`,
            unit: 'records/s',
            value: restored,
            baseline,
            target: { atLeast: 0.5 },
          },
        );
      }
      return comparisons;
    };
  },
};

const requests: AppCase<Node> = {
  name: 'requests',
  method:
    'Every partition gets a record of 100 B before each of 10 rounds, and the broker counts its operations on the store.',
  async prepare(context) {
    const requestsPerRound = async (partitions: number): Promise<number> => {
      await using stack = new AsyncDisposableStack();
      const folder = join(context.folder, `p${partitions}`);
      stack.defer(() => rm(folder, { recursive: true }));
      const { client, countRequests } = await startBackedUp({ folder, stack }, 'node', '1h');
      await client.admin.createTopic('wide', { partitions });
      const records = Array.from({ length: partitions }, (_, partition) => ({
        topic: 'wide',
        partition,
        value: Buffer.alloc(100),
      }));
      await using producer = client.producer();
      let before = 0;
      for (let round = 0; round <= 10; round++) {
        await producer.send(records);
        await client.admin.backup.sync();
        if (round === 0) before = await countRequests();
      }
      return ((await countRequests()) - before) / 10;
    };
    return async () => [
      {
        title: 'Store requests per round at 1,000 partitions against 10',
        unit: 'requests',
        value: await requestsPerRound(1_000),
        baseline: await requestsPerRound(10),
        target: { atMost: 1 },
      },
    ];
  },
};

export const backupSuite: AppSuite<Node> = {
  name: 'backup',
  title: 'Backup',
  clusterOf: () => startSingleNode,
  cases: [bulk, requests],
};

async function startBackedUp({ folder, stack }: Pick<AppContext, 'folder' | 'stack'>, name: string, interval: string) {
  const url = pathToFileURL(join(folder, 'store')).href;
  await mkdir(join(folder, name), { recursive: true });
  const flags = [`--backup.url=${url}`, `--backup.interval-ms=${interval}`];
  const node = stack.use(await startSingleNode(join(folder, name), flags));
  const countRequests = async (): Promise<number> => {
    const page = await (await fetch(`http://127.0.0.1:${Number(new URL(node.url).port) + 19}/metrics`)).text();
    return [...page.matchAll(/^fleetmq_broker_backup_requests_total\S* (\d+)/gm)].reduce(
      (sum, [, count]) => sum + Number(count),
      0,
    );
  };
  return { client: stack.use(await connect({ url: node.url })), countRequests };
}

/** Creates the topic and writes to it. Returns the number of records, and their rate after the first round. */
async function write(client: Client, topic: string, size: number, measuredMs: number) {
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
