/** A binary min-heap. Each item knows its position, so any item can be removed in logarithmic time. */
import { assert } from '@fleetmq/shared';

export interface HeapItem<Item extends HeapItem<Item>> {
  /** The one heap that holds the item. */
  heap: Heap<Item> | undefined;
  heapIndex: number;
}

export class Heap<Item extends HeapItem<Item>> {
  readonly #precedes: (left: Item, right: Item) => boolean;
  readonly #items: Item[] = [];

  constructor(precedes: (left: Item, right: Item) => boolean) {
    this.#precedes = precedes;
  }

  get size(): number {
    return this.#items.length;
  }

  get first(): Item | undefined {
    return this.#items[0];
  }

  /** Returns all items, in no particular order. */
  values(): Item[] {
    return [...this.#items];
  }

  /** Returns up to `count` items from all parts of the heap, in no particular order. */
  sample(count: number): Item[] {
    const length = Math.min(count, this.size);
    return Array.from({ length }, (_, index) => this.#items[Math.floor((index * this.size) / length)] as Item);
  }

  /** Returns up to `count` of the first items, in order. */
  firsts(count: number): Item[] {
    const items: Item[] = [];
    for (let item = this.first; item !== undefined && items.length < count; item = this.first) {
      items.push(item);
      this.remove(item);
    }
    for (const item of items) this.push(item);
    return items;
  }

  push(item: Item): void {
    assert(item.heap === undefined, 'an item can be in only one heap');
    item.heap = this;
    this.#settle(item, this.#items.push(item) - 1);
  }

  remove(item: Item): void {
    assert(this.#items[item.heapIndex] === item, 'an item was removed from a heap that does not hold it');
    const last = this.#items.pop() as Item;
    item.heap = undefined;
    if (last !== item) this.#settle(last, item.heapIndex);
  }

  /** Puts the item into the hole at `start`, and moves it up or down to where it belongs. */
  #settle(item: Item, start: number): void {
    const items = this.#items;
    let hole = start;
    while (hole > 0 && this.#precedes(item, items[(hole - 1) >> 1] as Item)) hole = this.#fill(hole, (hole - 1) >> 1);
    for (let child = 2 * hole + 1; child < items.length; child = 2 * hole + 1) {
      if (child + 1 < items.length && this.#precedes(items[child + 1] as Item, items[child] as Item)) child++;
      if (!this.#precedes(items[child] as Item, item)) break;
      hole = this.#fill(hole, child);
    }
    items[hole] = item;
    item.heapIndex = hole;
  }

  /** Moves the item at `from` into the hole, and returns the new hole. */
  #fill(hole: number, from: number): number {
    const item = this.#items[from] as Item;
    this.#items[hole] = item;
    item.heapIndex = hole;
    return from;
  }
}
