/** Starts and undoes faults at random times, until everything is healed. */

import { exponential } from '@fleetmq/faults/harness';
import type { Random } from '@fleetmq/shared';
import type { RunWorld, WorldSeed } from './run-world.ts';

interface FaultSeed extends WorldSeed {
  /** The mean interval between faults. */
  readonly faultEveryMs: number;
  /** The mean duration of a temporary fault. */
  readonly faultLastsMs: number;
}

export class FaultTimes {
  readonly #world: RunWorld<FaultSeed>;
  readonly #random: Random;
  #isOver = false;

  constructor(world: RunWorld<FaultSeed>, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  /** Injects faults repeatedly, the first no later than `firstByMs`. */
  start(firstByMs: number, inject: () => void): void {
    this.#next(Math.min(firstByMs, this.exponential(this.#world.seed.faultEveryMs)), inject);
  }

  /** Stops injecting faults. The caller must undo those that are still active. */
  end(): void {
    this.#isOver = true;
  }

  undoLater(undo: () => void): void {
    this.after(this.#lasts(), undo);
  }

  /**
   * Restarts a node after a random outage, or immediately if healing has begun. Healing cannot start a node that is
   * still in a controlled stop, and the liveness deadlines assume that no outage begins after it.
   */
  restartLater(start: () => void): void {
    this.#world.scheduler.time.after(this.#isOver ? 0 : this.#lasts(), start);
  }

  healLater(): void {
    this.undoLater(() => this.#world.network.healAll());
  }

  /** Schedules `run`, which is skipped if the fault phase has ended by then. */
  after(delayMs: number, run: () => void): void {
    this.#world.scheduler.time.after(delayMs, () => {
      if (!this.#isOver) run();
    });
  }

  #lasts(): number {
    return this.exponential(this.#world.seed.faultLastsMs);
  }

  exponential(meanMs: number): number {
    return exponential(this.#random, meanMs);
  }

  #next(delayMs: number, inject: () => void): void {
    this.after(delayMs, () => {
      inject();
      this.#next(this.exponential(this.#world.seed.faultEveryMs), inject);
    });
  }
}
