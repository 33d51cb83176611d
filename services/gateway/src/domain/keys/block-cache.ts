/**
 * Keeps the sealed blocks of all partitions within one budget. It first drops values, each of which costs one small fetch to get
 * back, and only then whole blocks, which cost a scan. A block that has been used since its last turn is spared once.
 */
import { assert } from '@fleetmq/shared';
import { countWhile, type SealedBlock } from './block.ts';

interface Entry {
  readonly log: string;
  readonly block: SealedBlock;
  isUsed: boolean;
}

/** Values keep this share of the budget, or subscribers that are slightly behind would each fetch their records. */
const valueShareMin = 1 / 8;

export class BlockCache {
  readonly #bytesMax: number;
  /** Each log's entries, ordered by their first offset. No list is empty. */
  readonly #byLog = new Map<string, Entry[]>();
  readonly #withValues = new Set<Entry>();
  readonly #keysOnly = new Set<Entry>();
  #bytes = 0;
  #keysOnlyBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Returns the block that has this offset, unless it was read before `oldestMs`. */
  find(log: string, offset: number, oldestMs: number): SealedBlock | undefined {
    const entries = this.#byLog.get(log) ?? [];
    const entry = entries[indexAfter(entries, offset) - 1];
    if (entry === undefined || entry.block.to <= offset) return undefined;
    entry.isUsed = true;
    if (entry.block.readAtMs >= oldestMs) return entry.block;
    for (const old of entries.filter(({ block }) => block.readAtMs < oldestMs)) this.#remove(old);
    return undefined;
  }

  /** Where the next block after this offset begins. */
  nextFrom(log: string, offset: number): number {
    const entries = this.#byLog.get(log) ?? [];
    return entries[indexAfter(entries, offset)]?.block.from ?? Number.POSITIVE_INFINITY;
  }

  /** Returns whether other blocks had to be removed. */
  add(log: string, block: SealedBlock): boolean {
    const entry = { log, block, isUsed: false };
    const entries = this.#byLog.getOrInsert(log, []);
    entries.splice(indexAfter(entries, block.from), 0, entry);
    this.#withValues.add(entry);
    this.#bytes += block.bytes;
    return this.shrinkTo(this.#bytesMax);
  }

  /** Returns whether blocks had to be removed. */
  shrinkTo(bytesMax: number): boolean {
    let hasRemoved = false;
    while (this.#bytes > bytesMax) {
      const removes = this.#keysOnlyBytes > bytesMax * (1 - valueShareMin);
      if (removes) this.#remove(victimOf(this.#keysOnly));
      else this.#dropValues(victimOf(this.#withValues));
      hasRemoved ||= removes;
    }
    return hasRemoved;
  }

  /** Removes the blocks for which `isObsolete` is true. */
  prune(isObsolete: (log: string, block: SealedBlock) => boolean): void {
    for (const entry of [...this.#withValues, ...this.#keysOnly]) {
      if (isObsolete(entry.log, entry.block)) this.#remove(entry);
    }
  }

  #dropValues(entry: Entry): void {
    const { block } = entry;
    this.#bytes -= block.bytes;
    block.dropValues();
    this.#bytes += block.bytes;
    this.#keysOnlyBytes += block.bytes;
    this.#withValues.delete(entry);
    this.#keysOnly.add(entry);
  }

  #remove(entry: Entry): void {
    const entries = this.#byLog.get(entry.log) ?? [];
    const index = entries.indexOf(entry);
    assert(index >= 0, 'a block was removed from the cache twice');
    entries.splice(index, 1);
    if (entries.length === 0) this.#byLog.delete(entry.log);
    this.#bytes -= entry.block.bytes;
    this.#withValues.delete(entry);
    if (this.#keysOnly.delete(entry)) this.#keysOnlyBytes -= entry.block.bytes;
    assert((this.#byLog.size === 0) === (this.#bytes === 0), 'the blocks do not add up to the size of the cache');
  }
}

function indexAfter(entries: readonly Entry[], offset: number): number {
  return countWhile(entries.length, (index) => (entries[index] as Entry).block.from <= offset);
}

function victimOf(entries: Set<Entry>): Entry {
  assert(entries.size > 0, 'the cache is over its budget without a block to evict');
  for (;;) {
    const entry = entries.values().next().value as Entry;
    if (!entry.isUsed) return entry;
    entry.isUsed = false;
    entries.delete(entry);
    entries.add(entry);
  }
}
