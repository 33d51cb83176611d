/** Reads a process's resource usage from the Linux kernel. On other systems, the figures are NaN. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';

interface Process {
  readonly pid: number;
}

const ticksPerSecond = 100;

/**
 * User and system CPU seconds of all threads since the process started, including those of its descendants. A server
 * checks schemas and runs queries in child processes.
 */
export function cpuSeconds({ pid }: Process): number {
  // The kernel includes a child in its parent's figures only after that child has exited.
  const ownSeconds = secondsIn(readProcFile(`${pid}/stat`), 4);
  const ofChildren = childrenOf(pid).map(cpuSeconds);
  return ofChildren.filter(Number.isFinite).reduce((sum, seconds) => sum + seconds, ownSeconds);
}

/** Only the children that the main thread has started, which is where Node's servers start theirs. */
function childrenOf(pid: number): Process[] {
  const pids = readProcFile(`${pid}/task/${pid}/children`).match(/\d+/g) ?? [];
  return pids.map((each) => ({ pid: Number(each) }));
}

/** The CPU seconds of HotSpot's compiler threads, which is 0 unless a process is a JVM. */
export function compilerSeconds(processes: readonly Process[]): number {
  return processes
    .flatMap(({ pid }) => readdirSync(`/proc/${pid}/task`).map((thread) => readProcFile(`${pid}/task/${thread}/stat`)))
    .filter((stat) => /\(C[12] Compiler/.test(stat))
    .reduce((sum, stat) => sum + secondsIn(stat, 2), 0);
}

/** Returns an empty string if the process or thread has exited. */
function readProcFile(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8');
  } catch {
    return '';
  }
}

/** Adds up the first `count` of utime, stime, cutime and cstime. */
function secondsIn(stat: string, count: number): number {
  if (stat === '') return Number.NaN;
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields.slice(11, 11 + count).reduce((sum, field) => sum + Number(field), 0) / ticksPerSecond;
}

export function totalCpuSeconds(processes: readonly Process[]): number {
  return processes.reduce((sum, each) => sum + cpuSeconds(each), 0);
}

/** The bytes that a process has written to files on disks since it started. */
export function writtenBytes({ pid }: Process): number {
  try {
    return Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]);
  } catch {
    return Number.NaN;
  }
}

/** The peak resident memory (VmHWM) since the process started or `forgetPeak` was called. */
export function peakMb(process: Process): number {
  return statusMb(process, /VmHWM:\s+(\d+) kB/);
}

export function residentMb(process: Process): number {
  return statusMb(process, /VmRSS:\s+(\d+) kB/);
}

function statusMb({ pid }: Process, field: RegExp): number {
  try {
    return (Number(field.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) * 1024) / 1e6;
  } catch {
    return Number.NaN;
  }
}

/** Resets the peak to the current usage. Does nothing if that is not permitted. */
export function forgetPeak({ pid }: Process): void {
  try {
    writeFileSync(`/proc/${pid}/clear_refs`, '5');
  } catch {
    // The peak then covers the process's whole lifetime.
  }
}

const children = new Set<Process>();

/** Registers a child to be killed when this process exits, until `forgetChild` is called. */
export function rememberChild(child: Process): void {
  children.add(child);
}

export function forgetChild(child: Process): void {
  children.delete(child);
}

export function endChildren(): void {
  for (const { pid } of children) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // The child has already exited.
    }
  }
}

/** Only the processes that `start` spawns inherit the options, so a profiler does not slow clients and baselines. */
export async function withNodeOptions<Result>(options: string, start: () => Promise<Result>): Promise<Result> {
  const inherited = process.env['NODE_OPTIONS'] ?? '';
  process.env['NODE_OPTIONS'] = `${inherited} ${options}`.trim();
  try {
    return await start();
  } finally {
    process.env['NODE_OPTIONS'] = inherited;
  }
}
