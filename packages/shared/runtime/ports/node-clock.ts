/**
 * Implements the Clock and Timers ports on Node. It corrects two behaviors: Node can fire a timer up to a millisecond early by
 * the monotonic clock, and fires immediately if the delay exceeds 2^31-1 ms.
 * Timers deliberately keep the process alive, so that a leaked one shows up as a process or test that does not exit.
 */
import { setInterval as setRealInterval } from 'node:timers';
import { assert, BulkScheduler, type Clock, PauseDetector, type Timer, type Timers } from '@fleetmq/shared';
import { afterAccepting } from './accept-priority.ts';

/** The longest delay that Node's timers support, about 24.8 days. */
const NODE_DELAY_MAX_MS = 2 ** 31 - 1;

/** It starts on first use, so that a process which judges nobody has no timer for it. */
let pauses: PauseDetector | undefined;

function detectPauses(): PauseDetector {
  const detector = new PauseDetector(performance.now());
  setRealInterval(() => detector.tick(performance.now()), PauseDetector.tickMs).unref();
  return detector;
}

export const nodeClock: Clock = {
  monotonicMs: () => performance.now(),
  runningMs() {
    pauses ??= detectPauses();
    return pauses.runningMs(performance.now());
  },
  wallMs: () => Date.now(),
};

/** All services of a process share it, as they share the event loop. It outlives any test's fake timers, so it never uses those. */
const bulkScheduler = new BulkScheduler(nodeClock, afterAccepting);

export const nodeTimers: Timers = {
  slice: () => bulkScheduler.slice(),

  after(delayMs: number, callback: () => void): Timer {
    assert(delayMs >= 0, () => `a delay is 0 or more, not ${delayMs}`);
    return new NodeTimer(delayMs, callback);
  },

  every(periodMs: number, callback: () => void): Timer {
    assert(periodMs >= 1 && periodMs <= NODE_DELAY_MAX_MS, `a period is 1..${NODE_DELAY_MAX_MS} ms, not ${periodMs}`);
    const interval = setInterval(callback, periodMs);
    return { cancel: () => clearInterval(interval) };
  },
};

class NodeTimer implements Timer {
  readonly #deadline: number;
  readonly #callback: () => void;
  #timeout: NodeJS.Timeout | undefined;

  constructor(delayMs: number, callback: () => void) {
    this.#deadline = performance.now() + delayMs;
    this.#callback = callback;
    this.#arm(delayMs);
  }

  cancel(): void {
    clearTimeout(this.#timeout);
  }

  #arm(delayMs: number): void {
    const delay = Math.max(0, Math.min(Math.ceil(delayMs), NODE_DELAY_MAX_MS));
    this.#timeout = setTimeout(() => this.#fire(), delay);
  }

  #fire(): void {
    const restMs = this.#deadline - performance.now();
    if (restMs > 0) this.#arm(restMs);
    else this.#callback();
  }
}
