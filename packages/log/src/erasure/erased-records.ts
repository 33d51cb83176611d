/** The erasure markers of one pass, and the records that they cover. */
import type { RecordView } from '@fleetmq/record';
import { type Erasure, erases } from '@fleetmq/record/internal';
import { toLatin1 } from '@fleetmq/shared/internal';

interface Range {
  readonly fromOffset: number;
  toOffset: number;
}

export class ErasedRecords {
  /** The ranges of each key, disjoint and in ascending order. */
  readonly #byKey = new Map<string, Range[]>();
  /** The first and the last offset that any marker covers, the latter exclusive. */
  readonly fromOffset: number;
  readonly toOffset: number;

  constructor(erasures: readonly Erasure[]) {
    for (const [key, ranges] of Map.groupBy(erasures, (each) => toLatin1(each.key)))
      this.#byKey.set(key, merged(ranges));
    this.fromOffset = erasures.reduce((least, { fromOffset }) => Math.min(least, fromOffset), Infinity);
    this.toOffset = erasures.reduce((most, { toOffset }) => Math.max(most, toOffset), 0);
  }

  has({ key, offset }: RecordView): boolean {
    const ranges = key && this.#byKey.get(toLatin1(key));
    if (ranges === undefined) return false;
    let low = 0;
    let high = ranges.length - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((ranges[middle] as Range).toOffset <= offset) low = middle + 1;
      else high = middle;
    }
    return erases(ranges[low] as Range, offset);
  }
}

function merged(erasures: readonly Erasure[]): Range[] {
  const ranges: Range[] = [];
  for (const { fromOffset, toOffset } of erasures.toSorted((left, right) => left.fromOffset - right.fromOffset)) {
    const last = ranges.at(-1);
    if (last !== undefined && fromOffset <= last.toOffset) last.toOffset = Math.max(last.toOffset, toOffset);
    else ranges.push({ fromOffset, toOffset });
  }
  return ranges;
}
