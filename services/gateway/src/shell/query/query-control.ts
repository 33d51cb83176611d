/** Holds the caller's requests to a running query, which applies them between two results. */

import type { RawContext } from '@fleetmq/rpc';
import { type Clock, DomainError, pause, runningMs, type Timers, whenAborted } from '@fleetmq/shared';

/** How long a query that is paused or stopped, or a stream without a query, waits for its caller. */
const idleMaxMs = 5 * 60_000;
/** Well within the 60 s after which nginx closes a silent response. */
const heartbeatMs = 20_000;

interface Ports {
  readonly clock: Clock;
  readonly timers: Timers;
}

export class QueryControl {
  readonly id: string;
  isPaused = false;
  /** Whether a query that stops at a limit waits for `more`. */
  staysOpen: boolean;
  /** The results that have been requested, but that the query has not yet added to its limit. */
  more = 0;
  readonly #closing = new AbortController();
  #updates = 0;
  /** The highest `UpdateQueryRequest.sequence` that has been applied. */
  #sequence = 0;
  #wake: (() => void) | undefined;

  constructor(id: string, staysOpen: boolean) {
    this.id = id;
    this.staysOpen = staysOpen;
  }

  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  update({ more = 0, isPaused = this.isPaused, staysOpen = this.staysOpen, sequence = 0 }): void {
    if (sequence > 0 && sequence <= this.#sequence) return;
    this.#sequence = Math.max(this.#sequence, sequence);
    this.#updates++;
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
   * Waits until `isMet` returns true, the query is closed or the call drains, and yields whenever a heartbeat is due meanwhile.
   * Closes the query if no request arrives for too long.
   */
  async *waitUntil(isMet: () => boolean, { clock, timers }: Ports, context: RawContext): AsyncGenerator<void> {
    const { signal, draining } = context;
    const isWaiting = (): boolean => !isMet() && !this.closing.aborted && !draining.aborted;
    let idleUntilMs = runningMs(clock) + idleMaxMs;
    while (isWaiting()) {
      const updates = this.#updates;
      await pause(timers, heartbeatMs, signal, (wake) => {
        this.#wake = wake;
        return whenAborted(draining, wake);
      });
      this.#wake = undefined;
      signal.throwIfAborted();
      if (this.#updates > updates) idleUntilMs = runningMs(clock) + idleMaxMs;
      else if (runningMs(clock) >= idleUntilMs) this.close();
      else if (isWaiting()) yield;
    }
  }
}
