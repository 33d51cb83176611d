/**
 * Copies of a cluster, such as cloned VMs, find each other through the heartbeats that they write to their shared
 * store. The coordinator records each heartbeat on the brokers' disks before it writes it. A heartbeat that is in the
 * store but not on the disks was therefore written by another copy, after the disks were copied.
 *
 * For example, if a VM is cloned at 10:00 and the original writes a heartbeat at 10:05, the clone finds that heartbeat
 * in the store and has no record of it. Nothing here decides which of the two is the original.
 */

export interface Heartbeat {
  readonly brokerId: number;
  /** A random ID of the process that wrote the heartbeat. A run is the sequence of heartbeats with the same ID. */
  readonly runId: string;
  /** The wall-clock time of the heartbeat, which always increases within a run. */
  readonly timeMs: number;
  /**
   * The time until the run's next heartbeat. It is 0 if `backup resume` wrote the heartbeat on behalf of another
   * cluster, before replacing that cluster's backup.
   */
  readonly periodMs: number;
}

/** The time of each run's latest heartbeat, by run ID. */
export type Runs = ReadonlyMap<string, number>;

/** The number of periods without a heartbeat after which a run counts as stopped. */
export const silentPeriods = 2;
/** The shortest silence that counts as a stop. With a short period, a brief stall would otherwise look like one. */
const silenceMinMs = 10_000;

export function formatHeartbeat({ brokerId, runId, timeMs, periodMs }: Heartbeat): string {
  return [brokerId, runId, timeMs, periodMs].join('-');
}

/** Parses the name of a heartbeat object, and returns undefined for any other name. */
export function parseHeartbeat(name: string): Heartbeat | undefined {
  const [, brokerId, runId, timeMs, periodMs] = /^(\d{1,10})-([0-9a-f]+)-(\d{1,15})-(\d{1,10})$/.exec(name) ?? [];
  if (runId === undefined) return undefined;
  return { brokerId: Number(brokerId), runId, timeMs: Number(timeMs), periodMs: Number(periodMs) };
}

/** Returns whether the brokers' disks, from which `runs` was read, have a record of this heartbeat. */
export function isNoted({ runId, timeMs }: Heartbeat, runs: Runs): boolean {
  return timeMs <= (runs.get(runId) ?? -1);
}

/**
 * Returns how long after this heartbeat its run still counts as running. A period of 10 minutes gives two periods, or
 * 20 minutes.
 */
export function silenceMs({ periodMs }: Heartbeat): number {
  return periodMs === 0 ? 0 : Math.max(silentPeriods * periodMs, silenceMinMs);
}

/**
 * Returns whether the heartbeat's run may still be running. A heartbeat dated far in the future comes from a wrong
 * clock, so it does not count until that date is near.
 */
export function mayBeRunning(heartbeat: Heartbeat, nowMs: number): boolean {
  return Math.abs(nowMs - heartbeat.timeMs) < silenceMs(heartbeat);
}
