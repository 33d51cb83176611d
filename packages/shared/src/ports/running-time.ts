/**
 * Running time is monotonic time without the pauses of this process, such as SIGSTOP, a VM's migration or a stalled event loop.
 * A timeout that judges a client or a peer uses it, because nobody can reach a paused process, and its timers fire before it
 * reads what has arrived meanwhile.
 *
 * Never use it for a limit that others count on while this process is paused: a leader's own lease, the age of cached permissions
 * or other evidence, a token's expiry, or a caller's deadline. Never compare it with a reading of `monotonicMs`.
 */
import type { Clock, Timer, Timers } from './ports.ts';

type MonotonicClock = Pick<Clock, 'monotonicMs' | 'runningMs'>;

/** A clock that does not detect pauses has none. */
export function runningMs(clock: MonotonicClock): number {
  return clock.runningMs?.() ?? clock.monotonicMs();
}

/** Returns a clock whose `monotonicMs` is the running time, for an object that needs no other. */
export function runningClock(clock: Clock): Clock {
  return { monotonicMs: () => runningMs(clock), wallMs: () => clock.wallMs() };
}

/** Like `runningClock`, for judging other nodes. A test that advances its clock expects clients to time out, but no node. */
export function peerClock(clock: Clock): Clock {
  return { monotonicMs: () => runningMs(clock) - (clock.skippedMs?.() ?? 0), wallMs: () => clock.wallMs() };
}

/** Like `Timers.after`, in running time. */
export function afterRunning(
  { clock, timers }: { readonly clock: MonotonicClock; readonly timers: Pick<Timers, 'after'> },
  delayMs: number,
  callback: () => void,
): Timer {
  const dueMs = runningMs(clock) + delayMs;
  const fire = (): void => {
    const leftMs = dueMs - runningMs(clock);
    if (leftMs >= 1) timer = timers.after(leftMs, fire);
    else callback();
  };
  let timer = timers.after(delayMs, fire);
  return { cancel: () => timer.cancel() };
}

/** Derives the running time from a timer that calls `tick`. The time stops while a tick is overdue. */
export class PauseDetector {
  static readonly tickMs = 100;
  /** The most that one pause counts. */
  static readonly gapMaxMs = 200;
  #tickedAtMs: number;
  #pausedMs = 0;

  constructor(nowMs: number) {
    this.#tickedAtMs = nowMs;
  }

  tick(nowMs: number): void {
    this.#pausedMs += Math.max(0, nowMs - this.#tickedAtMs - PauseDetector.gapMaxMs);
    this.#tickedAtMs = nowMs;
  }

  runningMs(nowMs: number): number {
    return Math.min(nowMs, this.#tickedAtMs + PauseDetector.gapMaxMs) - this.#pausedMs;
  }
}
