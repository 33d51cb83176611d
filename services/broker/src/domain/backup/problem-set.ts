/** Collects the `Problem`s that say which offsets a backup lacks. It drops duplicates, and keeps at most 1,000. */

/** Offsets that cannot be restored. A problem that is not about a partition has an empty topic and no offsets. */
export type Problem = {
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly reason: string;
};

const problemsMax = 1_000;

export class ProblemSet {
  readonly #byKey = new Map<string, Problem>();

  constructor(problems: Iterable<Problem> = []) {
    for (const problem of problems) this.add(problem);
  }

  get size(): number {
    return this.#byKey.size;
  }

  /** Returns whether the problem was added. It is ignored if the set has it already, or is full. */
  add(problem: Problem): boolean {
    const { topic, partition, startOffset, endOffset, reason } = problem;
    const key = `${topic} ${partition} ${startOffset} ${endOffset} ${startOffset === endOffset ? reason : ''}`;
    if (this.#byKey.has(key) || this.size >= problemsMax) return false;
    this.#byKey.set(key, problem);
    return true;
  }

  toArray(): Problem[] {
    return [...this.#byKey.values()];
  }
}
