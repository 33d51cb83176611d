/** Decides the options that Node and the allocators read only when a service's process starts. They follow the memory limit. */
import { availableParallelism } from 'node:os';
import { allocatorEnvironment, memoryLimitBytes, semiSpaceFlag } from './memory-limit.ts';

/** With its default of four threads, Node syncs only four files at a time, and a broker may be writing to thousands. */
export function startupEnvironment(): Record<string, string> {
  return { UV_THREADPOOL_SIZE: '16', ...allocatorEnvironment() };
}

/** The reasons for these are in docs/operating/deployment.md, "Process settings". */
export function startupNodeFlags(): string[] {
  return [
    '--disable-warning=ExperimentalWarning',
    semiSpaceFlag(),
    ...tightLimitFlags(memoryLimitBytes()),
    `--v8-pool-size=${Math.max(1, Math.min(4, availableParallelism() - 1))}`,
  ];
}

/** Returns the V8 flags that trade some speed for memory, if the limit is below 512 MiB. */
export function tightLimitFlags(limitBytes: number | undefined): string[] {
  if (limitBytes === undefined || limitBytes >= 512 * 2 ** 20) return [];
  return [
    // V8 keeps the baseline compiler's code, and the bytecode that it came from, for every function that has once been warm.
    '--no-sparkplug',
    // While V8 marks incrementally, it lets the young generation grow far past its limit instead of collecting it.
    '--no-incremental-marking',
  ];
}
