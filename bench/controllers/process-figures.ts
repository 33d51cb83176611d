/** Reads a service's resource usage from its metrics endpoint. */
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServiceProcess } from '@fleetmq/shared/runtime/fleet';

/** `name` or `name{label="value"}` -> value. */
export type Metrics = ReadonlyMap<string, number>;

export async function readMetrics(process: ServiceProcess): Promise<Metrics> {
  const response = await fetch(`http://127.0.0.1:${process.listeners['ops']?.port}/metrics`);
  const metrics = new Map<string, number>();
  for (const line of (await response.text()).split('\n')) {
    const end = line.lastIndexOf(' ');
    if (end > 0 && !line.startsWith('#')) metrics.set(line.slice(0, end), Number(line.slice(end + 1)));
  }
  return metrics;
}

export async function readMetric(process: ServiceProcess, name: string): Promise<number> {
  const value = (await readMetrics(process)).get(name);
  if (value === undefined) throw new Error(`${process.name} has no metric ${name}`);
  return value;
}

/** Makes the services that this process starts from now on support `longestStallMs`. */
export function probeStalls(): void {
  const flag = `--import=${import.meta.resolve('./stall-probe.ts')}`;
  const { NODE_OPTIONS: options = '' } = process.env;
  if (!options.includes(flag)) process.env['NODE_OPTIONS'] = `${options} ${flag}`;
}

/** The longest event loop stall since the previous call, in milliseconds. The first call starts the measurement. */
export async function longestStallMs({ pid }: ServiceProcess): Promise<number> {
  return Number(await text(connect(`\0fleetmq-stalls-${pid}`)));
}

export interface Memory {
  readonly rssMb: number;
  readonly heapUsedMb: number;
}

/** Returns the lowest readings over several seconds, which include the least uncollected garbage. */
export async function memoryOf(process: ServiceProcess, seconds: number): Promise<Memory> {
  let rssMb = Number.POSITIVE_INFINITY;
  let heapUsedMb = Number.POSITIVE_INFINITY;
  for (let left = seconds * 4; left > 0; left--) {
    const metrics = await readMetrics(process);
    rssMb = Math.min(rssMb, (metrics.get('fleetmq_memory_bytes{kind="rss"}') ?? Number.NaN) / 1e6);
    heapUsedMb = Math.min(heapUsedMb, (metrics.get('fleetmq_memory_bytes{kind="heapUsed"}') ?? Number.NaN) / 1e6);
    await sleep(250);
  }
  return { rssMb, heapUsedMb };
}
