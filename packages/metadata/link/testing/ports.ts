/** A real clock, real timers and a seeded random source for the tests in this directory. */
import { type Clock, seededRandom, type Timers } from '@fleetmq/shared';

const clock: Clock = { monotonicMs: () => performance.now(), wallMs: () => Date.now() };

const timers: Timers = {
  after(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
  every(periodMs, callback) {
    const timer = setInterval(callback, periodMs);
    return { cancel: () => clearInterval(timer) };
  },
};

export const ports = { clock, timers, random: seededRandom(1) };

export const soon = (): AbortSignal => AbortSignal.timeout(120_000);
