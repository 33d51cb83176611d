/** Connects the memory budget to a real process: its memory limit, V8's heap and collector, and its metrics. */
import { setFlagsFromString } from 'node:v8';
import { MemoryBudget, MemoryGovernor, memoryReserveOf } from '@fleetmq/shared';
import type { MetricsRegistry } from '../ops/metrics.ts';
import { nodeClock } from '../ports/node-clock.ts';
import { collect } from './collector.ts';
import { memoryLimit, usedBytesOf } from './host-memory.ts';
import { heapLimitBytes } from './host-usage.ts';
import { anonymousBytes } from './memory-guard.ts';
import { scaleToMemory } from './memory-limit.ts';

/** What an idle single node takes of a memory limit, including its code. */
export const idleBytes = 96 * 2 ** 20;
const idleHeapBytes = 64 * 2 ** 20;
/** The counts are estimates, and V8 spends most of its time collecting once its heap is nearly full. */
const heapShare = 3 / 4;
const unlimitedCheckMs = 250;
/**
 * By default, V8 lets its heap grow to four times the live size before a full collection, and a busy process never returns
 * that memory. Closed HTTP/2 streams live until then (`closed-stream.ts` in `@fleetmq/rpc`), so unary calls fill all of it.
 * With half as much, the buffers that a burst of load needs after a pause are enough to start a collection.
 */
export function heapGrowthFlag(): string {
  return `--heap-growing-percent=${scaleToMemory(100, 50)}`;
}

/** The budget lasts as long as the process. */
export function startProcessBudget(isExplicit: (setting: string) => boolean): MemoryBudget {
  const limit = memoryLimit() ?? { bytes: Number.POSITIVE_INFINITY };
  const limitBytes = limit.bytes;
  const isLimited = Number.isFinite(limitBytes);
  const budget = new MemoryBudget({
    // The other half of a limit is for buffers and garbage.
    heapBytes: Math.min(heapShare * (heapLimitBytes() - idleHeapBytes), (limitBytes - idleBytes) / 2),
    cacheMarginBytes: 1.5 * memoryReserveOf(limitBytes),
    isExplicit,
  });
  const usedBytes = (): number => usedBytesOf(limit, anonymousBytes(process.pid));
  const governor = new MemoryGovernor(budget, limitBytes, { clock: nodeClock, usedBytes, saveMemory, collect });
  const check = (): void => {
    if (isLimited) governor.check();
    budget.shrinkCaches();
    schedule();
  };
  const schedule = (): void => void setTimeout(check, isLimited ? governor.delayMs : unlimitedCheckMs).unref();
  schedule();
  return budget;
}

export function addBudgetMetric(metrics: MetricsRegistry, budget: MemoryBudget | undefined): void {
  const help =
    "The estimated memory of each use of the process's budget, by kind: needed or cached. On a single node, both services report all uses.";
  metrics.sampled({ name: 'fleetmq_memory_budget_bytes', help, labels: ['use', 'kind'], seriesMax: 32 }, () =>
    (budget?.usage() ?? []).map(({ name, kind, bytes }) => ({ labels: [name, kind], value: bytes })),
  );
}

function saveMemory(isSaving: boolean): void {
  setFlagsFromString(isSaving ? '--heap-growing-percent=15' : heapGrowthFlag());
  // This also compacts the pages that are partly empty.
  setFlagsFromString(isSaving ? '--memory-saver-mode' : '--no-memory-saver-mode');
}
