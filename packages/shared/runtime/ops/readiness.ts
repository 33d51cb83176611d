/**
 * A service's readiness, as a set of named conditions that must all hold. Conditions start as "not yet", so that a service is
 * never ready by omission. The ops listener and grpc.health.v1 report it.
 */
export interface ReadinessReport {
  readonly ready: boolean;
  /** Maps each condition to `ok`, or to the reason that it is not met. */
  readonly conditions: Readonly<Record<string, string>>;
}

export class Readiness {
  readonly #conditions = new Map<string, string>();
  readonly #listeners = new Set<(report: ReadinessReport) => void>();

  /** `names` are the conditions that must come true, such as `log recovered`. */
  constructor(names: readonly string[]) {
    for (const name of names) this.#conditions.set(name, 'not yet');
  }

  /** Marks a condition as met. */
  pass(name: string): void {
    this.#set(name, 'ok');
  }

  /** Marks a condition as not met, with the reason. A new name adds a condition. */
  fail(name: string, reason: string): void {
    this.#set(name, reason === 'ok' ? 'failed' : reason);
  }

  get ready(): boolean {
    for (const state of this.#conditions.values()) if (state !== 'ok') return false;
    return true;
  }

  report(): ReadinessReport {
    return { ready: this.ready, conditions: Object.fromEntries(this.#conditions) };
  }

  /** Calls `listener` at each change of a condition, until the function that it returns is called. */
  onChange(listener: (report: ReadinessReport) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #set(name: string, state: string): void {
    if (this.#conditions.get(name) === state) return;
    this.#conditions.set(name, state);
    const report = this.report();
    for (const listener of this.#listeners) listener(report);
  }
}
