/** Decides the options that Node and the allocators read only when a service's process starts. They follow the memory limit. */
import { availableParallelism } from 'node:os';
import { allocatorEnvironment, semiSpaceFlag } from './memory-limit.ts';

/** With its default of four threads, Node syncs only four files at a time, and a broker may be writing to thousands. */
export function startupEnvironment(): Record<string, string> {
  return { UV_THREADPOOL_SIZE: '16', ...allocatorEnvironment() };
}

/** The reasons for these are in docs/operating/deployment.md, "Process settings". */
export function startupNodeFlags(): string[] {
  return [
    '--disable-warning=ExperimentalWarning',
    semiSpaceFlag(),
    `--v8-pool-size=${Math.max(1, Math.min(4, availableParallelism() - 1))}`,
  ];
}
