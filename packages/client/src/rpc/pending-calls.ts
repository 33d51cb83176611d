/** Groups the calls in flight by name, so that a later call can wait for those that it must not overtake. */
export class PendingCalls {
  readonly #byName = new Map<string, Promise<void>>();

  add(name: string, call: Promise<unknown>): void {
    const settled = Promise.allSettled([this.#byName.get(name), call]).then(() => {
      if (this.#byName.get(name) === settled) this.#byName.delete(name);
    });
    this.#byName.set(name, settled);
  }

  /** Resolves when the calls that have this name now have succeeded or failed. Returns undefined if there are none. */
  settled(name: string): Promise<void> | undefined {
    return this.#byName.get(name);
  }

  allSettled(): Promise<unknown> {
    return Promise.all(this.#byName.values());
  }
}

/** Names a job among a client's calls in flight. A receipt does not reveal its job's ID, so all those of a queue have one name. */
export function jobNameOf(queue: string, job?: unknown): string {
  return `${queue} ${typeof job === 'string' ? job : ''}`;
}
