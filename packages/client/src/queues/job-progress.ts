/**
 * A running job's progress, which travels with the extensions of its lease. One of those is in flight at a time, so only the last
 * of the updates that arrive meanwhile is sent.
 */

import { type Deferred, deferred } from '@fleetmq/shared';
export class JobProgress {
  #text = '';
  #unsent: Deferred<void> | undefined;
  #inFlight: Deferred<void> | undefined;

  /** Resolves when this or a later text is confirmed, or at `end`. */
  set(text: string): Promise<void> {
    this.#text = text;
    this.#unsent ??= deferred();
    return this.#unsent.promise;
  }

  /** Returns the text for an extension. It is repeated in each, because a new coordinator does not have it. */
  take(): string {
    [this.#inFlight, this.#unsent] = [this.#unsent, undefined];
    return this.#text;
  }

  /** Call this when an extension has succeeded. Returns whether a newer text waits. */
  confirm(): boolean {
    this.#inFlight?.resolve();
    return this.#unsent !== undefined;
  }

  end(): void {
    this.#inFlight?.resolve();
    this.#unsent?.resolve();
  }
}
