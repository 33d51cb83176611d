/** The `queues` suite runs no-op jobs on `fleetmq server` and on BullMQ, and measures what parked jobs cost. */
import { randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, type CreateQueueOptions, codec, connect } from '@fleetmq/client/node';
import type { AppCase, AppContext, Comparison, Round } from './apps/app-case.ts';
import { onCluster } from './apps/on-cluster.ts';
import { loadForeign } from './client/foreign-module.ts';
import { idleQueues } from './idle-queues.ts';
import { overdueJobs } from './overdue-jobs.ts';
import { loadBullMq } from './peers/bullmq.ts';
import { redisWith } from './peers/redis.ts';
import { peakMb } from './processes.ts';
import { measurePair } from './rounds.ts';
import { compareRates, type Rate, withServerCpu } from './server-cpu.ts';
import { quantile } from './statistics.ts';
import type { Suite } from './suite.ts';
import { startSingleNode } from './targets/single-node.ts';
import type { Target } from './targets/target.ts';
import { tenants } from './tenants.ts';

type Node = Awaited<ReturnType<typeof startSingleNode>>;

/** One queue of either system. */
interface JobQueue {
  add(): Promise<unknown>;
  addMany(count: number): Promise<unknown>;
  /** Closing the worker waits until its jobs are acknowledged. */
  work(handler: () => unknown, concurrency: number): { close(): Promise<void> };
}

const value = { to: 'someone@example.com', template: 'order-confirmation', orderId: 123_456_789 };
/** The jobs of one round, by the worker's concurrency. */
const jobsPerRound = { 1: 700, 64: 15_000 };
const warmUpRounds = 3;
const dayMs = 86_400_000;
const parkedCount = 500_000;
const priorityLevels = 8;
const prefetch = 2;
const rankOf = (index: number, isRanked = false) => (isRanked ? { priority: 1 + (index % priorityLevels) } : {});

/** How a queue's jobs and its worker differ from the defaults. */
interface Variant {
  readonly isRanked?: boolean;
  readonly hasIds?: boolean;
  /** BullMQ has no such option. */
  readonly prefetch?: number;
}

interface DrainLoad {
  readonly concurrency: keyof typeof jobsPerRound;
  /** Follows the concurrency in the title. */
  readonly variant: string;
  readonly queues: readonly [ours: JobQueue, theirs: JobQueue];
  readonly atLeast?: number;
  /** Follows "against" in the title. */
  readonly rival?: string;
  /** Whether the handler returns a result. */
  readonly returns?: boolean;
}

const manyAtOnce = { concurrency: 64, variant: '', atLeast: 2.5 } as const;

const bullmq: AppCase<Node> = {
  name: 'bullmq',
  method:
    'One worker drains a backlog of no-op jobs, timed from its first job until the last is acknowledged. ' +
    'A round has 15,000 jobs, or 700 at a concurrency of 1. The CPU time includes adding them. ' +
    'BullMQ runs on Redis with `appendfsync always` and removes completed jobs. ' +
    'With results, both keep a small JSON object from each of the last 100,000 jobs. ' +
    'With priorities, the jobs cycle through eight of them. ' +
    `With IDs, each job has a UUID. With prefetch, our worker holds ${prefetch} more jobs, for which BullMQ has no option. ` +
    'The time from add to handler is that of single jobs and an idle worker; the JSON results also have its 99th percentile.',
  async prepare(context) {
    const client = context.stack.use(await connect({ url: context.target.url }));
    const { redis, openBullQueue } = await startBull(context);
    const plain = [await openFleetQueue(client), openBullQueue('jobs', true)] as const;
    const keeping = [
      await openFleetQueue(client, 'results', { keepResultsMs: dayMs }),
      openBullQueue('results', 100_000),
    ] as const;
    const ranked = [
      await openFleetQueue(client, 'ranked', { priorityLevels }, { isRanked: true }),
      openBullQueue('ranked', true, { isRanked: true }),
    ] as const;
    const withIds = [
      await openFleetQueue(client, 'ids', {}, { hasIds: true }),
      openBullQueue('ids', true, { hasIds: true }),
    ] as const;
    const prefetching = [fleetQueue(client, 'jobs', { prefetch }), plain[1]] as const;
    const prefetchingWithIds = [fleetQueue(client, 'ids', { prefetch, hasIds: true }), withIds[1]] as const;
    const loads: DrainLoad[] = [
      { ...manyAtOnce, queues: plain },
      { concurrency: 64, variant: ' with results', queues: keeping, atLeast: 1.5, returns: true },
      { concurrency: 64, variant: ' with priorities', queues: ranked, atLeast: 1.5 },
      { concurrency: 1, variant: '', queues: plain, atLeast: 0.5 },
      { concurrency: 1, variant: ' with IDs', queues: withIds, atLeast: 0.4 },
      { concurrency: 1, variant: ' with prefetch', queues: prefetching, atLeast: 0.8 },
      { concurrency: 1, variant: ' with prefetch and IDs', queues: prefetchingWithIds, atLeast: 0.8 },
    ];
    const latencies: Round<Comparison> = async (round) => {
      const [value, baseline] = await measurePair(
        round,
        () => addToHandler(plain[0]),
        () => addToHandler(plain[1]),
      );
      const title = 'Median time from add to handler against BullMQ';
      const details = { value, baseline };
      return [{ title, unit: 'ms', value: value.p50, baseline: baseline.p50, target: { atMost: 1 }, details }];
    };
    const drains = loads.map((load) => compareDrains(context, redis, load));
    await warmUpServers(drains[0] as Round);
    return [...drains, latencies];
  },
};

