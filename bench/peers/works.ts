/** The loads that every system gets. Their client processes stay warm between rounds. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type AppContext, appWorkload } from '../apps/app-case.ts';
import { ClientProcess } from '../client-process.ts';
import { settleDisk } from '../page-cache.ts';
import { openKeyed } from '../requests/keyed-load.ts';
import { startCpuMeter } from '../server-cpu.ts';
import { quantile } from '../statistics.ts';
import type { Target } from '../targets/target.ts';
import type { Load } from '../warm-up.ts';

export interface Endpoint {
  readonly target: Target;
  readonly entrance: string;
  readonly replication: number;
}

export interface Outcome {
  readonly client: string;
  /** Chooses the client. For latency, it is the reciprocal of the median. */
  readonly perSecond: number;
  readonly unit: string;
  /** By the title of their row. Only the first decides how many rounds there are. */
  readonly figures: Readonly<Record<string, number>>;
  /** For a rate, returns the servers' CPU time per record. It waits until they are idle, which a warm-up need not do. */
  readonly readServerUs?: () => Promise<number>;
}

/** Returns loads that must run in order. */
export type Work = (context: AppContext<Target>, endpoint: Endpoint) => Promise<Load<Outcome>[]>;

const [bulkSeconds, latencySeconds] = [0.75, 1];
const [firstCount, countMin] = [30_000, 2_000];
/** Kafka removes a deleted topic's files 100 ms later (kafka.ts), which must not fall into its next measurement. */
const deletionMs = 250;

let topics = 0;

/** Writes to a new topic, and then reads it. Each write is sized by the client's previous rate to take `seconds`. */
export function bulk(title: string, size: number, seconds: number = bulkSeconds): Work {
  return async (context, endpoint) => {
    const clients = await openClients(context, endpoint);
    const workload = { ...appWorkload, size, replication: endpoint.replication };
    let job = { topic: '', workload, count: 0 };
    const writes = clients.map(({ kind, client }) => {
      let wanted = firstCount;
      return async () => {
        if (job.count > 0) await client.deleteTopic(job.topic, workload);
        job = { topic: `bench-${++topics}`, workload, count: Math.ceil(Math.max(countMin, wanted * context.scale)) };
        await client.createTopic(job.topic, workload);
        await sleep(deletionMs);
        await settleDisk(context.folder);
        const readCpu = startCpuMeter(endpoint.target);
        const perSecond = job.count / (await client.produce(job));
        wanted = perSecond * seconds;
        await settleDisk(context.folder);
        return rate(`Produce ${title}`, kind, perSecond, () => readCpu(job.count));
      };
    });
    const reads = clients.map(({ kind, client }) => async () => {
      const readCpu = startCpuMeter(endpoint.target);
      const perSecond = job.count / (await client.consume(job));
      return rate(`Consume ${title}`, kind, perSecond, () => readCpu(job.count));
    });
    return [writes, reads];
  };
}

/** Like `bulk`, without the reads. */
export function bulkWrites(title: string, size: number): Work {
  return async (context, endpoint) => (await bulk(title, size)(context, endpoint)).slice(0, 1);
}

export function keyedSends(partitions: number): Work {
  const title = `Keyed sends to ${partitions} ${partitions === 1 ? 'partition' : 'partitions'}`;
  return async (context, endpoint) => {
    const load = await openKeyed(context, { ...endpoint, title, partitions, callers: 64 });
    return [
      load.map(
        (run) => () =>
          run().then(({ client, perSecond, serverUs }) => rate(title, client, perSecond, async () => serverUs)),
      ),
    ];
  };
}

export const latency: Work = async (context, endpoint) => {
  const workload = { ...appWorkload, replication: endpoint.replication };
  const load = (await openClients(context, endpoint)).map(({ kind, client }) => async (): Promise<Outcome> => {
    const topic = `bench-${++topics}`;
    await client.createTopic(topic, workload);
    const latenciesUs = await client.latency({
      topic,
      workload,
      perSecond: 500,
      seconds: latencySeconds * context.scale,
    });
    await client.deleteTopic(topic, workload);
    const [p50, p99] = [quantile(latenciesUs, 0.5) / 1000, quantile(latenciesUs, 0.99) / 1000];
    const figures = { 'End-to-end latency, p50': p50, 'End-to-end latency, p99': p99 };
    return { client: kind, perSecond: 1000 / p50, unit: 'ms', figures };
  });
  return [load];
};

function openClients(
  { stack }: AppContext<Target>,
  { target, entrance }: Endpoint,
): Promise<{ kind: string; client: ClientProcess }[]> {
  const drivers = target.entrances[entrance]?.drivers ?? [];
  return Promise.all(
    drivers.map(async (driver) => ({ kind: driver.kind, client: stack.use(await ClientProcess.open(driver)) })),
  );
}

function rate(title: string, client: string, perSecond: number, readServerUs: () => Promise<number>): Outcome {
  return { client, perSecond, unit: 'records/s', figures: { [title]: perSecond }, readServerUs };
}
