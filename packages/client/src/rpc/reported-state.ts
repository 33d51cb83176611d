/**
 * Decides which changes of a page's connection the application sees. A browser aborts every fetch when a navigation starts,
 * Firefox even before `pagehide`, and that looks just like an outage. So a loss is first checked with a new call, and is reported
 * only if that fails too, or takes too long. The client's own retries do not wait for this.
 */
import type { Timer } from '@fleetmq/shared';
import type { Connection, ConnectionState } from './connection.ts';
import { PageAccess } from './page-access.ts';
import type { ClientPorts } from './ports.ts';

/** A page that is being left fails the new call as well, but is gone before `min` has passed. */
const confirmMs = { min: 500, max: 2500 };

export class ReportedState {
  state: ConnectionState = 'connecting';
  readonly access: PageAccess;
  #confirmed: ConnectionState = 'connecting';
  readonly #listeners = new Set<(state: ConnectionState) => void>();

  /** Without `probe`, every change is reported at once. */
  constructor(connection: Connection, { clock, timers }: ClientPorts, probe: (() => Promise<unknown>) | undefined) {
    this.access = new PageAccess(connection, timers, () => this.#set(this.#confirmed));
    let timer: Timer | undefined;
    let probedAtMs = Number.NEGATIVE_INFINITY;
    connection.onChange((state) => {
      timer?.cancel();
      timer = undefined;
      const isDoubtful = state === 'reconnecting' && this.#confirmed === 'connected' && navigatorIsOnline();
      if (probe === undefined || !isDoubtful) return this.#set(state);
      const report = (): void => this.#set(state);
      const waiting = timers.after(confirmMs.max, report);
      timer = waiting;
      // A success restarts the retries' backoff, so a call that keeps failing must not cause one each time.
      if (clock.monotonicMs() - probedAtMs < confirmMs.min) return;
      probedAtMs = clock.monotonicMs();
      void probe().then(() => {
        if (timer !== waiting) return;
        waiting.cancel();
        timer = timers.after(confirmMs.min, report);
      });
    });
  }

  /** The listener must not throw. Returns a function that removes it. */
  onChange(listener: (state: ConnectionState) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  #set(confirmed: ConnectionState): void {
    this.#confirmed = confirmed;
    const state = confirmed === 'connected' && this.access.isCutOff ? 'reconnecting' : confirmed;
    if (state === this.state) return;
    this.state = state;
    for (const listener of [...this.#listeners]) listener(state);
  }
}

function navigatorIsOnline(): boolean {
  return globalThis.navigator?.onLine !== false;
}
