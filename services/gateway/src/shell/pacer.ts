/** Spreads the wakeups of many subscriptions over turns of the event loop, in order, so that other calls are served meanwhile. */

/** Sending a small response to this many takes a few milliseconds. */
const wakeupsPerTurn = 64;

export class Pacer {
  readonly #later: (run: () => void) => void;
  readonly #waiting: (() => void)[] = [];
  /** It is refilled only once it is used up, so that occasional wakeups need no further turn. */
  #allowance = wakeupsPerTurn;
  #isScheduled = false;

  constructor(later: (run: () => void) => void) {
    this.#later = later;
  }

  get isBusy(): boolean {
    return this.#waiting.length > this.#allowance;
  }

  /** Runs `wake` after the caller has returned, in this turn or a later one. It must not throw. */
  run(wake: () => void): void {
    this.#waiting.push(wake);
    if (!this.#isScheduled) this.#schedule();
  }

  #schedule(): void {
    this.#isScheduled = true;
    if (this.#allowance > 0) {
      queueMicrotask(() => this.#runDue());
      return;
    }
    this.#later(() => {
      this.#allowance = wakeupsPerTurn;
      this.#runDue();
    });
  }

  #runDue(): void {
    const due = this.#waiting.splice(0, this.#allowance);
    this.#allowance -= due.length;
    for (const wake of due) wake();
    this.#isScheduled = false;
    if (this.#waiting.length > 0) this.#schedule();
  }
}

/** Returns when a heartbeat is due. It is slightly early, so that many are sent together: waking the process for each costs more. */
export function nextHeartbeatAtMs(nowMs: number, intervalMs: number): number {
  const stepMs = Math.ceil(intervalMs / 40);
  return Math.floor((nowMs + intervalMs) / stepMs) * stepMs;
}
