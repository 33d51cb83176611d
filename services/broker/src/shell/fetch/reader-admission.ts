/**
 * Admits new subscriptions a few at a time until they have shown that they read, so that hundreds that start together
 * and then stall delay only other new ones. A reader frees its slot when it has consumed a response, or after
 * `placeMs`, so no reader waits forever. The limit on subscriptions also limits how many can wait here.
 *
 * One slot takes the newest reader instead of the oldest, so a reader that arrives after such a crowd does not wait for it.
 */
import { Semaphore, type Timer, type Timers } from '@fleetmq/shared';

export interface ReaderAdmissionOptions {
  readonly timers: Timers;
  /** At least 2. */
  readonly placesMax: number;
  readonly placeMs: number;
}

type Waiter = (leave: () => void) => void;

export class ReaderAdmission {
  readonly #options: ReaderAdmissionOptions;
  readonly #oldestFirst: Semaphore;
  readonly #waiting: Waiter[] = [];
  #isAdmittingNewest = false;

  constructor(options: ReaderAdmissionOptions) {
    this.#options = options;
    this.#oldestFirst = new Semaphore(options.placesMax - 1);
  }

  /** Resolves once a slot is free, with an idempotent function that releases it. Waiting owners take turns. */
  enter(owner: object): Promise<() => void> {
    return new Promise((waiter) => {
      this.#waiting.push(waiter);
      void this.#oldestFirst.run(() => this.#admit(this.#waiting.indexOf(waiter)), owner);
      if (!this.#isAdmittingNewest) void this.#admitNewest();
    });
  }

  async #admitNewest(): Promise<void> {
    this.#isAdmittingNewest = true;
    while (this.#waiting.length > 0) await this.#admit(this.#waiting.length - 1);
    this.#isAdmittingNewest = false;
  }

  /** Resolves when the slot is free again. An index of -1 means that another slot has taken the reader. */
  #admit(index: number): Promise<void> {
    const { timers, placeMs } = this.#options;
    return new Promise((end) => {
      if (index < 0) return end();
      let timer: Timer | undefined = timers.after(placeMs, end);
      this.#waiting.splice(index, 1)[0]?.(() => {
        // A subscription calls this for every response, and resolving a promise again is slow in Node.
        if (timer === undefined) return;
        timer.cancel();
        timer = undefined;
        end();
      });
    });
  }
}
