/**
 * A set and a map for entries that come and go with every request, in a collection that lives long.
 *
 * After a few deletions, V8 replaces the hash table of a Set or a Map. Once a table is in the old generation, all its successors
 * are allocated there too, and each discarded one keeps its entries alive until the next full garbage collection. A set of the
 * calls in flight would therefore retain nearly every call. These collections move their entries to a new Set or Map from time
 * to time, which is young again.
 *
 * They keep the order of insertion. An iteration skips the entries that are deleted meanwhile, and may miss those that are added.
 * Source: OrderedHashTable::Rehash in V8's src/objects/ordered-hash-table.cc.
 */

/** A larger collection waits for as many deletions as it has entries, so that a deletion takes constant time on average. */
const deletionsMin = 32;

export class BusySet<Item> {
  #items = new Set<Item>();
  #deletions = 0;

  get size(): number {
    return this.#items.size;
  }

  has(item: Item): boolean {
    return this.#items.has(item);
  }

  add(item: Item): this {
    this.#items.add(item);
    return this;
  }

  delete(item: Item): boolean {
    if (!this.#items.delete(item)) return false;
    if (++this.#deletions >= Math.max(deletionsMin, this.size)) {
      this.#items = new Set(this.#items);
      this.#deletions = 0;
    }
    return true;
  }

  clear(): void {
    this.#items = new Set();
  }

  *[Symbol.iterator](): Generator<Item, void> {
    const items = this.#items;
    for (const item of items) if (items === this.#items || this.has(item)) yield item;
  }
}

export class BusyMap<Key, Value> {
  #entries = new Map<Key, Value>();
  #deletions = 0;

  get size(): number {
    return this.#entries.size;
  }

  has(key: Key): boolean {
    return this.#entries.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key);
  }

  set(key: Key, value: Value): this {
    this.#entries.set(key, value);
    return this;
  }

  delete(key: Key): boolean {
    if (!this.#entries.delete(key)) return false;
    if (++this.#deletions >= Math.max(deletionsMin, this.size)) {
      this.#entries = new Map(this.#entries);
      this.#deletions = 0;
    }
    return true;
  }

  clear(): void {
    this.#entries = new Map();
  }

  *keys(): Generator<Key, void> {
    for (const key of this.#entries.keys()) if (this.has(key)) yield key;
  }

  *values(): Generator<Value, void> {
    for (const key of this.keys()) yield this.get(key) as Value;
  }

  *[Symbol.iterator](): Generator<[Key, Value], void> {
    for (const key of this.keys()) yield [key, this.get(key) as Value];
  }
}
