/**
 * Readers that have not shown yet that they read: a few at a time have a place, the others wait for one, so that hundreds that begin
 * together and take nothing hold up each other and nobody else. A place is left when its reader has taken something, and after
 * `placeMs` in any case: who comes behind readers that never read waits for a while, not for good.
 * Bounds: places; those who wait are subscriptions, whose number is bounded.
 */
import type { Timers } from '@fleetmq/shared';
import { Semaphore } from '../semaphore.ts';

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

  /** Resolves in its turn (owners take turns) with what leaves the place; doing that twice changes nothing. */
  enter(owner: object): Promise<() => void> {
    const { timers, placeMs } = this.#options;
    return new Promise((resolve) => {
      const stay = (): Promise<void> =>
        new Promise((end) => {
          const timer = timers.after(placeMs, end);
          resolve(() => {
            timer.cancel();
            end();
          });
        });
      void this.#places.run(stay, owner);
    });
  }
}
