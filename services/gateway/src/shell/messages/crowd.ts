/** Lets any number of Pull calls wait for a partition's next records on its shared follower, instead of each with a long poll. */
import type { Arrival, Followers } from '../follow/followers.ts';
import type { Log } from '../follow/log-reads.ts';

interface Waiter {
  readonly asText: boolean;
  readonly wake: () => void;
}

export class Crowd {
  readonly #followers: Followers;
  readonly #cache: (log: Log, arrival: Arrival, asText: boolean) => void;
  readonly #waiters = new Map<string, Set<Waiter>>();

  /** `cache` stores new records before the calls wake up, so that they need not fetch them. It must not throw. */
  constructor(followers: Followers, cache: (log: Log, arrival: Arrival, asText: boolean) => void) {
    this.#followers = followers;
    this.#cache = cache;
  }

  /** The number of partitions that are followed for Pull. */
  get size(): number {
    return this.#waiters.size;
  }

  has(log: Log): boolean {
    return this.#waiters.has(keyOf(log));
  }

  /** Whether other calls are waiting for this offset, so that it has no record yet. */
  waitsAt(log: Log, offset: number): boolean {
    return this.has(log) && this.placeOf(log, offset) === 'at-end';
  }

  /** Says where the offset is, compared with the partition's follower. One that has just failed tells nothing. */
  placeOf(log: Log, offset: number): 'unfollowed' | 'behind' | 'at-end' | 'unknown' {
    const follower = this.#followers.find(log);
    if (follower === undefined) return 'unfollowed';
    if (follower.end === undefined || follower.failure !== undefined || offset > follower.end) return 'unknown';
    return offset < follower.end ? 'behind' : 'at-end';
  }

  /** Wakes the caller when there may be something to read at this offset. Returns a function that stops waiting. */
  join(log: Log, offset: number, waiter: Waiter): () => void {
    const waiters = this.#waiters.get(keyOf(log)) ?? this.#listen(log, offset);
    waiters.add(waiter);
    return () => waiters.delete(waiter);
  }

  #listen(log: Log, offset: number): Set<Waiter> {
    const waiters = new Set<Waiter>();
    // After a failure or a restart, each call fetches for itself, and so gets any error.
    const wakeAll = (): void => {
      this.#waiters.delete(keyOf(log));
      follower.listeners.delete(listener);
      for (const { wake } of waiters) wake();
    };
    const onArrival = (arrival: Arrival): void => {
      const hasNews = arrival.nextOffset > arrival.from;
      const encodings = new Set([...waiters].map(({ asText }) => asText));
      if (hasNews) for (const asText of encodings) this.#cache(log, arrival, asText);
      if (hasNews || waiters.size === 0) wakeAll();
    };
    const listener = { onArrival, onRestart: wakeAll, onFailure: wakeAll };
    const follower = this.#followers.listen(log, listener, offset);
    this.#waiters.set(keyOf(log), waiters);
    return waiters;
  }
}

function keyOf({ topicId, partition }: Log): string {
  return `${topicId} ${partition}`;
}
