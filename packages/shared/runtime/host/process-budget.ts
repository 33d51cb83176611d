/** Sizes the memory budget of a real process from its cgroup or machine, and from V8's heap limit. */
import { totalmem } from 'node:os';
import { MemoryBudget } from '@fleetmq/shared/internal';
import { memoryLimitBytes } from '../memory-limit.ts';
import { heapLimitBytes } from './host-usage.ts';

/** What an idle single node takes of a memory limit, including its code. */
export const idleBytes = 96 * 2 ** 20;
const idleHeapBytes = 48 * 2 ** 20;
/** The counts are estimates, and V8 spends most of its time collecting once its heap is nearly full. */
const heapShare = 3 / 4;
const shrinkMs = 250;

/** The budget lasts as long as the process. */
export function startProcessBudget(isExplicit: (setting: string) => boolean): MemoryBudget {
  const budget = new MemoryBudget({
    totalBytes: Math.max(0, (memoryLimitBytes() ?? totalmem()) - idleBytes),
    heapBytes: Math.max(0, heapShare * (heapLimitBytes() - idleHeapBytes)),
    isExplicit,
  });
  setInterval(() => budget.shrinkCaches(), shrinkMs).unref();
  return budget;
}
