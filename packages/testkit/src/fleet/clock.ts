/**
 * The clock of a test cluster: the machine's time plus however far the test has advanced it. To the nodes, an advance
 * looks as if the machine had slept. Timers that became due fire immediately, and no node is considered dead as a
 * result.
 */
import { type Clock, DomainError, runningMs, type Timer, type Timers } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';

/**
 * The clock of a test cluster. It runs at normal speed and can be moved forward. Pass it to any other client, so that
 * its record timestamps match: `connect({ url: fleet.url, clock: fleet.clock })`.
 */
export interface FleetClock extends Clock, Timers {
  /**
   * Moves the clock forward by `ms` milliseconds and fires the timers that became due. The work that they start, such
   * as deleting expired records, finishes asynchronously. No broker is fenced because of the jump.
   *
   * @throws INVALID_REQUEST if `ms` is negative or not a whole number.
   * @example
   * fleet.clock.advance(2 * 86_400_000); // two days
   */
  advance(ms: number): void;
}

interface Pending {
  dueMs: number;
  timer: Timer;
  readonly isPeriodic: boolean;
  readonly run: () => void;
}

export class ShiftedClock implements FleetClock {
  #aheadMs = 0;
  readonly #pending = new Set<Pending>();

  monotonicMs(): number {
    return nodeClock.monotonicMs() + this.#aheadMs;
  }

  runningMs(): number {
    return runningMs(nodeClock) + this.#aheadMs;
  }

  wallMs(): number {
    return nodeClock.wallMs() + this.#aheadMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    const run = (): void => {
      this.#pending.delete(pending);
      callback();
    };
    const dueMs = this.monotonicMs() + delayMs;
    const pending: Pending = { dueMs, timer: nodeTimers.after(delayMs, run), isPeriodic: false, run };
    return this.#add(pending);
  }

  every(periodMs: number, callback: () => void): Timer {
    const run = (): void => {
      pending.dueMs = this.monotonicMs() + periodMs;
      callback();
    };
    const dueMs = this.monotonicMs() + periodMs;
    const pending: Pending = { dueMs, timer: nodeTimers.every(periodMs, run), isPeriodic: true, run };
    return this.#add(pending);
  }

  slice(): Promise<void> | undefined {
    return nodeTimers.slice?.();
  }

  skippedMs(): number {
    return this.#aheadMs;
  }

  advance(ms: number): void {
    if (!Number.isSafeInteger(ms) || ms < 0)
      throw new DomainError(
        'INVALID_REQUEST',
        `cannot advance the clock by ${ms} ms: expected a whole number of 0 or more`,
      );
    this.#aheadMs += ms;
    const nowMs = this.monotonicMs();
    for (const pending of [...this.#pending].sort((left, right) => left.dueMs - right.dueMs)) {
      // An earlier callback may have cancelled this timer.
      if (!this.#pending.has(pending)) continue;
      if (!pending.isPeriodic) pending.timer.cancel();
      if (pending.dueMs <= nowMs) pending.run();
      else if (!pending.isPeriodic) pending.timer = nodeTimers.after(pending.dueMs - nowMs, pending.run);
    }
  }

  #add(pending: Pending): Timer {
    this.#pending.add(pending);
    return {
      cancel: () => {
        pending.timer.cancel();
        this.#pending.delete(pending);
      },
    };
  }
}
