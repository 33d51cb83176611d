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

  /** All jobs without an owner count as having the same one. */
  async run<Result>(job: () => Promise<Result>, owner: object = this): Promise<Result> {
    await this.#take(owner);
    try {
      return await job();
    } finally {
      this.#give();
    }
  }

  /** Lets a job that holds a permit release it while `part` runs, and then reacquires it. */
  async lend<Result>(part: () => Promise<Result>, owner: object = this): Promise<Result> {
    this.#give();
    try {
      return await part();
    } finally {
      await this.#take(owner);
    }
  }

  async #take(owner: object): Promise<void> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#wait(owner, resolve));
  }

  #wait(owner: object, start: () => void): void {
    const others = this.#waiting.get(owner);
    if (others === undefined) this.#waiting.set(owner, [start]);
    else others.push(start);
  }

  #give(): void {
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
}
