/** The time and the response size that the lookups of one call share. */
import type { FoundRecord, LookupBudget } from '@fleetmq/log';
import type { Clock, Semaphore, Timers } from '@fleetmq/shared';

export interface CallBudgetOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** The call holds one of its permits. */
  readonly calls: Semaphore;
  readonly maxBytes: number;
  readonly omitsFrames: boolean;
  readonly signal: AbortSignal | undefined;
}

const callMs = 800;
const recordOverheadBytes = 32;
/** A call that holds no more than this gives up its permit while it waits. */
const waitingBytesMax = 64 * 1024;

export class CallBudget implements LookupBudget {
  /** Whether a record has been refused. */
  isFull = false;
  readonly #options: CallBudgetOptions;
  readonly #deadlineMs: number;
  #bytes = 0;
  #hasRecord = false;
  #hasTimedOut = false;

  constructor(options: CallBudgetOptions) {
    this.#options = options;
    this.#deadlineMs = options.clock.monotonicMs() + callMs;
  }

  isLate(): boolean {
    const { clock, signal } = this.#options;
    return this.#hasTimedOut || clock.monotonicMs() >= this.#deadlineMs || signal?.aborted === true;
  }

  async wait<Result>(promise: Promise<Result>): Promise<{ readonly value: Result } | undefined> {
    const { clock, timers, calls } = this.#options;
    const timeout = Promise.withResolvers<undefined>();
    const timer = timers.after(Math.max(0, this.#deadlineMs - clock.monotonicMs()), () => {
      this.#hasTimedOut = true;
      timeout.resolve(undefined);
    });
    const race = () => Promise.race([promise.then((value) => ({ value })), timeout.promise]);
    try {
      // As an owner of its own, it need not wait for all the calls that have not started.
      return await (this.#bytes <= waitingBytesMax ? calls.lend(race, this) : race());
    } finally {
      timer.cancel();
    }
  }

  admit({ key, frame }: FoundRecord): boolean {
    const { maxBytes, omitsFrames } = this.#options;
    const bytes = recordOverheadBytes + key.length + (omitsFrames ? 0 : frame.length);
    this.isFull ||= this.#hasRecord && this.#bytes + bytes > maxBytes;
    if (this.isFull) return false;
    this.#hasRecord = true;
    this.#bytes += bytes;
    return true;
  }
}
