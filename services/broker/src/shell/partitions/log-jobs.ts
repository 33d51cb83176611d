/** Runs the jobs that modify one log, such as truncation, sequentially. */
export class LogJobs {
  #last: Promise<void> = Promise.resolve();
  #count = 0;

  /** Whether one is under way or waits. */
  get isBusy(): boolean {
    return this.#count > 0;
  }

  /** After those before it. A job must not throw: it tells its caller itself. */
  run(job: () => Promise<void>): Promise<void> {
    this.#count++;
    this.#last = this.#last.then(job).finally(() => {
      this.#count--;
    });
    return this.#last;
  }
}
