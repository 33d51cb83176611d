/** The `backup` suite measures what a backup to a directory costs bulk writes, how fast it restores, and its requests. */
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

const bulkBytes = 400 * 2 ** 20;
const intervalMs = 1_000;

const bulk: AppCase<Node> = {
  name: 'bulk',
  method:
    'One client writes 409,600 records of 1 KiB, or 1,638,400 of 100 B, to 4 partitions of `fleetmq server`, with and without a backup to a directory on the same disk. ' +
    `A round starts every ${intervalMs} ms, and the time with backup includes the wait until all of it is in the store. ` +
    'The restore is timed from planning until the topic opens, on a third server.',
  async prepare(context) {
    const plain = context.stack.use(await connect({ url: context.target.url }));
    const [backedUp, restoring] = [
      await startBackedUp(context, 'source'),
      await startBackedUp(context, 'target', '1h'),
    ];
    let round = 0;
    return async () => {
      const comparisons: Comparison[] = [];
      for (const [size, title] of [
        [1024, '1 KiB'],
        [100, '100 B'],
      ] as const) {
        const topic = `bulk-${++round}`;
        const count = Math.ceil((context.scale * bulkBytes) / Math.max(size, 256));
        const perSecond = async (work: () => Promise<unknown>): Promise<number> => {
          await settleDisk(context.folder);
          const startMs = performance.now();
          await work();
          return (1_000 * count) / (performance.now() - startMs);
        };
        for (const { admin } of [plain, backedUp.client]) await admin.createTopic(topic, { partitions: 4 });
        const baseline = await perSecond(() => write(plain, topic, count, size));
        const value = await perSecond(() =>
          write(backedUp.client, topic, count, size).then(() => backedUp.client.admin.backup.sync()),
        );
        const restored = await perSecond(() => restore(restoring.client, topic, count));
        for (const { admin } of [restoring.client, plain, backedUp.client]) await admin.deleteTopic(topic);
        comparisons.push(
          {
            title: `Bulk writes of ${title} with backup against without`,
            unit: 'records/s',
            value,
            baseline,
            target: { atLeast: 0.75 },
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

async function startBackedUp(
  { folder, stack }: Pick<AppContext, 'folder' | 'stack'>,
  name: string,
  interval = `${intervalMs}ms`,
) {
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

async function write(client: Client, topic: string, count: number, size: number): Promise<void> {
  const values = valuesOf({ ...plainWorkload, size });
  function* records(): Iterable<ProducerRecord> {
    for (let i = 0; i < count; i++) yield { topic, value: values[i % values.length] as Buffer };
  }
  await using producer = client.producer();
  await producer.sendBatch(records());
  await producer.flush();
}

async function restore({ admin: { backup } }: Client, topic: string, count: number): Promise<void> {
  const { state, restoredOffsets } = await backup.restore((await backup.plan({ topic })).restoreId);
  if (state !== 'done' || restoredOffsets !== count)
    throw new Error(`the restore is ${state}, with ${restoredOffsets} of ${count} records`);
}
