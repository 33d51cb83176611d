/**
 * Runs a simulation one event at a time, letting every promise that follows from an event settle before the next.
 *
 * Simulated code waits only on virtual events, so once the microtasks have run, nothing can happen until the next
 * event. It must not use real timers, I/O or threads, which are not repeatable. Where available, microtasks are drained
 * with the function that Node itself calls between callbacks. One event loop turn per event has the same effect at
 * several times the cost.
 */
import { assert } from '@fleetmq/shared';
import { VirtualTime } from './clock.ts';

/** The number of events per event loop turn. Yielding lets the real process handle signals and output. */
const eventsPerTurn = 2_000;

/** More events than this at one virtual instant indicate an infinite loop. */
const eventsPerMomentMax = 200_000;

const runMicrotasks = (process as { _tickCallback?: () => void })._tickCallback?.bind(process);

export class Scheduler {
  readonly time: VirtualTime = new VirtualTime();
  readonly #triggers = new Map<() => boolean, () => void>();
  #events = 0;
  #momentMs = -1;
  #eventsOfMoment = 0;

  get events(): number {
    return this.#events;
  }

  /** Resolves at the first virtual instant at which `holds` is true between two events. */
  when(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => this.#triggers.set(holds, resolve));
  }

  /**
   * Runs until `untilMs`, or until `check` returns true, and returns whether it did. `check` is called after every
   * event. An exception from an event or from `check` ends the run.
   */
  async run(untilMs: number, check: () => boolean): Promise<boolean> {
    for (;;) {
      // This also covers any microtasks that the previous turn left pending.
      if (check()) return true;
      const outcome = await new Promise<'found' | 'time' | 'turn'>((resolve, reject) => {
        // This callback runs outside any microtask, so each event's microtasks can be drained completely.
        setImmediate(() => {
          try {
            resolve(this.#runTurn(untilMs, check));
          } catch (error) {
            reject(error);
          }
        });
      });
      if (outcome !== 'turn') return outcome === 'found';
    }
  }

  #runTurn(untilMs: number, check: () => boolean): 'found' | 'time' | 'turn' {
    const count = runMicrotasks === undefined ? 1 : eventsPerTurn;
    for (let position = 0; position < count; position++) {
      if (this.#triggers.size > 0) this.#fireTriggers();
      const run = this.time.next(untilMs);
      if (run === undefined) return 'time';
      this.#count();
      run();
      if (runMicrotasks === undefined) break;
      runMicrotasks();
      if (check()) return 'found';
    }
    return 'turn';
  }

  #fireTriggers(): void {
    for (const [holds, resolve] of this.#triggers) {
      if (!holds()) continue;
      this.#triggers.delete(holds);
      this.time.after(0, resolve);
    }
  }

  #count(): void {
    this.#events++;
    this.#eventsOfMoment = this.time.nowMs === this.#momentMs ? this.#eventsOfMoment + 1 : 0;
    this.#momentMs = this.time.nowMs;
    assert(this.#eventsOfMoment < eventsPerMomentMax, () => `virtual time is stuck at ${this.#momentMs} ms`);
  }
}
