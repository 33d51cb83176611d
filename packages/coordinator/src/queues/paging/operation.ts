/**
 * One synchronous step on a queue, together with the evicted pages and blocks that it needs. The step runs only through
 * `attempt`, once all of those are in memory, so it never has to wait or start over. TigerBeetle prefetches before it commits in
 * the same way.
 *
 * Loading one thing can reveal that another is needed. For example, a duplicate's result names the original job. The caller
 * therefore loads and tries again until nothing is missing. Whatever a step returns may be evicted at the caller's next `await`,
 * so use it in `andThen`.
 */
export class Operation<Result> {
  /** Returns the slots of the state log that must be loaded first. */
  readonly missing: () => readonly number[];
  readonly #step: () => Result;

  constructor(missing: () => readonly number[], step: () => Result) {
    this.missing = missing;
    this.#step = step;
  }

  /** Runs the step if everything that it needs is in memory. Returns the slots that are missing, which are none if it ran. */
  attempt(): readonly number[] {
    const missing = this.missing();
    if (missing.length === 0) this.#step();
    return missing;
  }

  /** Returns an operation that passes this step's result to `next`, without an `await` in between. */
  andThen<Next>(next: (result: Result) => Next): Operation<Next> {
    return new Operation(this.missing, () => next(this.#step()));
  }

  /** Returns an operation that skips this step if it has become obsolete while its pages were loading. */
  unless(isObsolete: () => boolean): Operation<Result | undefined> {
    return new Operation(
      () => (isObsolete() ? [] : this.missing()),
      () => (isObsolete() ? undefined : this.#step()),
    );
  }

  /** Returns an operation that runs both steps, once everything that either needs is in memory. */
  and<Other>(other: Operation<Other>): Operation<[Result, Other]> {
    return new Operation(
      () => [...this.missing(), ...other.missing()],
      () => [this.#step(), other.#step()],
    );
  }
}
