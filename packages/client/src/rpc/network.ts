/**
 * Decides when the web client counts as offline, and when it tries again. `navigator.onLine` is often true on a dead
 * network, so the client is offline whenever a gateway that it has reached stops responding. A gateway that it has never
 * reached may be a mistake in the URL or in CORS, which must not wait forever.
 *
 * While it is offline, its retries share one random schedule, so that the pages of a restarted server return gradually.
 */
import { type Clock, pause, type Random, type Timers } from '@fleetmq/shared';
import type { Connection } from './connection.ts';

export interface NetworkDeps {
  readonly ports: { readonly clock: Clock; readonly timers: Timers; readonly random: Random };
  readonly connection: Connection;
  /** Makes a call that needs no credentials. It never rejects. */
  readonly probe: () => Promise<unknown>;
  /** Whether the application has set the client's `timeoutMs`, which then limits the opening of a feed. */
  readonly hasOwnTimeout: boolean;
}

/** Each pause is a random part of a window, which doubles. */
const windowMs = { first: 1000, max: 10_000 };
const probePauseMs = 5000;
/** Anything that is retried asks for `onlineSinceMs` more often than this, unless the device is asleep. */
const sleepMs = 90_000;

export class Network {
  readonly hasOwnTimeout: boolean;
  readonly #deps: NetworkDeps;
  readonly #waiting = new Set<() => void>();
  #windowMs = windowMs.first;
  #nextTryAtMs = 0;
  #nextProbeAtMs = 0;
  #askedAtMs = 0;
  #onlineSinceMs = 0;

  constructor(deps: NetworkDeps) {
    const { connection, probe } = deps;
    this.#deps = deps;
    this.hasOwnTimeout = deps.hasOwnTimeout;
    const listening = new AbortController();
    connection.onChange((state) => {
      if (state === 'closed') listening.abort();
      if (state !== 'reconnecting') this.#resume();
    });
    // Other platforms have no such events, and a listener would keep every client of a serverless function alive.
    if (globalThis.navigator?.onLine === undefined) return;
    const onOnline = (): void => {
      if (connection.state === 'connected') return;
      this.#resume();
      void probe();
    };
    globalThis.addEventListener?.('online', onOnline, { signal: listening.signal });
    globalThis.addEventListener?.('offline', () => connection.lose(), { signal: listening.signal });
  }

  get isOffline(): boolean {
    const { state } = this.#deps.connection;
    return state === 'reconnecting' || (state === 'connecting' && globalThis.navigator?.onLine === false);
  }

  /** Returns the monotonic time since which the client has been online and awake. */
  onlineSinceMs(): number {
    const nowMs = this.#nowMs;
    const mayHaveSlept = this.#deps.connection.state === 'connected' && nowMs - this.#askedAtMs > sleepMs;
    if (this.isOffline || mayHaveSlept) this.#onlineSinceMs = nowMs;
    this.#askedAtMs = nowMs;
    return this.#onlineSinceMs;
  }

  /** Resolves when the next attempt is due, after `maxMs`, or when the signal aborts. */
  async nextTry(maxMs: number, signal: AbortSignal = new AbortController().signal): Promise<void> {
    if (!this.isOffline) return;
    const { timers, random } = this.#deps.ports;
    const nowMs = this.#nowMs;
    if (nowMs >= this.#nextTryAtMs) {
      this.#nextTryAtMs = nowMs + random.next() * this.#windowMs;
      this.#windowMs = Math.min(windowMs.max, 2 * this.#windowMs);
    }
    await pause(timers, Math.max(0, Math.min(maxMs, this.#nextTryAtMs - nowMs)), signal, (wake) => {
      this.#waiting.add(wake);
      return () => this.#waiting.delete(wake);
    });
  }

  /** Finds out whether the client is offline, when the token function keeps every call from being sent. */
  check(): void {
    if (this.#nowMs < this.#nextProbeAtMs || this.#deps.connection.state === 'closed') return;
    this.#nextProbeAtMs = this.#nowMs + probePauseMs;
    void this.#deps.probe();
  }

  /** Counts the client as offline while its token function keeps failing with this error. */
  setTokenFailure(error: Error | undefined): void {
    if (this.#deps.connection.setLacksToken(error !== undefined) && error !== undefined)
      console.warn(`fleetmq: the client is waiting for a new token: ${error.message}`);
  }

  #resume(): void {
    this.#onlineSinceMs = this.#nowMs;
    this.#windowMs = windowMs.first;
    this.#nextTryAtMs = 0;
    for (const wake of this.#waiting) wake();
  }

  get #nowMs(): number {
    return this.#deps.ports.clock.monotonicMs();
  }
}
