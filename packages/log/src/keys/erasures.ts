/** Decides which records the erasure markers in some runs cover. It loads a key's markers when the key first comes up. */
import { firstWhere, toLatin1 } from '@fleetmq/shared';
import { KeyRanges } from './key-ranges.ts';
import type { Offsets, Run } from './run.ts';
import { visitEntries } from './search.ts';

/** By the stored key, in the form of `toLatin1`. */
export type ErasedRanges = ReadonlyMap<string, readonly Offsets[]>;

export class Erasures {
  readonly #runs: readonly Run[];
  readonly #unstable: ErasedRanges;
  readonly #from: number;
  /** The erased ranges of each key. They are sorted, and neither overlap nor touch. */
  readonly #byKey = new Map<string, readonly Offsets[]>();

  /** It is valid for records from `from` on. A marker only covers earlier offsets, so those before it do not matter. */
  constructor(runs: readonly Run[], unstable: ErasedRanges, from: number) {
    this.#unstable = unstable;
    this.#runs = runs.filter(({ summary, to }) => summary.markers !== undefined && to > from);
    this.#from = from;
  }

  /** Whether all of these offsets are erased for a key in its stored form. */
  async cover(key: Uint8Array, { from, to }: Offsets): Promise<boolean> {
    if (this.#runs.length === 0 && this.#unstable.size === 0) return false;
    const name = toLatin1(key);
    const ranges = this.#byKey.get(name) ?? (await this.#load(key, name));
    this.#byKey.set(name, ranges);
    const last = ranges[firstWhere(ranges, (range) => range.from > from) - 1];
    return last !== undefined && last.to >= to;
  }

  async #load(key: Uint8Array, name: string): Promise<Offsets[]> {
    const filter = { keys: KeyRanges.of([key]), from: this.#from, to: Number.POSITIVE_INFINITY };
    const found = (this.#unstable.get(name) ?? []).map(({ from, to }) => ({ from, to }));
    for (const run of this.#runs) {
      await visitEntries(run, run.summary.markers, filter, ({ payload }) => {
        found.push({ from: payload.varint(), to: payload.varint() });
        return true;
      });
    }
    const ranges: typeof found = [];
    for (const range of found.sort((a, b) => a.from - b.from)) {
      const last = ranges.at(-1);
      if (last === undefined || range.from > last.to) ranges.push(range);
      else last.to = Math.max(last.to, range.to);
    }
    return ranges;
  }
}
