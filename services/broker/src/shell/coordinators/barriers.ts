/**
 * Holds the JoinGroup and SyncGroup calls of classic groups until their group passes its barrier. A call waits for at
 * most a third of the member's session and then reports that it is pending, so the gateway's next call both keeps the
 * member alive and finds a new coordinator.
 */
import type { Pending } from '@fleetmq/coordinator';
import { pause, type Timers } from '@fleetmq/shared';

const waitMaxMs = 3_000;

export class Barriers {
  readonly #timers: Timers;
  /** By group ID. */
  readonly #waiters = new Map<string, Set<AbortController>>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Call this when a group's phase may have changed. */
  wake(groupId: string): void {
    for (const waiter of this.#waiters.get(groupId) ?? []) waiter.abort();
  }

  /** Runs `decide`, and if the result is pending, runs it once more after the wait. */
  async poll<Done extends { readonly pending: false }>(
    groupId: string,
    signal: AbortSignal,
    decide: (pending?: Pending) => Promise<Done | Pending>,
  ): Promise<Done | Pending> {
    // The group can change while the first result waits to be committed.
    const changed = new AbortController();
    const waiters = (this.#waiters.get(groupId) ?? new Set()).add(changed);
    this.#waiters.set(groupId, waiters);
    try {
      const result = await decide();
      if (!result.pending) return result;
      const waitMs = Math.min(waitMaxMs, result.sessionTimeoutMs / 3);
      await pause(this.#timers, waitMs, AbortSignal.any([signal, changed.signal]));
      signal.throwIfAborted();
      return await decide(result);
    } finally {
      waiters.delete(changed);
      if (waiters.size === 0) this.#waiters.delete(groupId);
    }
  }
}
