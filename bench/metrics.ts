/** Reads a service's resource usage from its metrics endpoint. */
import type { ServiceProcess } from '@fleetmq/shared/runtime/fleet';

/** `name` or `name{label="value"}` -> value. */
type Metrics = ReadonlyMap<string, number>;

async function readMetrics(port: number | undefined): Promise<Metrics> {
  // A busy caller could reuse a connection just as the server closes it for being idle.
  const response = await fetch(`http://127.0.0.1:${port}/metrics`, { headers: { connection: 'close' } });
  const metrics = new Map<string, number>();
  for (const line of (await response.text()).split('\n')) {
    const end = line.lastIndexOf(' ');
    if (end > 0 && !line.startsWith('#')) metrics.set(line.slice(0, end), Number(line.slice(end + 1)));
  }
  return metrics;
}

export async function readMetric(process: ServiceProcess, name: string): Promise<number> {
  const value = (await readMetrics(process.listeners['ops']?.port)).get(name);
  if (value === undefined) throw new Error(`${process.name} has no metric ${name}`);
  return value;
}

/** Adds up all series of a metric. */
export async function sumMetric(port: number, name: string): Promise<number> {
  const series = [...(await readMetrics(port))].filter(([key]) => key.split('{')[0] === name);
  if (series.length === 0) throw new Error(`port ${port} has no metric ${name}`);
  return series.reduce((sum, [, value]) => sum + value, 0);
}
