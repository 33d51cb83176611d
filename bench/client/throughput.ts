/** Measures produce and consume throughput, timed from the first record to the last. Closing a client is never timed. */
import type { Workload } from '../workload.ts';
import type { Driver } from './driver.ts';

export interface ThroughputJob {
  readonly topic: string;
  readonly workload: Workload;
  readonly count: number;
}

/** Seconds until the last acknowledgment. */
export async function measureProduce(driver: Driver, job: ThroughputJob): Promise<number> {
  let startMs = Number.NaN;
  const begin = (): void => {
    startMs = performance.now();
  };
  let endMs: number | undefined;
  const end = (): void => {
    endMs = performance.now();
  };
  await driver.produce({ ...job, begin, end });
  return ((endMs ?? performance.now()) - startMs) / 1000;
}

/** Seconds until the last value has been inspected, which reads its length and its first and last bytes. */
export async function measureConsume(driver: Driver, job: ThroughputJob): Promise<number> {
  const { count, workload } = job;
  let startMs = Number.NaN;
  const begin = (): void => {
    startMs = performance.now();
  };
  let endMs = Number.NaN;
  let records = 0;
  let bytes = 0;
  let ends = 0;
  await driver.consume({ ...job, begin }, (value) => {
    records++;
    bytes += value.length;
    ends += (value[0] as number) + (value[value.length - 1] as number);
    if (records === count) endMs = performance.now();
  });
  if (records !== count || bytes !== count * workload.size || !(ends > 0)) {
    throw new Error(`${records} of ${count} records were read, ${bytes} bytes`);
  }
  return (endMs - startMs) / 1000;
}
