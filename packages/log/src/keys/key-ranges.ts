/** The order of keys in the index, and a selection of keys as ranges in that order. */
import { type Checksum, concatBytes, WireWriter } from '@fleetmq/shared';

/** The longest key or prefix that a selection may name. */
export const selectedKeyBytesMax = 1024;
export const storedKeyBytesMax: number = selectedKeyBytesMax + 8;

/** A longer key can be selected only by a prefix, so the index keeps its start and a digest that tells it from others. */
export function storedKey(key: Uint8Array, checksum: Checksum): Uint8Array {
  if (key.length <= selectedKeyBytesMax) return key;
  let fnv = 0x811c_9dc5;
  for (let at = 0; at < key.length; at++) fnv = Math.imul(fnv ^ (key[at] as number), 0x0100_0193);
  const writer = new WireWriter(storedKeyBytesMax).raw(key.subarray(0, selectedKeyBytesMax));
  return writer.fixed32(checksum.crc32(key)).fixed32(fnv).finish();
}

/** The lengths let a cursor compare the key in its buffer without creating a view. */
export function compareKeys(
  a: Uint8Array,
  b: Uint8Array,
  aLength: number = a.length,
  bLength: number = b.length,
): number {
  const length = Math.min(aLength, bLength);
  for (let at = 0; at < length; at++) {
    const difference = (a[at] as number) - (b[at] as number);
    if (difference !== 0) return difference;
  }
  return aLength - bLength;
}

/** Returns the smallest key that is larger than `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return concatBytes([key, Uint8Array.of(0)]);
}

export interface KeyRange {
  readonly low: Uint8Array;
  /** Exclusive. */
  readonly high: Uint8Array;
  readonly isPrefix: boolean;
}

export class KeyRanges {
  /** Sorted and disjoint. */
  readonly ranges: readonly KeyRange[];

  constructor(ranges: readonly KeyRange[]) {
    this.ranges = ranges;
  }

  static of(keys: readonly Uint8Array[], prefixes: readonly Uint8Array[] = []): KeyRanges {
    const all = [...prefixes.map(prefixRange), ...keys.map((low) => ({ low, high: keyAfter(low), isPrefix: false }))];
    // The sort is stable, so a prefix comes before every range that it contains.
    all.sort((a, b) => compareKeys(a.low, b.low));
    const ranges: KeyRange[] = [];
    for (const range of all) {
      const last = ranges.at(-1);
      if (last === undefined || compareKeys(range.low, last.high) >= 0) ranges.push(range);
    }
    return new KeyRanges(ranges);
  }

  has(key: Uint8Array, length: number = key.length): boolean {
    const range = this.firstEndingAfter(key, length);
    return range !== undefined && compareKeys(key, range.low, length) >= 0;
  }

  /** Whether a key from `first` to `last` inclusive is selected. */
  overlaps(first: Uint8Array, last: Uint8Array): boolean {
    const range = this.firstEndingAfter(first);
    return range !== undefined && compareKeys(last, range.low) >= 0;
  }

  firstEndingAfter(key: Uint8Array, length: number = key.length): KeyRange | undefined {
    let low = 0;
    let high = this.ranges.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareKeys(key, (this.ranges[middle] as KeyRange).high, length) >= 0) low = middle + 1;
      else high = middle;
    }
    return this.ranges[low];
  }
}

function prefixRange(low: Uint8Array): KeyRange {
  const high = new Uint8Array(storedKeyBytesMax + 1).fill(0xff);
  high.set(low);
  return { low, high, isPrefix: true };
}
