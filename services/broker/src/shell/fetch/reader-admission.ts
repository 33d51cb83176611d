/**
 * Admits new subscriptions a few at a time until they have shown that they read, so that hundreds that start together
 * and then stall delay only other new ones. A reader frees its slot when it has consumed a response, or after
 * `placeMs`, so no reader waits forever. The limit on subscriptions also limits how many can wait here.
 */
import { Semaphore, type Timer, type Timers } from '@fleetmq/shared';

export interface ReaderAdmissionOptions {
  readonly timers: Timers;
  readonly placesMax: number;
  readonly placeMs: number;
}

export class ReaderAdmission {
  readonly #options: ReaderAdmissionOptions;
  readonly #places: Semaphore;

  constructor(options: ReaderAdmissionOptions) {
    this.#options = options;
    this.#places = new Semaphore(options.placesMax);
  }

  /** Resolves once a slot is free, with an idempotent function that releases it. Waiting owners take turns. */
  enter(owner: object): Promise<() => void> {
    const { timers, placeMs } = this.#options;
    return new Promise((resolve) => {
      const stay = (): Promise<void> =>
        new Promise((end) => {
          let timer: Timer | undefined = timers.after(placeMs, end);
          resolve(() => {
            // A subscription calls this for every response, and resolving a promise again is slow in Node.
            if (timer === undefined) return;
            timer.cancel();
            timer = undefined;
            end();
          });
        });
      void this.#places.run(stay, owner);
    });
  }
}
