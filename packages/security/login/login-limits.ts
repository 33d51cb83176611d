/** Limits how fast passwords can be guessed, and how much CPU time PLAIN logins can use. All limits are per node. */

import { type Clock, LimitExceeded, Semaphore } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import type { Attempt } from './refusals.ts';

const failuresWithoutDelay = 2;
const firstDelayMs = 250;
const delayMaxMs = 30_000;
const forgetAfterMs = 900_000;

/**
 * Delays the next attempt after repeated wrong passwords for one principal from one address. An early attempt is refused
 * without checking its password. Holding back the response instead would not slow down parallel guesses.
 */
export class LoginThrottle {
  readonly #clock: Clock;
  readonly #failures = new LRUCache<string, { readonly count: number; readonly atMs: number }>({
    // With `max`, the cache would allocate all its entries at once.
    maxSize: 50_000,
    sizeCalculation: () => 1,
  });

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Throws LIMIT_EXCEEDED with the remaining delay. */
  check(attempt: Attempt): void {
    const failures = this.#failures.get(keyOf(attempt));
    if (failures === undefined || failures.count <= failuresWithoutDelay) return;
    const delayMs = Math.min(firstDelayMs * 2 ** (failures.count - failuresWithoutDelay - 1), delayMaxMs);
    const retryAfterMs = Math.ceil(failures.atMs + delayMs - this.#clock.monotonicMs());
    if (retryAfterMs <= 0) return;
    const text = `too many failed logins as ${attempt.principal} from this address: retry in ${retryAfterMs} ms`;
    throw new LimitExceeded(text, {
      retryAfterMs,
      remedy: 'find the client in the audit log, and correct its password',
    });
  }

  failed(attempt: Attempt): void {
    const atMs = this.#clock.monotonicMs();
    const last = this.#failures.get(keyOf(attempt));
    const count = last !== undefined && atMs - last.atMs < forgetAfterMs ? last.count + 1 : 1;
    this.#failures.set(keyOf(attempt), { count, atMs });
  }

  succeeded(attempt: Attempt): void {
    this.#failures.delete(keyOf(attempt));
  }
}

export function keyOf({ host, principal }: Attempt): string {
  return `${host} ${principal}`;
}

const queuedMax = 512;
const queuedPerHostMax = 128;

/**
 * Runs one password hash at a time, because PBKDF2 shares Node's small thread pool with the log's disk writes. Addresses take
 * turns, so that the many users behind a proxy can wait without holding up everyone else.
 */
export class HashQueue {
  readonly #hosts = new Map<string, { readonly turn: Semaphore; count: number }>();
  readonly #hashing = new Semaphore(1);
  #count = 0;

  isFull(host: string): boolean {
    return this.#count >= queuedMax || (this.#hosts.get(host)?.count ?? 0) >= queuedPerHostMax;
  }

  /** Rejects with LIMIT_EXCEEDED if the queue, or this address's share of it, is full. */
  async run<Result>(host: string, task: () => Promise<Result>): Promise<Result> {
    if (this.isFull(host)) {
      const text = 'too many PLAIN logins are waiting: retry, or log in with SCRAM-SHA-256';
      throw new LimitExceeded(text, { retryAfterMs: 1_000 });
    }
    const share = this.#hosts.getOrInsertComputed(host, () => ({ turn: new Semaphore(1), count: 0 }));
    share.count++;
    this.#count++;
    try {
      return await share.turn.run(() => this.#hashing.run(task));
    } finally {
      this.#count--;
      if (--share.count === 0) this.#hosts.delete(host);
    }
  }
}
