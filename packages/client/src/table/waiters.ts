/** A condition variable: callers wait until their condition holds, and whoever changes the state calls `check`. */

import type { Timers } from '@fleetmq/shared';
import { withDeadline } from '../rpc/retry.ts';

export class Waiters {
  readonly #timers: Timers;
  readonly #checks = new Set<() => void>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Rejects with the signal's reason if it aborts first. */
  async until(isMet: () => boolean, signal: AbortSignal): Promise<void> {
    if (!signal.aborted && isMet()) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const check = (): unknown => isMet() && resolve();
    this.#checks.add(check);
    try {
      await withDeadline(promise, 'waiting', this.#timers, { signal });
    } finally {
      this.#checks.delete(check);
    }
  }

  check(): void {
    for (const check of this.#checks) check();
  }
}
