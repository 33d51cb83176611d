/** The erasure markers of one pass, and the records that they cover. */
import type { Erasure, RecordView } from '@fleetmq/record';
import { firstWhere, toLatin1 } from '@fleetmq/shared';

interface Range {
  readonly fromOffset: number;
  toOffset: number;
}

export class ErasedRecords {
  /** The ranges of each key, disjoint and in ascending order. */
  readonly #byKey = new Map<string, Range[]>();
  /** The ranges of all keys together. */
  readonly #all: readonly Range[];
  /** The first and the last offset that any marker covers, the latter exclusive. */
  readonly fromOffset: number;
  readonly toOffset: number;

  constructor(erasures: readonly Erasure[]) {
    for (const [key, ranges] of Map.groupBy(erasures, (each) => toLatin1(each.key)))
      this.#byKey.set(key, merged(ranges));
    this.#all = merged(erasures);
    this.fromOffset = this.#all[0]?.fromOffset ?? Number.POSITIVE_INFINITY;
    this.toOffset = this.#all.at(-1)?.toOffset ?? 0;
  }

  has({ key, offset }: RecordView): boolean {
    const ranges = this.#byKey.get(key === undefined ? '' : toLatin1(key));
    return ranges !== undefined && overlaps(ranges, offset, offset + 1);
  }

  /** Whether the marker of any key covers one of these offsets. */
  mayHave(fromOffset: number, toOffset: number): boolean {
    return overlaps(this.#all, fromOffset, toOffset);
  }
}

function overlaps(ranges: readonly Range[], fromOffset: number, toOffset: number): boolean {
  const range = ranges[firstWhere(ranges, (each) => each.toOffset > fromOffset)];
  return range !== undefined && range.fromOffset < toOffset;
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
