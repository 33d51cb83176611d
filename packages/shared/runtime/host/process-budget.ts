/** Connects the memory budget to a real process: its cgroup's limit, V8's heap and collector, and its metrics. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { MemoryBudget, MemoryGovernor, memoryReserveOf } from '@fleetmq/shared/internal';
import { anonymousBytes } from '../memory-guard.ts';
import { memoryLimitBytes } from '../memory-limit.ts';
import { nodeClock } from '../node-clock.ts';
import type { MetricsRegistry } from '../ops/metrics.ts';
import { heapLimitBytes } from './host-usage.ts';

/** What an idle single node takes of a memory limit, including its code. */
export const idleBytes = 96 * 2 ** 20;
const idleHeapBytes = 64 * 2 ** 20;
/** The counts are estimates, and V8 spends most of its time collecting once its heap is nearly full. */
const heapShare = 3 / 4;
const checkMs = { limited: 100, unlimited: 250 };

let gc: (() => void) | undefined;

/** The budget lasts as long as the process. */
export function startProcessBudget(isExplicit: (setting: string) => boolean): MemoryBudget {
  const limitBytes = memoryLimitBytes() ?? Number.POSITIVE_INFINITY;
  const isLimited = Number.isFinite(limitBytes);
  const budget = new MemoryBudget({
    // The other half of a limit is for buffers and garbage.
    heapBytes: Math.min(heapShare * (heapLimitBytes() - idleHeapBytes), (limitBytes - idleBytes) / 2),
    cacheMarginBytes: 1.5 * memoryReserveOf(limitBytes),
    isExplicit,
  });
  const usedBytes = (): number => anonymousBytes(process.pid);
  const governor = new MemoryGovernor(budget, limitBytes, { clock: nodeClock, usedBytes, collect });
  const check = (): void => {
    if (isLimited) governor.check();
    budget.shrinkCaches();
  };
  setInterval(check, isLimited ? checkMs.limited : checkMs.unlimited).unref();
  return budget;
}

export function addBudgetMetric(metrics: MetricsRegistry, budget: MemoryBudget | undefined): void {
  const help = "The estimated memory of each use of the process's budget.";
  metrics.sampled({ name: 'fleetmq_memory_budget_bytes', help, labels: ['use', 'kind'], seriesMax: 32 }, () =>
    (budget?.usage() ?? []).map(({ name, kind, bytes }) => ({ labels: [name, kind], value: bytes })),
  );
}

/** The flavor `last-resort` would free a little more, but takes several times as long. */
function collect(): void {
  if (gc === undefined) {
    setFlagsFromString('--expose-gc');
    gc = runInNewContext('gc') as () => void;
  }
  gc();
}
