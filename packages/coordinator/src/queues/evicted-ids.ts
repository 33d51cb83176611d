/** Finds the evicted pages that may have a job ID. It keeps only a hash of each ID, so a page may turn out not to have it. */
import { assert } from '@fleetmq/shared';
import { hashOfId } from '@fleetmq/shared/internal';

/** With this many, a lookup among ten million IDs compares 150 numbers. */
const bucketCount = 2 ** 16;
const slotsMax = 2 ** 32;

export class EvictedIds {
  /** By the low half of the hash. An entry has the high half and the page's slot in one number, which takes 8 bytes. */
  readonly #buckets = new Map<number, number[]>();

  get isEmpty(): boolean {
    return this.#buckets.size === 0;
  }

  add(slot: number, hashes: Iterable<number> = []): void {
    for (const hash of hashes) {
      const bucket = this.#buckets.get(hash % bucketCount);
      if (bucket === undefined) this.#buckets.set(hash % bucketCount, [entryOf(hash, slot)]);
      else bucket.push(entryOf(hash, slot));
    }
  }

  delete(slot: number, hashes: Iterable<number> = []): void {
    for (const hash of hashes) {
      const bucket = this.#buckets.get(hash % bucketCount) ?? [];
      const index = bucket.indexOf(entryOf(hash, slot));
      assert(index >= 0, 'the ID of an evicted job is not in the index');
      bucket[index] = bucket.at(-1) as number;
      bucket.pop();
      if (bucket.length === 0) this.#buckets.delete(hash % bucketCount);
    }
  }

  slotsOf(id: string): number[] {
    if (this.isEmpty) return [];
    const hash = hashOfId(id);
    const first = entryOf(hash, 0);
    const bucket = this.#buckets.get(hash % bucketCount) ?? [];
    return bucket.filter((entry) => entry >= first && entry < first + slotsMax).map((entry) => entry - first);
  }
}

function entryOf(hash: number, slot: number): number {
  return Math.floor(hash / bucketCount) * slotsMax + slot;
}
