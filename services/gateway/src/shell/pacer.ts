/** Spreads the wakeups of many subscriptions over turns of the event loop, in order, so that other calls are served meanwhile. */

/** Sending a small response to this many takes a few milliseconds. */
const wakeupsPerTurn = 64;

export class Pacer {
  readonly #later: (run: () => void) => void;
  readonly #waiting: (() => void)[] = [];
  /** It is refilled only once it is used up, so that occasional wakeups schedule nothing. */
  #allowance = wakeupsPerTurn;

  constructor(later: (run: () => void) => void) {
    this.#later = later;
  }

  get isBusy(): boolean {
    return this.#waiting.length > 0;
  }

  /** Runs `wake` now or in a later turn. It must not throw. */
  run(wake: () => void): void {
    if (this.#allowance-- > 0) wake();
    else if (this.#waiting.push(wake) === 1) this.#later(() => this.#runTurn());
  }

  #runTurn(): void {
    const due = this.#waiting.splice(0, wakeupsPerTurn);
    this.#allowance = wakeupsPerTurn - due.length;
    if (this.isBusy) this.#later(() => this.#runTurn());
    for (const wake of due) wake();
  }
}

/** Returns when a heartbeat is due. It is slightly early, so that many are sent together: waking the process for each costs more. */
export function nextHeartbeatAtMs(nowMs: number, intervalMs: number): number {
  const stepMs = Math.ceil(intervalMs / 40);
  return Math.floor((nowMs + intervalMs) / stepMs) * stepMs;
}
