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
    ...compilerFlags(),
    `--v8-pool-size=${Math.max(1, Math.min(4, availableParallelism() - 1))}`,
  ];
}

/**
 * A tight limit turns off V8's baseline compiler. V8 never discards that compiler's code, nor the bytecode that it came from, so
 * every function that has once been warm would keep both. Hot functions are still optimized.
 */
function compilerFlags(): string[] {
  const limitBytes = memoryLimitBytes() ?? Number.POSITIVE_INFINITY;
  return limitBytes < 512 * 2 ** 20 ? ['--no-sparkplug'] : [];
}
