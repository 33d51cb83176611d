/**
 * Gives up leadership when the leader's disk hangs. The other controllers can commit without it, but it applies only
 * entries that are on its own disk, so no command would complete. Heartbeats need no disk, so no other controller would
 * start an election either.
 */

import type { Clock, Logger, Timers } from '@fleetmq/shared';
import { SupervisedTask } from '@fleetmq/shared';

export interface DiskStallWatchOptions {
  /** How long the in-flight write has taken so far. */
  readonly writeMs: () => number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Transfers leadership if this node is the leader. */
  readonly handOver: () => Promise<unknown>;
}

/** A healthy disk never takes this long, however busy it is. */
const patienceMs = 5_000;

export function watchForDiskStall({ writeMs, handOver, clock, timers, logger }: DiskStallWatchOptions): Disposable {
  const task = new SupervisedTask({ name: 'watching the disk for a stall', clock, logger }, async () => {
    if (writeMs() < patienceMs) return;
    logger.warn({ writeMs: writeMs() }, 'disk not responding');
    await handOver();
  });
  task.start({ timers, delayMs: 1_000 });
  return { [Symbol.dispose]: () => void task.stop() };
}
