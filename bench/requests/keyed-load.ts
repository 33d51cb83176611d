/** Sets up the keyed load on one system, with a client process that stays warm between rounds, and measures it. */
import { type AppContext, appWorkload, type Comparison } from '../apps/app-case.ts';
import type { DriverSpec } from '../client/driver.ts';
import { recordsToCover } from '../client/keyed.ts';
import { ClientProcess } from '../client-process.ts';
import { formatCount, formatNumber } from '../page.ts';
import { cpuSeconds, totalCpuSeconds } from '../processes.ts';
import { say } from '../say.ts';
import { cpuRowOf } from '../server-cpu.ts';
import { type Side, sliceSeconds } from '../slices.ts';
import { mean } from '../statistics.ts';
import type { Target } from '../targets/target.ts';
import { type Load, warmUp } from '../warm-up.ts';

export interface KeyedLoad {
  readonly title: string;
  readonly target: Target;
  readonly entrance: string;
  readonly callers: number;
  /** Existing topics. By default, the load creates one. */
  readonly topics?: readonly string[];
  /** Separate clients. This and the following two default to 1. */
  readonly clients?: number;
  readonly partitions?: number;
  readonly replication?: number;
}

export interface KeyedFigures {
  readonly client: DriverSpec['kind'];
  readonly perSecond: number;
  /** CPU time per record, in microseconds, of all the target's processes and of the client. */
  readonly serverUs: number;
  readonly clientUs: number;
}

type RunKeyed = (seconds: number) => Promise<KeyedFigures>;

const measuredSeconds = 0.5;
/** Precedes each measurement that is not a slice, so that it excludes the wake-up and most of the work that the previous load deferred. */
const leadInSeconds = 0.25;

let topicCount = 0;

/** Warms up each client of the endpoint, and returns the side that measures the fastest. */
export async function prepareKeyed(
  context: AppContext<Target>,
  load: KeyedLoad,
  warmUpSeconds: number,
): Promise<Side<KeyedFigures>> {
  const clients = await connectClients(context, load);
  const candidates = clients.map((run) => () => measureRound(load, run, context.scale));
  const [fastest] = await warmUp(context, load.target, warmUpSeconds, [candidates]);
  const run = clients[candidates.indexOf(fastest as () => Promise<KeyedFigures>)] as RunKeyed;
  return { target: load.target, slice: () => run(sliceSeconds) };
}

/** Returns a function for each client of the endpoint that measures a whole round at once. */
export async function openKeyed(context: AppContext<Target>, load: KeyedLoad): Promise<Load<KeyedFigures>> {
  return (await connectClients(context, load)).map((run) => () => measureRound(load, run, context.scale));
}

/** Connects each client of the endpoint, and writes to every partition. */
async function connectClients(context: AppContext<Target>, load: KeyedLoad): Promise<RunKeyed[]> {
  const { topics = [`keyed-${++topicCount}`], partitions = 1, replication = 1, callers, clients = 1 } = load;
  const workload = { ...appWorkload, partitions, replication };
  const job = { topics, workload, callers, clients };
  const runs: RunKeyed[] = [];
  for (const driver of load.target.entrances[load.entrance]?.drivers ?? []) {
    const client = context.stack.use(await ClientProcess.open(driver));
    const isFirst = runs.length === 0;
    if (isFirst && load.topics === undefined) await client.createTopic(topics[0] as string, workload);
    await client.openKeyed(job);
    await client.keyed({ seconds: 0, records: isFirst ? recordsToCover(job) : 1 });
    runs.push((seconds) => measure(load.target, driver, client, seconds));
  }
  if (runs.length === 0) throw new Error(`${load.title}: the target has no entrance "${load.entrance}"`);
  return runs;
}

async function measureRound({ title }: KeyedLoad, run: RunKeyed, scale: number): Promise<KeyedFigures> {
  await run(leadInSeconds);
  const figures = await run(Math.max(0.2, measuredSeconds * scale));
  const costs = `server ${formatNumber(figures.serverUs)} µs, client ${formatNumber(figures.clientUs)} µs per record`;
  say(`  ${title} (${figures.client}): ${formatCount(figures.perSecond)} records/s, ${costs}`);
  return figures;
}

async function measure(
  { processes }: Target,
  { kind }: DriverSpec,
  client: ClientProcess,
  wantedSeconds: number,
): Promise<KeyedFigures> {
  const [serverBefore, clientBefore] = [totalCpuSeconds(processes), cpuSeconds(client)];
  const { records, seconds } = await client.keyed({ seconds: wantedSeconds, records: 1 });
  const serverUs = ((totalCpuSeconds(processes) - serverBefore) * 1e6) / records;
  const clientUs = ((cpuSeconds(client) - clientBefore) * 1e6) / records;
  return { client: kind, perSecond: records / seconds, serverUs, clientUs };
}

/** Compares one figure of two sides' slices, and keeps the means of all figures as details. */
export function compareKeyed(
  figure: 'perSecond' | 'serverUs',
  value: readonly KeyedFigures[],
  baseline: readonly KeyedFigures[],
): Omit<Comparison, 'title' | 'target'> {
  const [own, other] = [meansOf(value), meansOf(baseline)];
  return {
    unit: figure === 'perSecond' ? 'records/s' : 'µs',
    value: own[figure],
    baseline: other[figure],
    slices: { value: value.map((slice) => slice[figure]), baseline: baseline.map((slice) => slice[figure]) },
    details: { value: own, baseline: other },
  };
}

/** Returns the row of two sides' rates, and the row of their servers' CPU times. */
export function compareKeyedRates(
  row: Pick<Comparison, 'title' | 'target'>,
  value: readonly KeyedFigures[],
  baseline: readonly KeyedFigures[],
): Comparison[] {
  const rates = { ...row, ...compareKeyed('perSecond', value, baseline) };
  return [rates, { ...compareKeyed('serverUs', value, baseline), ...cpuRowOf(rates) }];
}

/** Slices last equally long, so a cost per record is weighted by the rate. A stalled slice would otherwise outweigh the rest. */
function meansOf(slices: readonly KeyedFigures[]): KeyedFigures {
  const perSecond = mean(slices.map((slice) => slice.perSecond));
  const costOf = (figure: 'serverUs' | 'clientUs'): number =>
    mean(slices.map((slice) => slice[figure] * slice.perSecond)) / perSecond;
  const { client } = slices[0] as KeyedFigures;
  return { client, perSecond, serverUs: costOf('serverUs'), clientUs: costOf('clientUs') };
}
