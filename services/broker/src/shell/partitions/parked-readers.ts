/**
 * The readers that wait for a replica's next change. Each is woken once. A busy partition usually has one, which parks again after
 * every batch, so only further readers cost a new set.
 */
type Wake = () => void;

export class ParkedReaders {
  #first: Wake | undefined;
  #others: Set<Wake> | undefined;

  get size(): number {
    return (this.#first === undefined ? 0 : 1) + (this.#others?.size ?? 0);
  }

  /** Returns a function that removes the reader. */
  add(wake: Wake): () => void {
    if (this.size === 0) this.#first = wake;
    else this.#others = (this.#others ?? new Set()).add(wake);
    return () => {
      if (this.#first === wake) this.#first = undefined;
      else this.#others?.delete(wake);
    };
  }

  /** A reader that parks meanwhile waits for the next call. */
  wakeAll(): void {
    const first = this.#first;
    const others = this.#others;
    this.#first = undefined;
    this.#others = undefined;
    first?.();
    if (others !== undefined) for (const wake of others) wake();
  }
}
