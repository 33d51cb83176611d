/** Measures whether one tenant's backlog delays the others in a worker for a prefix, and what that worker costs a busy tenant. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '@fleetmq/client/node';
import { chunksOf } from '@fleetmq/shared';
import type { AppCase, Comparison } from './apps/app-case.ts';
import { totalCpuSeconds } from './processes.ts';
import { quantile } from './statistics.ts';
import type { SingleNode } from './targets/single-node.ts';

const tenantCount = 1_000;
const createdAtOnce = 20;
const backlogCount = 100_000;
const concurrency = 16;
const runMs = 20;
const sampleCount = 200;
const sliceCount = 8;
const sliceJobs = 8_000;
const busyCount = 300;
const busyJobs = 60_000;
const busyConcurrency = 100;
const busy = 'tenant.0';
const plain = 'plain';

export const tenants: AppCase<SingleNode> = {
  name: 'tenants',
  method:
    `One worker with ${concurrency} slots serves 1,000 queues. Single jobs go to one tenant after another, first while the worker is idle, and then ` +
    `while one tenant has 100,000 waiting jobs of ${runMs} ms. For the rate, that worker and an ordinary one on the same server take turns at draining no-op jobs from one queue. ` +
    `For the CPU time, workers with ${busyConcurrency} slots drain 60,000 such jobs from one queue, and from ${busyCount}.`,
  async prepare({ target, stack, scale }) {
    const client = stack.use(await connect({ url: target.url }));
    const { queues } = client.admin;
    for (let first = 0; first < tenantCount; first += createdAtOnce)
      await Promise.all(Array.from({ length: createdAtOnce }, (_, index) => queues.create(`tenant.${first + index}`)));
    await queues.create(plain);
    const backlog = new Backlog(client);
    const spread = Array.from({ length: busyCount }, (_, index) => `spread.${index}`);
    for (const names of chunksOf([...spread, 'single'], createdAtOnce))
      await Promise.all(names.map((name) => queues.create(name)));
    const cpuOf = (names: readonly string[], start: StartWorker) =>
      cpuMicrosPerJob({ client, target, scale }, names, start);
    let started = Promise.withResolvers<number>();
    client.queue(plain).work(() => backlog.run(), { concurrency });
    client.work(
      { queuePrefix: 'tenant.' },
      (job) => (job.queue === busy ? backlog.run() : started.resolve(performance.now())),
      { concurrency },
    );
    let turn = 0;
    const delays = async (): Promise<number[]> => {
      const times: number[] = [];
      for (let sample = 0; sample < sampleCount; sample++) {
        // The pauses vary, so that the samples do not fall into step with the backlog's jobs.
        await sleep(5 + ((7 * sample) % runMs));
        started = Promise.withResolvers<number>();
        const queue = client.queue(`tenant.${1 + (turn++ % (tenantCount - 1))}`);
        const addedMs = performance.now();
        const [startedMs] = await Promise.all([started.promise, queue.add('job')]);
        times.push(startedMs - addedMs);
      }
      return times;
    };
    return async () => {
      const rates = await backlog.compareRates(Math.ceil(sliceJobs * scale));
      const cpu = {
        value: await cpuOf(spread, (...args) => client.work({ queuePrefix: 'spread.' }, ...args)),
        baseline: await cpuOf(['single'], (...args) => client.queue('single').work(...args)),
      };
      const idle = await delays();
      await backlog.start(busy, backlogCount);
      const loaded = await delays();
      await backlog.discard(busy);
      const delay = (name: string, fraction: number): Comparison => ({
        title: `${name} delay behind a backlog against twice the idle delay plus one job`,
        unit: 'ms',
        value: quantile(loaded, fraction),
        baseline: 2 * quantile(idle, fraction) + runMs,
        target: { atMost: 1 },
      });
      return [
        delay('Median', 0.5),
        delay('99th percentile of the', 0.99),
        { title: 'One busy tenant against a plain worker', unit: 'jobs/s', ...rates, target: { atLeast: 0.8 } },
        {
          title: `The server's CPU time per job with ${busyCount} busy tenants against one queue`,
          unit: 'µs',
          ...cpu,
          target: { atMost: 4 },
        },
      ];
    };
  },
};

type StartWorker = (handler: () => void, options: { readonly concurrency: number }) => AsyncDisposable;

/** Fills the queues and drains them. The first sixth of the jobs is not counted, because the worker is still starting. */
async function cpuMicrosPerJob(
  { client, target, scale }: { readonly client: Client; readonly target: SingleNode; readonly scale: number },
  names: readonly string[],
  start: StartWorker,
): Promise<number> {
  const jobs = Array.from({ length: Math.ceil((scale * busyJobs) / busyCount) }, () => ({ value: 'job' }));
  for (let turn = 0; turn < busyCount; turn++) await client.queue(names[turn % names.length] as string).addMany(jobs);
  const total = busyCount * jobs.length;
  const uncounted = Math.ceil(total / 6);
  const drained = Promise.withResolvers<number>();
  let count = 0;
  let startSeconds = 0;
  const run = (): void => {
    if (++count === uncounted) startSeconds = totalCpuSeconds(target.processes);
    if (count === total) drained.resolve(totalCpuSeconds(target.processes) - startSeconds);
  };
  await using _worker = start(run, { concurrency: busyConcurrency });
  return (1e6 * (await drained.promise)) / (total - uncounted);
}

/** The jobs of one queue at a time. They take `runMs` each, unless a rate is being measured. */
class Backlog {
  readonly #client: Client;
  #leftCount = 0;
  #onDrained: (() => void) | undefined;

  constructor(client: Client) {
    this.#client = client;
  }

  async start(name: string, count: number): Promise<void> {
    const { queues } = this.#client.admin;
    this.#onDrained = undefined;
    this.#leftCount = count;
    await queues.pause(name);
    for (let added = 0; added < count; added += 1_000) {
      const length = Math.min(1_000, count - added);
      await this.#client.queue(name).addMany(Array.from({ length }, () => ({ value: 'job' })));
    }
    await queues.resume(name);
  }

  async run(): Promise<void> {
    if (this.#onDrained === undefined) await sleep(runMs);
    if (--this.#leftCount === 0) this.#onDrained?.();
  }

  async discard(name: string): Promise<void> {
    const { queues } = this.#client.admin;
    await queues.drain(name);
    while ((await queues.describe(name)).running > 0) await sleep(runMs);
  }

  /** The two workers alternate, so that the server's maintenance of the other queues slows both alike. */
  async compareRates(count: number): Promise<Pick<Comparison, 'value' | 'baseline' | 'slices'>> {
    const value: number[] = [];
    const baseline: number[] = [];
    for (let slice = 0; slice < sliceCount; slice++) {
      value.push(await this.#rateOf(busy, count));
      baseline.push(await this.#rateOf(plain, count));
    }
    return { value: quantile(value, 0.5), baseline: quantile(baseline, 0.5), slices: { value, baseline } };
  }

  /** Returns the jobs per second. */
  async #rateOf(name: string, addedCount: number): Promise<number> {
    await this.start(name, addedCount);
    const count = this.#leftCount;
    const startMs = performance.now();
    await new Promise<void>((resolve) => {
      this.#onDrained = resolve;
    });
    return (1_000 * count) / (performance.now() - startMs);
  }
}
