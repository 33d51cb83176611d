import { waitFor } from '@fleetmq/shared/testing/wait';
import type { Workload } from '../workload.ts';
import type { Driver } from './driver.ts';
import { pace } from './pace.ts';

export interface LatencyJob {
  readonly topic: string;
  readonly workload: Workload;
  readonly perSecond: number;
  readonly seconds: number;
}

/** The process is already warm, so this only has to cover new connections. */
const warmUpSeconds = 1;
/** A record that has not arrived this long after the last send is considered lost. */
const patienceMs = 20_000;

/** Resolves with each record's latency in microseconds, in arrival order and excluding the warm-up. */
export async function measureLatency(driver: Driver, job: LatencyJob): Promise<number[]> {
  const warmUp = Math.round(job.perSecond * warmUpSeconds);
  const count = warmUp + Math.round(job.perSecond * job.seconds);
  const latencies: number[] = [];
  let seen = 0;
  await using reading = await driver.subscribe(job.topic, job.workload, (value) => {
    if (++seen <= warmUp) return;
    const dueMs = new DataView(value.buffer, value.byteOffset).getFloat64(0);
    latencies.push(Math.max(1, Math.round((performance.now() - dueMs) * 1000)));
  });
  const publisher = await driver.publish(job.topic, job.workload);
  await pace({ perSecond: job.perSecond, count }, (dueMs) => {
    const value = Buffer.alloc(job.workload.size);
    value.writeDoubleBE(dueMs);
    publisher.send(value);
  });
  await publisher.close();
  await waitFor(
    () => `${seen} of ${count} records have arrived`,
    () => seen >= count,
    { timeoutMs: patienceMs },
  );
  void reading;
  return latencies;
}
