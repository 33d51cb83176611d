/**
 * A step of a queue, together with the evicted pages and blocks that it needs. The step can be reached only through `attempt`, so it
 * never runs unloaded, never waits and never starts over. TigerBeetle prefetches before it commits in the same way.
 *
 * What has been loaded can reveal a further need, as a duplicate's result names its original. The caller therefore loads and tries again
 * until nothing is missing. What a step returns may be evicted as soon as the caller waits, so use it in `andThen`.
 */
export class Operation<Result> {
  /** Returns the slots of the state log that must be loaded first. */
  readonly missing: () => readonly number[];
  readonly #step: () => Result;

  constructor(missing: () => readonly number[], step: () => Result) {
    this.missing = missing;
    this.#step = step;
  }

  /** Runs the step if nothing is missing, and returns what is. */
  attempt(): readonly number[] {
    const missing = this.missing();
    if (missing.length === 0) this.#step();
    return missing;
  }

  /** Continues the step with its result. */
  andThen<Next>(next: (result: Result) => Next): Operation<Next> {
    return new Operation(this.missing, () => next(this.#step()));
  }

  /** Leaves the step out if the wait for its pages has made it obsolete. */
  unless(isObsolete: () => boolean): Operation<Result | undefined> {
    return new Operation(
      () => (isObsolete() ? [] : this.missing()),
      () => (isObsolete() ? undefined : this.#step()),
    );
  }

  /** Runs both steps, once neither lacks anything. */
  and<Other>(other: Operation<Other>): Operation<[Result, Other]> {
    return new Operation(
      () => [...this.missing(), ...other.missing()],
      () => [this.#step(), other.#step()],
    );
  }
}
