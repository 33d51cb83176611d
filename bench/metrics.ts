/** Reads a service's resource usage from its metrics endpoint. */
import type { ServiceProcess } from '@fleetmq/shared/runtime/fleet';

/** `name` or `name{label="value"}` -> value. */
type Metrics = ReadonlyMap<string, number>;

async function readMetrics(process: ServiceProcess): Promise<Metrics> {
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
