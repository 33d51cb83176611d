/** Sets up the keyed load on one system, with a client process that stays warm between rounds, and measures it. */
import { type AppContext, appWorkload, type Comparison } from '../apps/app-case.ts';
import type { DriverSpec } from '../client/driver.ts';
import { recordsToCover } from '../client/keyed.ts';
import { ClientProcess } from '../client-process.ts';
import { formatCount, formatNumber } from '../page.ts';
import { cpuSeconds, totalCpuSeconds } from '../processes.ts';
import { say } from '../say.ts';
import type { Target } from '../targets/target.ts';
import { type Load, warmUp } from '../warm-up.ts';

export interface KeyedLoad {
  readonly title: string;
  readonly target: Target;
  readonly entrance: string;
  readonly callers: number;
  /** Separate clients. This and the following three default to 1. */
  readonly clients?: number;
  readonly topics?: number;
  readonly partitions?: number;
  readonly replication?: number;
  /** Default 1. Loads with fewer requests per second need longer until their code is compiled. */
  readonly warmUpSeconds?: number;
}

export interface KeyedFigures {
  readonly client: DriverSpec['kind'];
  readonly perSecond: number;
  /** CPU time per record, in microseconds, of all the target's processes and of the client. */
  readonly serverUs: number;
  readonly clientUs: number;
}

export type MeasureKeyed = () => Promise<KeyedFigures>;

const measuredSeconds = 1.25;
/** Precedes each measurement, so that it excludes the wake-up and most of the work that the previous load deferred. */
const leadInSeconds = 0.25;

let topicCount = 0;

/** Warms up each client of the endpoint, and returns the function that measures the fastest. */
export async function prepareKeyed(context: AppContext<Target>, load: KeyedLoad): Promise<MeasureKeyed> {
  const [fastest] = await warmUp(context, load.target, load.warmUpSeconds ?? 1, [await openKeyed(context, load)]);
  return fastest as MeasureKeyed;
}

/** Connects each client of the endpoint, and writes to every partition. */
export async function openKeyed(context: AppContext<Target>, load: KeyedLoad): Promise<Load<KeyedFigures>> {
  const { topics: length = 1, partitions = 1, replication = 1, callers, clients = 1 } = load;
  const workload = { ...appWorkload, partitions, replication };
  const topics = Array.from({ length }, () => `keyed-${++topicCount}`);
  const job = { topics, workload, callers, clients };
  const candidates: MeasureKeyed[] = [];
  for (const driver of load.target.entrances[load.entrance]?.drivers ?? []) {
    const client = context.stack.use(await ClientProcess.open(driver));
    const isFirst = candidates.length === 0;
    if (isFirst) for (const topic of topics) await client.createTopic(topic, workload);
    await client.openKeyed(job);
    await client.keyed({ seconds: 0, records: isFirst ? recordsToCover(job) : 1 });
    candidates.push(() => measure(load, driver, client, context.scale));
  }
  if (candidates.length === 0) throw new Error(`${load.title}: the target has no entrance "${load.entrance}"`);
  return candidates;
}

async function measure(
  load: KeyedLoad,
  { kind }: DriverSpec,
  client: ClientProcess,
  scale: number,
): Promise<KeyedFigures> {
  const { title, target } = load;
  await client.keyed({ seconds: leadInSeconds, records: 0 });
  const [serverBefore, clientBefore] = [totalCpuSeconds(target.processes), cpuSeconds(client)];
  const { records, seconds } = await client.keyed({ seconds: Math.max(0.2, measuredSeconds * scale), records: 1 });
  const serverUs = ((totalCpuSeconds(target.processes) - serverBefore) * 1e6) / records;
  const clientUs = ((cpuSeconds(client) - clientBefore) * 1e6) / records;
  const perSecond = records / seconds;
  const costs = `server ${formatNumber(serverUs)} µs, client ${formatNumber(clientUs)} µs per record`;
  say(`  ${title} (${kind}): ${formatCount(perSecond)} records/s, ${costs}`);
  return { client: kind, perSecond, serverUs, clientUs };
}

export function compareRates(title: string, value: KeyedFigures, baseline: KeyedFigures, atLeast: number): Comparison {
  return {
    title,
    unit: 'records/s',
    value: value.perSecond,
    baseline: baseline.perSecond,
    target: { atLeast },
    details: { value, baseline },
  };
}
