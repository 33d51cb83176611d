/**
 * A readers-writer lock. Truncation and deletion remove bytes that a read may be about to access, and a read that
 * overlapped such a change would report corruption where there is none.
 *
 * New readers wait while a change is queued or running, so a steady stream of reads cannot starve it.
 */
export class Gate {
  #readers = 0;
  #change: Promise<void> | undefined;
  #drained: (() => void) | undefined;

  /** Whether a read would start at once. */
  get isOpen(): boolean {
    return this.#change === undefined;
  }

  async read<Result>(run: () => Promise<Result>): Promise<Result> {
    while (this.#change !== undefined) await this.#change;
    this.#readers++;
    try {
      return await run();
    } finally {
      this.#readers--;
      if (this.#readers === 0) this.#drained?.();
    }
  }

  /** Runs `change` once all current readers have finished. The caller must ensure that changes do not overlap. */
  async change<Result>(change: () => Promise<Result>): Promise<Result> {
    let done: () => void = () => undefined;
    this.#change = new Promise((resolve) => {
      done = resolve;
    });
    try {
      if (this.#readers > 0) {
        await new Promise<void>((resolve) => {
          this.#drained = resolve;
        });
      }
      return await change();
    } finally {
      this.#drained = undefined;
      this.#change = undefined;
      done();
    }
  }
}

/** Runs asynchronous jobs one at a time, in order. A failed job does not stop the next. */
export class Serial {
  #last: Promise<unknown> = Promise.resolve();

  run<Result>(job: () => Promise<Result>): Promise<Result> {
    const mine = this.#last.then(job, job);
    this.#last = mine.catch(() => undefined);
    return mine;
  }
}
