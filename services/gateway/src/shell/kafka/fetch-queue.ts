/**
 * Queues the fetches of connections that are reading a backlog. If hundreds of them ran at once, the response memory of
 * the broker and the gateway would fill up, and most records would be read and transcoded only to be dropped.
 *
 * A queued fetch does not long-poll, so consumers that have caught up hold no permits. Each connection has at most one
 * request in the queue.
 */
import { Semaphore, type Timers } from '@fleetmq/shared';

const permits = 8;
/** A fetch gives up its permit after this time, so that a broker that hangs does not delay the fetches from others. */
const holdMaxMs = 250;

export class FetchQueue {
  /** Compression shares four threads with file I/O, which must not wait for it. */
  readonly compressions: Semaphore = new Semaphore(2);
  readonly #semaphore = new Semaphore(permits);
  readonly #timers: Timers;
  /** The fetches that hold a permit. */
  #running = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Whether so many fetches are running that reading ahead would only delay them. */
  get isBusy(): boolean {
    return this.#running >= permits / 2;
  }

  run<Result>(fetch: () => Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      void this.#semaphore.run(() =>
        new Promise<void>((release) => {
          this.#running++;
          const timer = this.#timers.after(holdMaxMs, release);
          void fetch()
            .then(resolve, reject)
            .finally(() => {
              timer.cancel();
              release();
            });
        }).then(() => this.#running--),
      );
    });
  }
}
