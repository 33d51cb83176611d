/**
 * An LRU cache of the sealed segments whose file is open and whose index is in memory, for one log or shared by many.
 * Active segments are not included.
 *
 * Invariant: it holds at most `max` segments, apart from those in use.
 */
import type { Segment } from './segment.ts';

export class OpenSegments {
  max: number;
  /** The segments, least recently used first. */
  readonly #held = new Set<Segment>();

  constructor(max: number) {
    this.max = max;
  }

  get size(): number {
    return this.#held.size;
  }

  /**
   * Stops tracking a segment that is no longer held open or no longer sealed. Its owner is responsible for closing it.
   */
  forget(segment: Segment): void {
    this.#held.delete(segment);
  }

  /** Records a use of a sealed segment, and closes the least recently used segments above the limit. */
  async noteUse(segment: Segment): Promise<void> {
    this.#held.delete(segment);
    this.#held.add(segment);
    for (const oldest of this.#held) {
      if (this.#held.size <= this.max) return;
      if (oldest.users > 0) continue;
      this.#held.delete(oldest);
      oldest.index = undefined;
      oldest.indexIsProven = false;
      await oldest.close();
    }
  }
}