export const manyJobs: AppCase<Node> = {
  name: 'jobs',
  method:
    "This is the first load from the `queues` suite's `bullmq`. It also runs against a second Redis with " +
    '`appendfsync everysec`, which can lose the last second of jobs in a power cut.',
  async prepare(context) {
    const client = context.stack.use(await connect({ url: context.target.url }));
    const ours = await openFleetQueue(client);
    const syncing = await startBull(context);
    const lagging = await startBull(context, 'everysec');
    const drains = [
      compareDrains(context, syncing.redis, { ...manyAtOnce, queues: [ours, syncing.openBullQueue('jobs', true)] }),
      compareDrains(context, lagging.redis, {
        concurrency: 64,
        variant: '',
        rival: 'BullMQ with a sync each second',
        queues: [ours, lagging.openBullQueue('jobs', true)],
      }),
    ];
    for (const measure of drains) await warmUpServers(measure);
    return drains;
  },
};

/** The one uncounted round that every load gets is too short to compile the code of a new server and its client. */
async function warmUpServers(measure: Round): Promise<void> {
  for (let round = 0; round < warmUpRounds; round++) await measure(round);
}

/** The CPU time includes adding the jobs, whereas the rate does not. */
function compareDrains({ target, scale }: AppContext<Node>, redis: Target, load: DrainLoad): Round<Comparison> {
  const { concurrency, variant, queues, atLeast, returns, rival = 'BullMQ' } = load;
  const count = Math.ceil(jobsPerRound[concurrency] * scale);
  const measure = (servers: Target, queue: JobQueue) => (): Promise<Rate> =>
    withServerCpu(servers, count, () => drain(queue, concurrency, count, returns));
  const title = `Concurrency ${concurrency}${variant} against ${rival}`;
  const row = { title, unit: 'jobs/s', ...(atLeast !== undefined && { target: { atLeast } }) };
  return async (round) =>
    compareRates(row, ...(await measurePair(round, measure(target, queues[0]), measure(redis, queues[1]))));
}

const parked: AppCase<Node> = {
  name: 'parked',
  method:
    'A second server has 500,000 jobs with distinct keys and delays of one to two days in the same queue. ' +
    'After each round it is killed and started again, and timed from its start until a new job runs.',
  async prepare({ target, folder, stack, scale }) {
    const plain = await openFleetQueue(stack.use(await connect({ url: target.url })));
    let node = await startSingleNode(folder);
    let client = await connect({ url: node.url });
    stack.defer(() => client.close().finally(() => node[Symbol.asyncDispose]()));
    let crowded = await openFleetQueue(client);
    await park(client);
    return async () => {
      const [baseline, rate] = [await drain(plain, 64, 100_000 * scale), await drain(crowded, 64, 100_000 * scale)];
      const [server] = node.processes as [Node['processes'][number]];
      const memoryMb = peakMb(server);
      await client.close();
      process.kill(server.pid, 'SIGKILL');
      await node[Symbol.asyncDispose]();
      const startMs = performance.now();
      node = await startSingleNode(folder);
      client = await connect({ url: node.url });
      crowded = fleetQueue(client);
      await drain(crowded, 1, 1);
      const seconds = (performance.now() - startMs) / 1_000;
      await untilParked(client);
      // The restarted server is as warm as the other one in the next round.
      await drain(crowded, 64, 100_000 * scale);
      const limit = { atMost: 1 };
      return [
        {
          title: 'Ready jobs with 500,000 parked against none',
          unit: 'jobs/s',
          value: rate,
          baseline,
          target: { atLeast: 0.8 },
        },
        {
          title: "The server's peak memory against the target",
          unit: 'MB',
          value: memoryMb,
          baseline: 400,
          target: limit,
        },
        {
          title: 'Time from a restart to the first job against the target',
          unit: 's',
          value: seconds,
          baseline: 10,
          target: limit,
        },
      ];
    };
  },
};

export const queuesSuite: Suite = {
  name: 'queues',
  title: 'Queues',
  about:
    'The `queues` suite runs jobs on `fleetmq server` and on BullMQ, whose Redis also syncs each write. FleetMQ syncs ' +
    'twice before a handler starts: the job, and then its attempt.',
  cases: [onCluster(startSingleNode, bullmq)],
  extraCases: [
    onCluster(startSingleNode, parked),
    onCluster(startSingleNode, idleQueues),
    onCluster(startSingleNode, overdueJobs),
    onCluster(startSingleNode, tenants),
  ],
};

