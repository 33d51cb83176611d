/**
 * Spreads the wakeups of many streams over turns of the event loop, in order, so that other calls are served meanwhile. Unlike bulk
 * work, they run at once while there are few. The turns must stay short under any load, because Node accepts only one new connection in each.
 *
 * A subscription that has to wait for its turn finds more records when it comes, so an overloaded gateway sends larger batches.
 */
import { Ring } from '../collections/ring.ts';
import type { Clock } from '../ports/ports.ts';

/** The count also limits the work that the wakeups leave for later, such as Node's sending over HTTP/2. */
const perTurn = { wakeups: 64, ms: 1 };

export class Pacer {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #later: (run: () => void) => void;
  /** Each stream waits here at most once. */
  readonly #waiting = new Ring<() => void>(Number.MAX_SAFE_INTEGER);
  /** These are refilled only once one is used up, so that occasional wakeups need no further turn. */
  #leftWakeups = perTurn.wakeups;
  #leftMs = perTurn.ms;
  #isScheduled = false;

  constructor(clock: Pick<Clock, 'monotonicMs'>, later: (run: () => void) => void) {
    this.#clock = clock;
    this.#later = later;
  }

  get isBusy(): boolean {
    return this.#waiting.size > (this.#hasAllowance ? this.#leftWakeups : 0);
  }

  /** Runs `wake` after the caller has returned, in this turn or a later one. It must not throw. */
  run(wake: () => void): void {
    this.#waiting.push(wake);
    if (!this.#isScheduled) this.#schedule();
  }

  get #hasAllowance(): boolean {
    return this.#leftWakeups > 0 && this.#leftMs > 0;
  }

  #schedule(): void {
    this.#isScheduled = true;
    if (this.#hasAllowance) {
      void Promise.resolve().then(() => this.#runDue());
      return;
    }
    this.#later(() => {
      this.#leftWakeups = perTurn.wakeups;
      this.#leftMs = perTurn.ms;
      this.#runDue();
    });
  }

  #runDue(): void {
    const untilMs = this.#clock.monotonicMs() + this.#leftMs;
    while (this.#hasAllowance && this.#waiting.size > 0) {
      this.#waiting.shift()?.();
      this.#leftWakeups--;
      this.#leftMs = untilMs - this.#clock.monotonicMs();
    }
    this.#isScheduled = false;
    if (this.#waiting.size > 0) this.#schedule();
  }
}
