/**
 * The heartbeats by which copies of a cluster, such as cloned VMs, find each other in the store that they share. A
 * coordinator notes each heartbeat on the brokers' disks before it writes it, so one that the disks lack was written by
 * another copy after they parted. Nothing here decides which copy is the original.
 */

export interface Heartbeat {
  readonly brokerId: number;
  /** A random ID of the process that wrote it. */
  readonly runId: string;
  /** It increases within a run. */
  readonly timeMs: number;
  /** The time until the run's next heartbeat, or 0 if this one only stands for a history that `resume` has replaced. */
  readonly periodMs: number;
}

/** The time of each run's latest heartbeat, by its ID. */
export type Runs = ReadonlyMap<string, number>;

/** A run that has written nothing for this many periods has stopped. */
export const silentPeriods = 2;
/** Short periods alone would let a brief stall pass for a stop. */
const silenceMinMs = 10_000;

export function formatHeartbeat({ brokerId, runId, timeMs, periodMs }: Heartbeat): string {
  return [brokerId, runId, timeMs, periodMs].join('-');
}

/** Returns undefined for any other name. */
export function parseHeartbeat(name: string): Heartbeat | undefined {
  const [, brokerId, runId, timeMs, periodMs] = /^(\d{1,10})-([0-9a-f]+)-(\d{1,15})-(\d{1,10})$/.exec(name) ?? [];
  if (runId === undefined) return undefined;
  return { brokerId: Number(brokerId), runId, timeMs: Number(timeMs), periodMs: Number(periodMs) };
}

export function isNoted({ runId, timeMs }: Heartbeat, runs: Runs): boolean {
  return timeMs <= (runs.get(runId) ?? -1);
}

/** Returns how long after this heartbeat its run counts as running. */
export function silenceMs({ periodMs }: Heartbeat): number {
  return periodMs === 0 ? 0 : Math.max(silentPeriods * periodMs, silenceMinMs);
}

/** A time far in the future comes from a wrong clock, and must not count as running until then. */
export function mayBeRunning(heartbeat: Heartbeat, nowMs: number): boolean {
  return Math.abs(nowMs - heartbeat.timeMs) < silenceMs(heartbeat);
}
