/** Measures what a reminder costs that has to be read back from disk. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@fleetmq/client/node';
import type { AppCase } from './apps/app-case.ts';
import { totalCpuSeconds } from './processes.ts';
import { type SingleNode, startSingleNode } from './targets/single-node.ts';

const jobCount = 100_000;
/** The jobs of one round, by concurrency. */
const runs = [
  { concurrency: 1, count: 2_000 },
  { concurrency: 16, count: 10_000 },
];

export const overdueJobs: AppCase<SingleNode> = {
  name: 'overdue',
  method:
    'Two servers each have 100,000 overdue jobs with UUIDs, which are due in another order than they were added in. ' +
    'One has a `queues.memory-bytes` of 32 MiB, which keeps a quarter of them in memory. Each round runs the next jobs on both.',
  async prepare({ target, folder, stack }) {
    const small = stack.use(await startSingleNode(folder, ['--queues.memory-bytes=32MiB']));
    for (const node of [small, target]) await addReminders(node);
    return async () => {
      const rows = [];
      for (const { concurrency, count } of runs) {
        rows.push({
          title: `CPU time per overdue job at concurrency ${concurrency}: on disk, and in memory`,
          unit: 'ms',
          value: await cpuMsPerJob(small, concurrency, count),
          baseline: await cpuMsPerJob(target, concurrency, count),
          target: { atMost: 1.5 },
        });
      }
      return rows;
    };
  },
};

/** With priorities, the queue reads them all, as it would have before they were due. */
async function addReminders({ url }: SingleNode): Promise<void> {
  await using client = await connect({ url });
  const { queues } = client.admin;
  await queues.create('reminders', { priorityLevels: 2 });
  const lastMs = Date.now();
  const jobOf = (number: number) => {
    const at = new Date(lastMs - ((number * 61_803) % jobCount));
    return { value: 'x'.repeat(100), jobId: randomUUID(), at };
  };
  for (let first = 0; first < jobCount; first += 100)
    await client.queue('reminders').addMany(Array.from({ length: 100 }, (_, index) => jobOf(first + index)));
  for (let tries = 0; (await queues.describe('reminders')).unread > 0; tries++) {
    if (tries === 300) throw new Error('the queue has not read its jobs');
    await sleep(100);
  }
}

async function cpuMsPerJob({ url, processes }: SingleNode, concurrency: number, count: number): Promise<number> {
  await using client = await connect({ url });
  if ((await client.admin.queues.describe('reminders')).waiting < count)
    throw new Error('too few jobs for so many rounds');
  const before = totalCpuSeconds(processes);
  const done = Promise.withResolvers<void>();
  let seen = 0;
  const handler = (): void => {
    if (++seen === count) done.resolve();
  };
  const worker = client.queue('reminders').work(handler, { concurrency });
  await done.promise;
  await worker.close();
  return (1_000 * (totalCpuSeconds(processes) - before)) / seen;
}
