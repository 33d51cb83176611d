/**
 * Maps a job ID, or a key, to the evicted pages that may have it. It keeps only hashes, so a page may turn out not to have it.
 *
 * The table uses linear hashing (Litwin, 1980), which adds one bucket at a time. An ID therefore takes as little memory in a
 * small queue as in a large one, and growing the table never blocks the event loop.
 */
import { assert, hashOfId } from '@fleetmq/shared';

/** The mean number of entries in a bucket. It is large so that the fixed size of a bucket's array hardly counts. */
const bucketEntries = 64;
/**
 * An entry packs a hash and a page's slot into one number, which takes 8 bytes. It leaves out the lowest six bits of the hash,
 * because the bucket's index already has them.
 */
const bucketsMin = 2 ** 6;
const slotsMax = 2 ** 27;

export class EvictedIds {
  readonly #buckets: (number[] | undefined)[] = [];
  /** The table doubles in rounds. The current round splits `#roundSize` buckets in two, and has split the first `#splitCount`. */
  #roundSize = bucketsMin;
  #splitCount = 0;
  #size = 0;

  get isEmpty(): boolean {
    return this.#size === 0;
  }

  add(slot: number, hashes: Iterable<number> = []): void {
    assert(slot < slotsMax, 'a queue has too many slots');
    for (const hash of hashes) {
      this.#insert(hash, slot);
      if (++this.#size > bucketEntries * (this.#roundSize + this.#splitCount)) this.#split();
    }
  }

  delete(slot: number, hashes: Iterable<number> = []): void {
    for (const hash of hashes) {
      const bucket = this.#buckets[this.#indexOf(hash)] ?? [];
      const index = bucket.indexOf(entryOf(hash, slot));
      assert(index >= 0, 'the ID of an evicted job is not in the index');
      bucket[index] = bucket.at(-1) as number;
      bucket.pop();
      if (bucket.length === 0) this.#buckets[this.#indexOf(hash)] = undefined;
      this.#size--;
    }
  }

  slotsOf(id: string): number[] {
    return this.isEmpty ? [] : this.slotsOfHash(hashOfId(id));
  }

  slotsOfHash(hash: number): number[] {
    const first = entryOf(hash, 0);
    const slots: number[] = [];
    for (const entry of this.#buckets[this.#indexOf(hash)] ?? []) {
      if (entry >= first && entry < first + slotsMax) slots.push(entry - first);
    }
    return slots;
  }

  #indexOf(hash: number): number {
    const index = hash & (this.#roundSize - 1);
    return index < this.#splitCount ? hash & (2 * this.#roundSize - 1) : index;
  }

  #insert(hash: number, slot: number): void {
    const index = this.#indexOf(hash);
    const bucket = this.#buckets[index];
    if (bucket === undefined) this.#buckets[index] = [entryOf(hash, slot)];
    else bucket.push(entryOf(hash, slot));
  }

  #split(): void {
    const index = this.#splitCount++;
    const entries = this.#buckets[index] ?? [];
    this.#buckets[index] = undefined;
    for (const entry of entries)
      this.#insert(Math.floor(entry / slotsMax) * bucketsMin + (index % bucketsMin), entry % slotsMax);
    if (this.#splitCount < this.#roundSize) return;
    this.#roundSize *= 2;
    this.#splitCount = 0;
  }
}

function entryOf(hash: number, slot: number): number {
  return Math.floor(hash / bucketsMin) * slotsMax + slot;
}
