/** Replicated writes and latency, straight to the leader and compared with the baseline loop. */
import type { Measure } from '../bench-case.ts';
import type { DriverSpec } from '../client/driver.ts';
import { type RunFigures, type RunSize, runCase } from '../run.ts';
import { median } from '../statistics.ts';
import { startBareLoop, startReplicatingBareLoop } from '../targets/bare.ts';
import type { Target } from '../targets/target.ts';
import { plainWorkload, type Workload } from '../workload.ts';
import { type AppCase, appWorkload } from './app-case.ts';

export const replicatedWrites: AppCase = {
  name: 'replicated-writes',
  brokers: 3,
  method:
    'A producer writes 150,000 records of 1 KiB to the leader of three replicas at `ACK_ALL`. The baseline loop forwards ' +
    'each group of records to two more processes, and acknowledges it when all three have called `fdatasync`.',
  async prepare({ target, folder, scale, stack }) {
    const bare = stack.use(await startReplicatingBareLoop(folder));
    const size = { count: Math.ceil(150_000 * scale), warmUp: Math.ceil(20_000 * scale), seconds: 0 };
    const perSecond = async (each: Target): Promise<number> => {
      const figures = await runDirect(
        each,
        { ...plainWorkload, replication: 3 },
        { kind: 'throughput', cold: false },
        size,
      );
      return figures.phases.produce?.perSecond ?? Number.NaN;
    };
    return async () => [
      {
        title: 'Writes to three replicas against the replicating baseline',
        unit: 'records/s',
        value: await perSecond(target),
        baseline: await perSecond(bare),
        target: { atLeast: 0.75 },
      },
    ];
  },
};

export const liveLatency: AppCase = {
  name: 'live-latency',
  method:
    'One process publishes 500 records a second straight to the broker for 3 s after a warm-up, and receives them.',
  async prepare({ target, folder, scale, stack }) {
    const bare = stack.use(await startBareLoop(folder));
    const size = { count: 0, warmUp: 0, seconds: 3 * scale };
    const p50 = async (each: Target): Promise<number> =>
      median((await runDirect(each, appWorkload, { kind: 'latency', perSecond: 500 }, size)).latenciesUs);
    return async () => [
      {
        title: 'Publish-to-receive p50 against the baseline',
        unit: 'µs',
        value: await p50(target),
        baseline: await p50(bare),
        target: { atMost: 1.25 },
      },
    ];
  },
};

function runDirect(target: Target, workload: Workload, measure: Measure, size: RunSize): Promise<RunFigures> {
  const bench = { name: measure.kind, section: '', title: '', target: '', entrance: 'direct', workload, measure };
  return runCase(bench, target, { writer: target.entrances['direct']?.drivers[0] as DriverSpec }, size);
}
