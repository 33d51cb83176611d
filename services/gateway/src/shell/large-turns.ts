/**
 * Limits how many large batches a gateway works on at once. The limits on buffers assume batches of a few MiB, and each step that
 * copies or converts one of 15 MiB would exceed them.
 */
import { Semaphore, type Timers } from '@fleetmq/shared';
import type { LimitLog } from '@fleetmq/shared/internal';
import { collectIfScarce } from '@fleetmq/shared/runtime/internal';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';

/** A turn ends after this long at the latest, so that a slow client or partition delays the others only briefly. */
const turnMaxMs = 5_000;

/** Calling it again does nothing. */
export type EndTurn = () => void;

export class LargeTurns {
  readonly #timers: Timers;
  readonly #limitLog: LimitLog;
  readonly #warning: string;
  readonly #semaphore = new Semaphore(scaleToMemory(4, 1));

  constructor(calls: 'reads' | 'writes', timers: Timers, limitLog: LimitLog) {
    this.#timers = timers;
    this.#limitLog = limitLog;
    this.#warning = `${calls} of large batches are waiting for each other; each 512 MiB of memory allows one at a time, up to four`;
  }

  /** Calls `onWait` first if no turn is free. Rejects with the signal's reason. */
  async take(signal: AbortSignal, onWait?: () => void): Promise<EndTurn> {
    const waiting = this.#semaphore.acquire(this, signal);
    if (waiting !== undefined) {
      this.#limitLog.warn(this.#warning);
      onWait?.();
    }
    await waiting;
    collectIfScarce();
    let hasEnded = false;
    const end = (): void => {
      if (hasEnded) return;
      hasEnded = true;
      timer.cancel();
      this.#semaphore.release();
    };
    const timer = this.#timers.after(turnMaxMs, end);
    return end;
  }
}
