/** The single worker of an asynchronous caller. It runs tasks in order, and discards the rest once one has failed. */
export class WorkQueue {
  readonly #stopping = new AbortController();
  #last: Promise<void> = Promise.resolve();
  #failure: { readonly thrown: unknown } | undefined;

  get stopped(): AbortSignal {
    return this.#stopping.signal;
  }

  /** A task stops the queue by returning false. */
  add(task: () => Promise<boolean>): void {
    this.#last = this.#last.then(() => this.#run(task));
  }

  /** Waits for the running task, and throws what any task has thrown. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#last;
    if (this.#failure !== undefined) throw this.#failure.thrown;
  }

  async #run(task: () => Promise<boolean>): Promise<void> {
    if (this.stopped.aborted) return;
    try {
      if (await task()) return;
    } catch (thrown) {
      this.#failure = { thrown };
    }
    this.#stopping.abort();
  }
}
