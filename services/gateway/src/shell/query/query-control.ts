/** Holds the caller's requests to a running query, which applies them between two results. */

import type { RawContext } from '@fleetmq/rpc';
import { DomainError, pause, type Timers, whenAborted } from '@fleetmq/shared';

/** How long a query that is paused or stopped, or a stream without a query, waits for its caller. */
const idleMaxMs = 5 * 60_000;

export class QueryControl {
  readonly id: string;
  isPaused = false;
  /** Whether a query that stops at a limit waits for `more`. */
  staysOpen: boolean;
  /** The results that have been requested, but that the query has not yet added to its limit. */
  more = 0;
  readonly #closing = new AbortController();
  #wake: (() => void) | undefined;

  constructor(id: string, staysOpen: boolean) {
    this.id = id;
    this.staysOpen = staysOpen;
  }

  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  update({ more = 0, isPaused = this.isPaused, staysOpen = this.staysOpen }): void {
    this.more += more;
    this.isPaused = isPaused;
    this.staysOpen = staysOpen;
    this.#wake?.();
  }

  close(): void {
    this.#closing.abort(new DomainError('CANCELLED', 'the query was closed'));
    this.#wake?.();
  }

  /**
   * Waits until `isMet` returns true, the query is closed or the call drains. Closes the query if no request arrives
   * for too long.
   */
  async waitUntil(isMet: () => boolean, timers: Timers, { signal, draining }: RawContext): Promise<void> {
    while (!isMet() && !this.closing.aborted && !draining.aborted) {
      let isIdle = true;
      await pause(timers, idleMaxMs, signal, (wake) => {
        this.#wake = () => {
          isIdle = false;
          wake();
        };
        return whenAborted(draining, this.#wake);
      });
      this.#wake = undefined;
      signal.throwIfAborted();
      if (isIdle) this.close();
    }
  }
}
