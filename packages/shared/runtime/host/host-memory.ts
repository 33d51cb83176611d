/**
 * Decides which memory limit a process has: the one that its configuration states, or else the smallest of its cgroups' limits
 * and the machine's memory. Finding or measuring a limit must never fail, and a large machine without a limit must have none.
 *
 * A service states its limit only after its modules have loaded, so no module may keep a size that it computed while loading.
 */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { cgroupsOf, cgroupUsedBytes, numberIn, type ReadText } from './system-files.ts';

/** The full sizes of buffers and caches fit this limit. */
export const ampleBytes = 2 * 2 ** 30;

export interface MemoryLimit {
  readonly bytes: number;
  /** Measures what all processes take of a limit that others share. Without it, the process has the limit to itself. */
  readonly sharedUsedBytes?: () => number;
}

export interface Host {
  readonly read: ReadText;
  readonly physicalBytes: number;
}

/** From this size on, a machine's memory alone is no limit. */
const largeMachineBytes = 4 * 2 ** 30;
/** Worker threads inherit environment data. */
const statedKey = 'fleetmq.memoryLimitBytes';

let hostLimits: readonly MemoryLimit[] | undefined;

export function stateMemoryLimit(bytes: number): void {
  setEnvironmentData(statedKey, bytes);
}

export function statedMemoryLimit(): MemoryLimit | undefined {
  const bytes = getEnvironmentData(statedKey);
  return typeof bytes === 'number' ? { bytes } : undefined;
}

export function memoryLimit(): MemoryLimit | undefined {
  return statedMemoryLimit() ?? detectedMemoryLimit();
}

export function detectedMemoryLimit(): MemoryLimit | undefined {
  const host = { read: readIfPossible, physicalBytes: totalmem() };
  hostLimits ??= cgroupLimits(host.read);
  // Node adds the soft limit of a cgroup of version 1, and the process's resource limits.
  return smallestLimit([{ bytes: process.constrainedMemory() }, ...hostLimits], host);
}

/** Returns a limit for each cgroup, which may be infinite. The process's own comes first, so that it wins a tie. */
export function cgroupLimits(read: ReadText): MemoryLimit[] {
  const directories = cgroupsOf('memory', read);
  const own = directories.slice(-1).map((directory) => ({ bytes: limitOf(directory, read) }));
  const ancestors = directories.slice(0, -1).map((directory) => ({
    bytes: limitOf(directory, read),
    sharedUsedBytes: () => cgroupUsedBytes(directory, read),
  }));
  return [...own, ...ancestors, { bytes: inheritedLimit(directories, read) }];
}

export function smallestLimit(candidates: readonly MemoryLimit[], host: Host): MemoryLimit | undefined {
  const limits = candidates.filter(({ bytes }) => isLimit(bytes));
  const machine = { bytes: host.physicalBytes, sharedUsedBytes: () => machineUsedBytes(host) };
  const isSmallMachine = machine.bytes < largeMachineBytes;
  if (isLimit(machine.bytes) && (isSmallMachine || limits.length > 0)) limits.push(machine);
  return limits.sort((left, right) => left.bytes - right.bytes)[0];
}

/** Returns how much of the limit is taken, given what this process uses. */
export function usedBytesOf(limit: MemoryLimit, ownBytes: number): number {
  return Math.max(ownBytes, limit.sharedUsedBytes?.() ?? 0);
}

/** The absence of a limit appears as 0 or as a huge number. */
function isLimit(bytes: number): boolean {
  return bytes > 0 && Number.isSafeInteger(bytes);
}

/** The kernel throttles a cgroup above `memory.high`, so that counts as a limit too. */
function limitOf(directory: string, read: ReadText): number {
  const values = ['max', 'high', 'limit_in_bytes'].map((name) => numberIn(read(`${directory}/memory.${name}`)));
  return Math.min(...values.filter(isLimit));
}

/** Only version 1 reveals the limit of an ancestor that a container cannot see. What the others use of it remains unknown. */
function inheritedLimit(directories: readonly string[], read: ReadText): number {
  const innermost = directories.findLast((directory) => read(`${directory}/memory.limit_in_bytes`) !== undefined);
  if (innermost === undefined) return Number.POSITIVE_INFINITY;
  return numberIn(read(`${innermost}/memory.stat`), /^hierarchical_memory_limit (\d+)/m);
}

/** The kernel can move other processes to swap, so free swap counts as available. */
function machineUsedBytes({ read, physicalBytes }: Host): number {
  const info = read('/proc/meminfo');
  if (!info?.includes('MemAvailable:')) return 0;
  const availableKiB = numberIn(info, /^MemAvailable: +(\d+)/m) + numberIn(info, /^SwapFree: +(\d+)/m);
  return physicalBytes - 1024 * availableKiB;
}

/** Timers measure memory, and must survive even a lack of file descriptors. */
function readIfPossible(path: string): string | undefined {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return undefined;
  }
}
