/** Lets any number of calls that wait for the same offset share one long poll, which continues for as long as one of them waits. */
export class SharedPolls {
  readonly #waiters = new Map<string, Set<() => void>>();

  get size(): number {
    return this.#waiters.size;
  }

  has(key: string): boolean {
    return this.#waiters.has(key);
  }

  /** Calls `wake` once `poll` has resolved with true or failed, and returns a function that stops waiting. */
  join(key: string, poll: () => Promise<boolean>, wake: () => void): () => void {
    const known = this.#waiters.get(key);
    const waiters = (known ?? new Set()).add(wake);
    this.#waiters.set(key, waiters);
    if (known === undefined) void this.#run(key, poll, waiters);
    return () => waiters.delete(wake);
  }

  async #run(key: string, poll: () => Promise<boolean>, waiters: Set<() => void>): Promise<void> {
    // After a failure, each call fetches for itself, and so gets the error.
    for (let isOver = false; !isOver && waiters.size > 0; ) isOver = await poll().catch(() => true);
    this.#waiters.delete(key);
    for (const wake of waiters) wake();
  }
}
