/**
 * Remembers the topics whose creation was refused, so that they are not created automatically with settings that nobody
 * chose. An entry does not expire, because an application may write its first record days after it declared the topic.
 */
const namesMax = 10_000;
const reasonLengthMax = 200;

export class RefusedTopics {
  /** The least recently used entry is first. */
  readonly #reasons = new Map<string, string>();

  add(name: string, reason: string): void {
    this.#reasons.delete(name);
    // A slice alone would keep the whole text in memory.
    this.#reasons.set(name, [...reason.slice(0, reasonLengthMax)].join(''));
    if (this.#reasons.size > namesMax) this.#reasons.delete(this.#reasons.keys().next().value as string);
  }

  reasonFor(name: string): string | undefined {
    const reason = this.#reasons.get(name);
    if (reason !== undefined) this.add(name, reason);
    return reason;
  }

  /** Call this when the topic has been created. */
  forget(name: string): void {
    this.#reasons.delete(name);
  }
}
