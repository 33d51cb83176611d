/** Splits a list that may be too long for one heartbeat across several. Each full cycle reports every item. */
export class LongList {
  readonly #partMax: number;
  #next = 0;
  /** Whether the list continues after the part that was last returned. */
  hasMore = false;

  constructor(partMax: number) {
    this.#partMax = partMax;
  }

  /** Returns the next part. If items are removed between calls, this cycle may skip others. */
  part<Item>(all: readonly Item[]): Item[] {
    const from = this.hasMore && this.#next < all.length ? this.#next : 0;
    this.#next = from + this.#partMax;
    this.hasMore = this.#next < all.length;
    return all.slice(from, this.#next);
  }
}
