/**
 * A running job's new values, which travel with the extensions of its lease. One of those is in flight at a time, so values are
 * stored in order, and only the last of those that arrive meanwhile is sent.
 */

import { type Deferred, deferred } from '@fleetmq/shared';

export class JobValue {
  #bytes: Uint8Array | undefined;
  #unsent: Deferred<void> | undefined;
  #inFlight: Deferred<void> | undefined;

  /** The promise of the newest value, unless the cluster has stored it. */
  get pending(): Promise<void> | undefined {
    return (this.#unsent ?? this.#inFlight)?.promise;
  }

  /** Resolves when this or a later value is stored, and rejects at `fail`. */
  set(bytes: Uint8Array): Promise<void> {
    this.#bytes = bytes;
    this.#unsent ??= deferred();
    return this.#unsent.promise;
  }

  /** Returns the value for an extension, if one waits. */
  take(): Uint8Array | undefined {
    const bytes = this.#bytes;
    this.#inFlight = this.#unsent;
    this.#unsent = undefined;
    this.#bytes = undefined;
    return bytes;
  }

  /** Call this when an extension has succeeded. Returns whether a newer value waits. */
  confirm(): boolean {
    this.#inFlight?.resolve();
    this.#inFlight = undefined;
    return this.#unsent !== undefined;
  }

  fail(reason: unknown): void {
    this.#inFlight?.reject(reason);
    this.#unsent?.reject(reason);
    this.#unsent = undefined;
    this.#bytes = undefined;
  }
}
