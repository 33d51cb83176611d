/** Measures whether one tenant's backlog delays the others in a worker for a prefix, and what that worker costs a busy tenant. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '@fleetmq/client/node';
import type { AppCase, Comparison } from './apps/app-case.ts';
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
const busy = 'tenant.0';
const plain = 'plain';

export const tenants: AppCase<SingleNode> = {
  name: 'tenants',
  method:
    `One worker with ${concurrency} slots serves 1,000 queues. Single jobs go to one tenant after another, first while the worker is idle, and then ` +
    `while one tenant has 100,000 waiting jobs of ${runMs} ms. For the rate, that worker and an ordinary one on the same server take turns at draining no-op jobs from one queue.`,
  async prepare({ target, stack, scale }) {
    const client = stack.use(await connect({ url: target.url }));
    const { queues } = client.admin;
    for (let first = 0; first < tenantCount; first += createdAtOnce)
      await Promise.all(Array.from({ length: createdAtOnce }, (_, index) => queues.create(`tenant.${first + index}`)));
    await queues.create(plain);
    const backlog = new Backlog(client);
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
      ];
    };
  },
};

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
