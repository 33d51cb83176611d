/** Splits a list that may be too long for one heartbeat across several. Each full cycle reports every item. */
export class LongList {
  readonly #partMax: number;
  #next = 0;
  /** Whether the last part was not the end of the list. */
  hasMore = false;

  constructor(partMax: number) {
    this.#partMax = partMax;
  }

  /** The next part. What goes from the list meanwhile may leave something out of this round. */
  part<Item>(all: readonly Item[]): Item[] {
    const from = this.hasMore && this.#next < all.length ? this.#next : 0;
    this.#next = from + this.#partMax;
    this.hasMore = this.#next < all.length;
    return all.slice(from, this.#next);
  }
}
