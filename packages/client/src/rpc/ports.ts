/**
 * The client's ports for time and randomness. Applications get their platform's, which are the same in Node and in
 * browsers; a simulation supplies its own.
 */
import { type Clock, type Random, seededRandom, type Timers } from '@fleetmq/shared';
import type { CallHooks } from './tracing-hooks.ts';

export interface ClientPorts {
  readonly clock: Clock;
  /** Like platform timers, these may fire a millisecond early. Code that must be exact checks the clock. */
  readonly timers: Timers;
  /** Used for jitter and sticky partitioning. Nothing here needs cryptographic randomness. */
  readonly random: Random;
  /**
   * Registers a listener for an exit without `close`, as when a browser leaves a page. The listener cannot wait for
   * anything, but requests that it starts are still sent. Returns a function that removes it. It is absent on platforms
   * without such an event.
   */
  readonly onExit?: (listener: () => void) => () => void;
  /** Absent unless the application has turned tracing on. */
  readonly tracing?: CallHooks | undefined;
}

export const ambientPorts: Omit<ClientPorts, 'tracing'> = {
  clock: {
    monotonicMs: () => performance.now(),
    wallMs: () => Date.now(),
  },
  timers: {
    after(delayMs, callback) {
      const timer = setTimeout(callback, delayMs);
      return { cancel: () => clearTimeout(timer) };
    },
    every(periodMs, callback) {
      const timer = setInterval(callback, periodMs);
      return { cancel: () => clearInterval(timer) };
    },
  },
  random: {
    next: seededRandom(crypto.getRandomValues(new Uint32Array(1))[0] as number).next,
    // IDs must be unique across all clients of a cluster, which needs more than a 32-bit seed.
    bytes: (length) => crypto.getRandomValues(new Uint8Array(length)),
  },
};
