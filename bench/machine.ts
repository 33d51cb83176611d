/** Describes the machine, and how much other load it had during a measurement. */
import { readFileSync, statfsSync } from 'node:fs';
import { cpus, loadavg, release, totalmem } from 'node:os';
import { ticksPerSecond } from './processes.ts';

export function describeMachine(): string {
  return `${cpus().length} x ${cpus()[0]?.model ?? 'unknown'}, ${Math.round(totalmem() / 2 ** 30)} GiB`;
}

export function describeKernel(): string {
  return `Linux ${release()}`;
}

/** The one-minute load average. */
export function loadNow(): number {
  return loadavg()[0] ?? 0;
}

/** An in-memory file system makes fsync free, which would invalidate every figure that depends on it. */
export function refuseMemoryFolder(folder: string): void {
  const memoryFileSystems = [0x0102_1994, 0x8584_58f6];
  if (memoryFileSystems.includes(statfsSync(folder).type)) {
    throw new Error(`${folder} lies in memory: name a folder on a disk with --folder`);
  }
}

/** The whole machine's CPU time since boot, in seconds. */
export interface MachineTime {
  readonly total: number;
  /** Time used by processes. */
  readonly busy: number;
  /** Time that the hypervisor gave to other machines. */
  readonly steal: number;
}

/** The values are NaN if /proc is unavailable. */
export function machineTime(): MachineTime {
  try {
    const [line = ''] = readFileSync('/proc/stat', 'utf8').split('\n');
    const [user = 0, nice = 0, system = 0, idle = 0, iowait = 0, irq = 0, softirq = 0, steal = 0] = line
      .split(/\s+/)
      .slice(1)
      .map((ticks) => Number(ticks) / ticksPerSecond);
    const busy = user + nice + system;
    return { total: busy + idle + iowait + irq + softirq + steal, busy, steal };
  } catch {
    return { total: Number.NaN, busy: Number.NaN, steal: Number.NaN };
  }
}

/** Fractions of the machine's CPU capacity, from 0 to 1. */
export interface Disturbance {
  /** Used by processes that have no part in the measurement. */
  readonly others: number;
  readonly steal: number;
}

/** `ownSeconds` is the CPU time of all the benchmark's processes over the same interval. */
export function disturbance(before: MachineTime, after: MachineTime, ownSeconds: number): Disturbance {
  const total = after.total - before.total;
  const others = Math.max(0, after.busy - before.busy - ownSeconds) / total;
  return { others, steal: (after.steal - before.steal) / total };
}

/** A figure is marked above this share, where other load matters more than normal run-to-run variation. */
const disturbedShare = 0.1;

export function isDisturbed({ others, steal }: Disturbance): boolean {
  return others + steal > disturbedShare;
}
