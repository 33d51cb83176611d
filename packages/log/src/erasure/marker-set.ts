/**
 * Erasure markers in little memory. A leader writes only two shapes: one record, whose key it has checked, and all of a key's
 * records below an offset. So the first takes one number, and the second one entry for each key.
 */
import type { Erasure, RecordView } from '@fleetmq/record';
import { assert, toLatin1 } from '@fleetmq/shared';
import { OffsetSet } from './offset-set.ts';

/** The memory for one log's markers. It holds a million of the first shape, or about 150,000 keys. */
const bytesMax = 16 * 1024 * 1024;
const singleBytes = 16;
const keyOverheadBytes = 80;

export class MarkerSet {
  readonly #singles = new OffsetSet();
  readonly #erasedTo = new Map<string, number>();
  /** No marker of the second shape covers this offset or a later one. */
  #keysEnd = 0;
  #bytes = 0;

  /** A full set ignores further markers. */
  get isFull(): boolean {
    return this.#bytes >= bytesMax;
  }

  add({ key, fromOffset, toOffset }: Erasure): void {
    if (this.isFull) return;
    this.#bytes += singleBytes;
    if (fromOffset > 0) {
      assert(toOffset === fromOffset + 1, `a marker covers the offsets ${fromOffset} to ${toOffset}`);
      this.#singles.add(fromOffset);
      return;
    }
    const name = toLatin1(key);
    const before = this.#erasedTo.get(name);
    if (before === undefined) this.#bytes += keyOverheadBytes + name.length;
    this.#erasedTo.set(name, Math.max(toOffset, before ?? 0));
    this.#keysEnd = Math.max(this.#keysEnd, toOffset);
  }

  has({ key, offset }: Pick<RecordView, 'key' | 'offset'>): boolean {
    if (this.#singles.count(offset, offset + 1) > 0) return true;
    if (offset >= this.#keysEnd) return false;
    return offset < (this.#erasedTo.get(key === undefined ? '' : toLatin1(key)) ?? 0);
  }

  /** Whether a record between these offsets may be erased, which only its key can tell. */
  mayHave(fromOffset: number, toOffset: number): boolean {
    return fromOffset < this.#keysEnd || this.#singles.count(fromOffset, toOffset) > 0;
  }
}
