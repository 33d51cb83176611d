/** Lets callers wait until a condition holds. Code that changes a condition's inputs must call `look`. */
import type { Timers } from '@fleetmq/shared';

export interface Patience {
  readonly timers: Timers;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

export class ConditionWaiters {
  readonly #looks = new Set<() => void>();

  /** Resolves with whether `condition` became true before the timeout expired or the signal aborted. */
  wait(condition: () => boolean, { timers, timeoutMs, signal }: Patience): Promise<boolean> {
    if (condition()) return Promise.resolve(true);
    if (signal.aborted) return Promise.resolve(false);
    return new Promise((resolve) => {
      const end = (result: boolean): void => {
        this.#looks.delete(look);
        timer.cancel();
        signal.removeEventListener('abort', giveUp);
        resolve(result);
      };
      const look = (): void => {
        if (condition()) end(true);
      };
      const giveUp = (): void => end(false);
      const timer = timers.after(timeoutMs, giveUp);
      this.#looks.add(look);
      signal.addEventListener('abort', giveUp, { once: true });
    });
  }

  look(): void {
    for (const look of [...this.#looks]) look();
  }
}
