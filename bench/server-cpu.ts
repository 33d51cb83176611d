/** Measures the servers' CPU time per record, and reports it in a row below the rate that it belongs to. */
import type { Comparison } from './apps/app-case.ts';
import { totalCpuSeconds } from './processes.ts';
import type { Row } from './results.ts';
import { compareSlices, untilIdle } from './slices.ts';
import type { Target } from './targets/target.ts';

export interface Rate {
  readonly perSecond: number;
  /** The CPU time of all the system's servers for each record or job, in microseconds. */
  readonly serverUs: number;
}

type Servers = Pick<Target, 'processes'>;

/** Returns a function that waits until the servers are idle, so that its result includes the work that they deferred. */
export function startCpuMeter(servers: Servers): (records: number) => Promise<number> {
  const beforeSeconds = totalCpuSeconds(servers.processes);
  return async (records) => {
    await untilIdle(servers);
    return (1e6 * (totalCpuSeconds(servers.processes) - beforeSeconds)) / records;
  };
}

/** `run` handles `records` records, and returns their rate. */
export async function withServerCpu(servers: Servers, records: number, run: () => Promise<number>): Promise<Rate> {
  const readCpu = startCpuMeter(servers);
  const perSecond = await run();
  return { perSecond, serverUs: await readCpu(records) };
}

/** `unit` is that of the rate, such as `records/s`. */
export function cpuRowOf({ title, unit }: Pick<Row, 'title' | 'unit'>): Pick<Row, 'title' | 'unit' | 'isSecondary'> {
  return { title: `${title}: server CPU`, unit: `µs per ${unit.replace('s/s', '')}`, isSecondary: true };
}

/** Returns the row of two rates, and the row of their CPU times. */
export function compareRates(row: Omit<Comparison, 'value' | 'baseline'>, value: Rate, baseline: Rate): Comparison[] {
  return [
    { ...row, value: value.perSecond, baseline: baseline.perSecond },
    { ...cpuRowOf(row), value: value.serverUs, baseline: baseline.serverUs },
  ];
}

/** Like `compareRates`, for the slices of one round. */
export function compareSlicedRates(title: string, value: readonly Rate[], baseline: readonly Rate[]): Comparison[] {
  const row = { title, unit: 'records/s' };
  const compare = (figure: keyof Rate): ReturnType<typeof compareSlices> =>
    compareSlices(
      value.map((rate) => rate[figure]),
      baseline.map((rate) => rate[figure]),
    );
  return [
    { ...row, ...compare('perSecond') },
    { ...cpuRowOf(row), ...compare('serverUs') },
  ];
}
