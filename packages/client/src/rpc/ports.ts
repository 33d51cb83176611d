/**
 * The client's ports for time and randomness. Applications get their platform's, which are the same in Node and in
 * browsers; a simulation supplies its own.
 */
import type { Clock, Random, Timers } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import type { GatewayClock } from './gateway-clock.ts';
import type { Network } from './network.ts';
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
  /** Present in the web client. */
  readonly network?: Network | undefined;
  /** Returns what shares the connections to a gateway, in a browser without HTTP/2: see `TabConnections`. */
  readonly tabsOf?: (address: string) => { hold(): () => void; isCrowded(more?: number): boolean } | undefined;
  /** Whether subscriptions and waits for jobs share one stream to this gateway. */
  readonly sharesStream?: (address: string) => boolean;
  /** Absent if the application supplies the clock. */
  readonly gatewayClock?: GatewayClock | undefined;
  /** Present if the client has a token function. */
  readonly denials?: Denials | undefined;
}

/** Gets a new token after a denial, because the application may have granted more since it issued the last one. */
export interface Denials {
  /** Call it before sending a request. */
  mark(): number;
  /** Resolves with whether there is a token that was requested after `mark`, so that one retry is worthwhile. */
  renew(mark: number, bounds: CallBounds): Promise<boolean>;
  /** Reports that such a retry was allowed. */
  noteAllowed?(): void;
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
    next: () => (crypto.getRandomValues(new Uint32Array(1))[0] as number) / 2 ** 32,
    bytes: (length) => crypto.getRandomValues(new Uint8Array(length)),
  },
};
