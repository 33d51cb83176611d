/**
 * Measures how an operation on the cluster affects clients. Each phase runs twice: under a fixed-rate load for latency,
 * and under a closed loop for throughput.
 */
import type { LoadFigures, LoadJob } from '../client/load.ts';
import { ClientProcess } from '../client-process.ts';
import { formatCount, formatNumber, formatSpread, type Table } from '../page.ts';
import { settleDisk } from '../page-cache.ts';
import { say } from '../say.ts';
import { median } from '../statistics.ts';
import { plainWorkload, type Workload } from '../workload.ts';
import type { MovingFleet } from './fleet.ts';

export interface Phase {
  readonly name: string;
  /** Runs before the client starts. */
  readonly prepare?: () => Promise<void>;
  /** The phase ends when this resolves. */
  readonly act: () => Promise<void>;
}

/** One run of a phase. */
export interface PhaseFigures {
  readonly phase: string;
  /** At a fixed rate. */
  readonly steady: LoadFigures;
  /** In a closed loop. */
  readonly busy: LoadFigures;
}

export const quiet = 'quiet';
const workload: Workload = { ...plainWorkload, size: 100, replication: 3 };
const perSecond = 500;
const callers = 256;

export async function runPhase(fleet: MovingFleet, phase: Phase): Promise<PhaseFigures> {
  const steady = await underLoad(fleet, phase, { kind: 'open', perSecond });
  const busy = await underLoad(fleet, phase, { kind: 'closed', callers });
  return { phase: phase.name, steady, busy };
}

async function underLoad(fleet: MovingFleet, phase: Phase, loop: LoadJob['loop']): Promise<LoadFigures> {
  return await fleet.withTopic(async (topic) => {
    await phase.prepare?.();
    await settleDisk(fleet.dataFolder);
    await using client = await ClientProcess.open(fleet.driver);
    await client.beginLoad({ topic, workload, loop });
    await phase.act();
    const figures = await client.endLoad();
    await client.close();
    say(`  ${phase.name}, ${loop.kind} loop: ${figures.seconds.toFixed(1)} s, ${figures.errors} errors`);
    return figures;
  });
}

/** Builds one row per phase, with ratios to the quiet phase. */
export function phaseTable(title: string, runs: readonly PhaseFigures[], note: string): Table {
  const rows = [...new Set(runs.map(({ phase }) => phase))].map((name) => {
    const own = runs.filter(({ phase }) => phase === name);
    const calm = runs.filter(({ phase }) => phase === quiet);
    const compared = (of: (run: PhaseFigures) => number): string[] => [
      formatSpread(own.map(of)),
      (median(own.map(of)) / median(calm.map(of))).toFixed(2),
    ];
    return [
      name,
      ...compared(({ busy }) => busy.perSecond),
      formatNumber(median(own.map(({ steady }) => steady.p50))),
      ...compared(({ steady }) => steady.p99),
      formatNumber(Math.max(...own.map(({ steady }) => steady.max))),
      formatCount(own.reduce((sum, { steady, busy }) => sum + steady.errors + busy.errors, 0)),
      own.map(({ steady, busy }) => `${steady.seconds.toFixed(1)}, ${busy.seconds.toFixed(1)}`).join('; '),
    ];
  });
  return {
    title,
    columns: ['', 'records/s', 'to quiet', 'p50 ms', 'p99 ms', 'to quiet', 'max ms', 'errors', 'lasted s'],
    rows,
    note: `${note} Records of ${workload.size} B, ACK_ALL on three replicas. Records/s: ${callers} callers, each waits for its answer. Latency, from when a record was due until it is acknowledged: another run, ${perSecond} records/s. Lasted: at that rate, and with the callers.`,
  };
}
