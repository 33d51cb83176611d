/** Measures what 300 idle queues with a worker each cost the server, and whether they delay a job. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '@fleetmq/client/node';
import type { AppCase } from './apps/app-case.ts';
import { totalCpuSeconds } from './processes.ts';
import { quantile } from './statistics.ts';
import { startSingleNode } from './targets/single-node.ts';

type Node = Awaited<ReturnType<typeof startSingleNode>>;

const queueCount = 300;
const settleMs = 25_000;
const idleMs = 30_000;

export const idleQueues: AppCase<Node> = {
  name: 'idle',
  method:
    `One client has a worker on each of ${queueCount} queues. The baseline is a second server with one queue and its worker. ` +
    'Single jobs go to the queues in turn, and CPU time is measured once their records have been deleted.',
  async prepare({ target, folder, stack }) {
    const other = stack.use(await startSingleNode(folder));
    const timeMany = await startWorkers(stack.use(await connect({ url: target.url })), queueCount);
    const timeOne = await startWorkers(stack.use(await connect({ url: other.url })), 1);
    return async () => {
      const latency = { value: await timeMany(), baseline: await timeOne() };
      await sleep(settleMs);
      const [value, baseline] = await Promise.all([idlePercent(target), idlePercent(other)]);
      return [
        { title: `From add to handler: ${queueCount} queues, and one`, unit: 'ms', ...latency },
        { title: `Idle CPU: ${queueCount} queues, and one`, unit: '%', value, baseline },
      ];
    };
  },
};

/** Returns a function that measures the median time from add to handler, in milliseconds. */
async function startWorkers(client: Client, count: number): Promise<() => Promise<number>> {
  let started = Promise.withResolvers<number>();
  for (let index = 0; index < count; index++) {
    await client.admin.queues.create(`tenant-${index}`);
    client.queue(`tenant-${index}`).work(() => started.resolve(performance.now()));
  }
  return async () => {
    const times: number[] = [];
    for (let sample = 0; sample < queueCount; sample++) {
      await sleep(10);
      started = Promise.withResolvers<number>();
      const addedMs = performance.now();
      const [startedMs] = await Promise.all([started.promise, client.queue(`tenant-${sample % count}`).add('job')]);
      times.push(startedMs - addedMs);
    }
    return quantile(times, 0.5);
  };
}

async function idlePercent({ processes }: Node): Promise<number> {
  const before = totalCpuSeconds(processes);
  await sleep(idleMs);
  return (100 * (totalCpuSeconds(processes) - before)) / (idleMs / 1_000);
}