async function openFleetQueue(
  client: Client,
  name = 'jobs',
  settings: CreateQueueOptions = {},
  variant: Variant = {},
): Promise<JobQueue> {
  await client.admin.queues.create(name, settings);
  return fleetQueue(client, name, variant);
}

function fleetQueue(client: Client, name = 'jobs', { isRanked, hasIds, prefetch }: Variant = {}): JobQueue {
  const queue = client.queue(name, { value: codec.json<object>() });
  const optionsOf = (index: number) => ({ ...rankOf(index, isRanked), ...(hasIds && { jobId: randomUUID() }) });
  return {
    add: () => queue.add(value),
    addMany: (length) => queue.addMany(Array.from({ length }, (_, index) => ({ value, ...optionsOf(index) }))),
    work: (handler, concurrency) => queue.work(async () => handler(), { concurrency, prefetch }),
  };
}

type OpenBullQueue = (name: string, removeOnComplete: true | number, variant?: Variant) => JobQueue;

/** Starts Redis, and returns it with a function that opens a queue there. */
async function startBull(
  { folder, stack, onPeer }: AppContext<Node>,
  appendfsync: 'always' | 'everysec' = 'always',
): Promise<{ redis: Target; openBullQueue: OpenBullQueue }> {
  const directory = join(folder, `redis-${appendfsync}`);
  await mkdir(directory);
  const redis = stack.use(await redisWith(appendfsync)(directory));
  const driver = redis.entrances['direct']?.drivers[0];
  const { modules, port } = driver as { readonly modules: string; readonly port: number };
  const { Queue, Worker } = loadBullMq(modules);
  onPeer?.('BullMQ', loadForeign<{ version: string }>(modules, 'bullmq/package.json').version);
  const connection = { host: '127.0.0.1', port };
  const openBullQueue: OpenBullQueue = (name, removeOnComplete, { isRanked, hasIds } = {}) => {
    const optionsOf = (index: number) => ({ ...rankOf(index, isRanked), ...(hasIds && { jobId: randomUUID() }) });
    const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete } });
    stack.defer(() => queue.close());
    return {
      add: () => queue.add('job', value),
      addMany: (length) =>
        queue.addBulk(Array.from({ length }, (_, index) => ({ name: 'job', data: value, opts: optionsOf(index) }))),
      work: (handler, concurrency) => new Worker(name, async () => handler(), { connection, concurrency }),
    };
  };
  return { redis, openBullQueue };
}

async function park(client: Client): Promise<void> {
  const queue = client.queue('jobs', { value: codec.json<object>() });
  for (let first = 0; first < parkedCount; first += 1_000) {
    const numbers = Array.from({ length: 1_000 }, (_, index) => first + index);
    await queue.addMany(numbers.map((n) => ({ value, key: `customer-${n}`, delayMs: dayMs + ((n * 7_919) % dayMs) })));
  }
  await untilParked(client);
}

async function untilParked({ admin }: Client): Promise<void> {
  for (let tries = 0; (await admin.queues.describe('jobs')).delayed !== parkedCount; tries++) {
    if (tries === 300) throw new Error(`the queue does not have ${parkedCount} delayed jobs`);
    await sleep(100);
  }
}

/** Adds the jobs, runs them, and returns the jobs per second. */
async function drain(queue: JobQueue, concurrency: number, wanted: number, returns = false): Promise<number> {
  const count = Math.ceil(wanted);
  for (let added = 0; added < count; added += 1_000) await queue.addMany(Math.min(1_000, count - added));
  const drained = Promise.withResolvers<void>();
  let [seen, startMs] = [0, 0];
  const worker = queue.work(() => {
    if (seen === 0) startMs = performance.now();
    if (++seen === count) drained.resolve();
    return returns ? { status: 200, messageId: seen } : undefined;
  }, concurrency);
  await drained.promise;
  await worker.close();
  return (1_000 * count) / (performance.now() - startMs);
}

/** Returns milliseconds. The pause lets the worker settle the previous job and wait for the next. */
async function addToHandler(queue: JobQueue): Promise<{ readonly p50: number; readonly p99: number }> {
  let started = Promise.withResolvers<number>();
  const worker = queue.work(() => started.resolve(performance.now()), 1);
  const times: number[] = [];
  for (let sample = 0; sample < 250; sample++) {
    await sleep(5);
    started = Promise.withResolvers<number>();
    const addedMs = performance.now();
    const [startedMs] = await Promise.all([started.promise, queue.add()]);
    times.push(startedMs - addedMs);
  }
  await worker.close();
  return { p50: quantile(times, 0.5), p99: quantile(times, 0.99) };
}
