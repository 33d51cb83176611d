/** Wakes the requests that wait for jobs to end. A job that nobody waits for costs nothing. */

import type { JobPosition } from '@fleetmq/coordinator';
import { LimitExceeded } from '@fleetmq/shared';

type Wake = () => void;

const [requestsMax, positionsMax] = [2_000, 200_000];

export class JobWatches {
  /** By offset alone, because a request that is woken for another partition's job simply waits again. */
  readonly #byOffset = new Map<number, Set<Wake>>();
  readonly #byWaiter = new Map<unknown, AbortController>();
  /** The gateways' calls for their end users have limits of their own. */
  readonly #used = { shared: { requests: 0, positions: 0 }, other: { requests: 0, positions: 0 } };

  /** Aborts the signal of the request that is waiting with this ID. */
  release(waiterId: string): void {
    this.#byWaiter.get(waiterId)?.abort('replaced');
  }

  /** Counts a request while it waits. Throws LIMIT_EXCEEDED. */
  admit(waiterId: string, positionCount: number, isShared: boolean): Disposable & { readonly signal: AbortSignal } {
    const replaced = new AbortController();
    const key = waiterId || replaced;
    const used = this.#used[isShared ? 'shared' : 'other'];
    if (used.requests >= requestsMax || used.positions >= positionsMax) {
      const text = `${used.requests} requests are already waiting for ${used.positions} results of this queue`;
      throw new LimitExceeded(text, { retryAfterMs: 1_000 });
    }
    this.#byWaiter.set(key, replaced);
    used.requests++;
    used.positions += positionCount;
    return {
      signal: replaced.signal,
      [Symbol.dispose]: () => {
        used.requests--;
        used.positions -= positionCount;
        if (this.#byWaiter.get(key) === replaced) this.#byWaiter.delete(key);
      },
    };
  }

  /** Returns a function that ends the watch. */
  watch(positions: readonly JobPosition[], wake: Wake): () => void {
    for (const { offset } of positions) this.#byOffset.set(offset, (this.#byOffset.get(offset) ?? new Set()).add(wake));
    return () => {
      for (const { offset } of positions) {
        const wakes = this.#byOffset.get(offset);
        if (wakes?.delete(wake) && wakes.size === 0) this.#byOffset.delete(offset);
      }
    };
  }

  notify({ offset }: JobPosition): void {
    if (this.#byOffset.size > 0) for (const wake of this.#byOffset.get(offset) ?? []) wake();
  }

  /** Ends every wait. */
  end(): void {
    for (const waiter of this.#byWaiter.values()) waiter.abort('stopped');
  }
}
