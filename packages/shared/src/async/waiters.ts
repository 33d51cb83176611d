/** Lets callers wait until a predicate holds. Code that changes a predicate's inputs must call `check`. */
import type { Timers } from '../ports/ports.ts';
import { whenAborted } from './when-aborted.ts';

export interface WaitLimits {
  readonly signal: AbortSignal;
  /** Both of these are needed for a timeout. */
  readonly timers?: Timers;
  readonly timeoutMs?: number;
}

export class Waiters {
  readonly #checks = new Set<() => void>();

  /** The owner must limit this. */
  get size(): number {
    return this.#checks.size;
  }

  /** Resolves with whether `isMet` returned true before the timeout expired or the signal aborted. It never rejects. */
  until(isMet: () => boolean, { signal, timers, timeoutMs }: WaitLimits): Promise<boolean> {
    if (isMet()) return Promise.resolve(true);
    if (signal.aborted) return Promise.resolve(false);
    return new Promise((resolve) => {
      const end = (result: boolean): void => {
        this.#checks.delete(check);
        timer?.cancel();
        stopListening();
        resolve(result);
      };
      const check = (): void => {
        if (isMet()) end(true);
      };
      const timer = timeoutMs === undefined ? undefined : timers?.after(timeoutMs, () => end(false));
      const stopListening = whenAborted(signal, () => end(false));
      this.#checks.add(check);
    });
  }

  check(): void {
    for (const check of this.#checks) check();
  }
}
