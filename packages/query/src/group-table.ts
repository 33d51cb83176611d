/**
 * The groups of one aggregate query, merged from the results of its scans. A window stays open for as long as there is
 * room for it, so a record is late only if its window had to be dropped.
 */
import {
  type Accumulator,
  type AggregateFunction,
  checkedLength,
  compareScalars,
  emptyAccumulator,
  type Group,
  limitExceeded,
  mergeAccumulator,
  resultOf,
  scalarToJson,
} from './aggregates.ts';
import type { QueryPlan } from './jobs.ts';
import { queryLimits } from './limits.ts';

export interface AggregateRow {
  readonly key: string;
  readonly cells: readonly string[];
  readonly isClosed: boolean;
}

/** Closing more windows than necessary saves sorting them again after every scan. */
const groupsAfterClosing = 0.9 * queryLimits.groups;

export class GroupTable {
  /** The records that matched, including the late ones. */
  records = 0;
  lateRecords = 0;
  /** The approximate memory that the groups occupy. */
  bytes = 0;
  readonly #plan: QueryPlan;
  readonly #groups = new Map<string, Group>();
  readonly #changed = new Set<Group>();
  #lastClosedStartMs = Number.NEGATIVE_INFINITY;

  constructor(plan: QueryPlan) {
    this.#plan = plan;
    if (plan.columns.some(({ isKey }) => isKey)) return;
    // As in SQL, a query without keys has its one row even if nothing matches.
    const accumulators = plan.functions.map(emptyAccumulator);
    this.merge([{ key: '[]', windowStartMs: 0, cells: [], order: [], accumulators, records: 0 }]);
  }

  get hasChanges(): boolean {
    return this.#changed.size > 0;
  }

  /** Takes ownership of the groups. Call `makeRoom` afterward. */
  merge(groups: readonly Group[]): void {
    for (const group of groups) {
      this.records += group.records;
      if (group.windowStartMs <= this.#lastClosedStartMs) {
        this.lateRecords += group.records;
        continue;
      }
      const known = this.#groups.get(group.key);
      if (known === undefined) this.#groups.set(group.key, group);
      else {
        this.bytes -= bytesOf(known);
        for (const [index, name] of this.#plan.functions.entries()) {
          mergeAccumulator(known.accumulators[index] as Accumulator, name, group.accumulators[index] as Accumulator);
        }
      }
      this.bytes += bytesOf(known ?? group);
      this.#changed.add(known ?? group);
    }
  }

  /**
   * If there are too many groups, closes the oldest windows that start at or before `startMaxMs`, but never the newest,
   * and returns their final rows. Throws LIMIT_EXCEEDED if that is not enough.
   */
  makeRoom(startMaxMs: number): AggregateRow[] {
    if (this.#groups.size <= queryLimits.groups) return [];
    const windows = [...Map.groupBy(this.#groups.values(), (group) => group.windowStartMs)];
    const closed: Group[] = [];
    for (const [startMs, groups] of windows.sort(([left], [right]) => left - right).slice(0, -1)) {
      if (startMs > startMaxMs || this.#groups.size <= groupsAfterClosing) break;
      this.#lastClosedStartMs = startMs;
      for (const group of groups) {
        this.#groups.delete(group.key);
        this.#changed.delete(group);
        this.bytes -= bytesOf(group);
        closed.push(group);
      }
    }
    if (this.#groups.size <= queryLimits.groups) return this.#rowsOf(closed, true);
    const advice = 'group by fewer values, use a longer window, or narrow the filter or the time range';
    throw limitExceeded(`the query has more than ${queryLimits.groups} groups: ${advice}`);
  }

  /** Returns the rows that have changed since the last call, sorted by window and group. */
  takeChanges(): AggregateRow[] {
    const rows = this.#rowsOf([...this.#changed], false);
    this.#changed.clear();
    return rows;
  }

  #rowsOf(groups: Group[], isClosed: boolean): AggregateRow[] {
    const { columns, functions } = this.#plan;
    return groups.sort(compareGroups).map(({ key, cells, accumulators }) => ({
      key,
      isClosed,
      cells: columns.map(({ isKey, index }) =>
        isKey
          ? (cells[index] as string)
          : scalarToJson(resultOf(functions[index] as AggregateFunction, accumulators[index] as Accumulator)),
      ),
    }));
  }
}

function bytesOf(group: Group): number {
  return 256 + 64 * group.accumulators.length + 3 * checkedLength(group);
}

function compareGroups(left: Group, right: Group): number {
  for (const [index, value] of left.order.entries()) {
    const difference = compareScalars(value, right.order[index] ?? null);
    if (difference !== 0) return difference;
  }
  return 0;
}
