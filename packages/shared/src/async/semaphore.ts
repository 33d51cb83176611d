import { whenAborted } from './when-aborted.ts';

/**
 * Runs at most `permits` jobs at a time. Owners of waiting jobs are served round-robin, so one with hundreds of jobs
 * delays each other owner by only one. An owner's jobs run in order. Callers must bound the number of waiting jobs.
 */
export class Semaphore {
  #free: number;
  /** The waiting jobs by owner, in round-robin order. No list is empty. */
  readonly #waiting = new Map<object, (() => void)[]>();

  constructor(permits: number) {
    this.#free = permits;
  }

  /**
   * All jobs without an owner count as having the same one. A job whose signal aborts while it waits leaves the queue,
   * and the call rejects with the signal's reason.
   */
  async run<Result>(job: () => Promise<Result>, owner: object = this, signal?: AbortSignal): Promise<Result> {
    await this.#take(owner, signal);
    try {
      return await job();
    } finally {
      this.release();
    }
  }

  /** For a hot path that cannot afford `run`. Returns undefined if it has the permit at once. The caller must `release` it. */
  acquire(owner: object = this, signal?: AbortSignal): Promise<void> | undefined {
    if (this.#free === 0) return this.#take(owner, signal);
    this.#free--;
    return undefined;
  }

  release(): void {
    const [turn] = this.#waiting;
    if (turn === undefined) {
      this.#free++;
      return;
    }
    const [owner, starts] = turn;
    const start = starts.shift();
    this.#waiting.delete(owner);
    if (starts.length > 0) this.#waiting.set(owner, starts);
    start?.();
  }

  /** Lets a job that holds a permit release it while `part` runs, and then reacquires it. */
  async lend<Result>(part: () => Promise<Result>, owner: object = this): Promise<Result> {
    this.release();
    try {
      return await part();
    } finally {
      await this.#take(owner);
    }
  }

  async #take(owner: object, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    if (this.#free > 0) this.#free--;
    else if (!(await this.#wait(owner, signal))) throw signal?.reason;
  }

  /** Resolves with whether the job got a permit. */
  #wait(owner: object, signal: AbortSignal | undefined): Promise<boolean> {
    const starts = this.#waiting.get(owner) ?? [];
    this.#waiting.set(owner, starts);
    return new Promise((resolve) => {
      const start = (): void => {
        stopListening?.();
        resolve(true);
      };
      const stopListening =
        signal &&
        whenAborted(signal, () => {
          starts.splice(starts.indexOf(start), 1);
          if (starts.length === 0) this.#waiting.delete(owner);
          resolve(false);
        });
      starts.push(start);
    });
  }
}
