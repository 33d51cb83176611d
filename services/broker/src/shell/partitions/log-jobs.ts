/** Runs the jobs that modify one log, such as truncation, sequentially. */
export class LogJobs {
  #last: Promise<void> = Promise.resolve();
  #count = 0;

  /** Whether a job is running or queued. */
  get isBusy(): boolean {
    return this.#count > 0;
  }

  /** Runs the job after the earlier ones. A job must not throw, and reports errors to its caller itself. */
  run(job: () => Promise<void>): Promise<void> {
    this.#count++;
    this.#last = this.#last.then(job).finally(() => {
      this.#count--;
    });
    return this.#last;
  }
}
