/**
 * The groups of one aggregate query, merged from the results of its scans. A window stays open for as long as there is
 * room for it, so a record is late only if its window had to be dropped.
 */
import {
  type Accumulator,
  type Aggregate,
  checkedLength,
  compareScalars,
  emptyAccumulator,
  type Group,
  limitExceeded,
  mergeAccumulator,
  resultOf,
  scalarToJson,
} from './aggregates.ts';
import type { AggregateFailure, QueryPlan } from './jobs.ts';
import { queryLimits } from './limits.ts';
import { addCandidates, takeOverruled } from './mixed-types.ts';

export interface AggregateRow {
  readonly key: string;
  readonly cells: readonly string[];
  readonly isClosed: boolean;
}

/** Closing more windows than necessary saves sorting them again after every scan. */
const fillAfterClosing = 0.9;

export class GroupTable {
  /** The records that matched, including the late ones. */
  records = 0;
  lateRecords = 0;
  /** The records that `min` or `max` left out for their type. A scan's own count does not include them. */
  failedRecords = 0;
  firstFailure = '';
  /** The approximate memory that the groups occupy. */
  bytes = 0;
  /** The part of `bytes` that grows with the number of different values. */
  #valueBytes = 0;
  readonly #plan: QueryPlan;
  readonly #groups = new Map<string, Group>();
  readonly #failures = new Map<number, AggregateFailure>();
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

  /** The records that each aggregate left out, in the order of the columns. */
  get failures(): { column: string; records: number; first: string }[] {
    return this.#plan.columns.flatMap(({ name, isKey, index }) => {
      const failure = isKey ? undefined : this.#failures.get(index);
      return failure === undefined ? [] : [{ column: name, records: failure.records, first: failure.first }];
    });
  }

  /** Takes ownership of the groups. Call `makeRoom` afterward. */
  merge(groups: readonly Group[], failures: readonly AggregateFailure[] = []): void {
    for (const failure of failures) this.#addFailure(failure);
    for (const group of groups) {
      this.records += group.records;
      if (group.windowStartMs <= this.#lastClosedStartMs) {
        this.lateRecords += group.records;
        continue;
      }
      const known = this.#groups.get(group.key);
      if (known !== undefined) this.#account(known, -1);
      const target = known ?? { ...group, accumulators: group.accumulators.map(emptyAccumulator) };
      for (const [index, { name }] of this.#plan.functions.entries()) {
        mergeAccumulator(target.accumulators[index] as Accumulator, name, group.accumulators[index] as Accumulator);
      }
      if (known === undefined) this.#groups.set(group.key, target);
      else for (const [types, candidates] of group.candidates ?? []) addCandidates(known, types, candidates);
      for (const failure of takeOverruled(target)) {
        this.failedRecords += failure.newlyFailed;
        this.firstFailure ||= failure.first;
        this.#addFailure(failure);
      }
      this.#account(target, 1);
      this.#changed.add(target);
    }
  }

  /**
   * If the table is over a limit, closes the oldest windows that start at or before `startMaxMs`, but never the newest,
   * and returns their final rows. Throws LIMIT_EXCEEDED if that is not enough.
   */
  makeRoom(startMaxMs: number): AggregateRow[] {
    if (this.#fill <= 1) return [];
    const windows = [...Map.groupBy(this.#groups.values(), (group) => group.windowStartMs)];
    const closed: Group[] = [];
    for (const [startMs, groups] of windows.sort(([left], [right]) => left - right).slice(0, -1)) {
      if (startMs > startMaxMs || this.#fill <= fillAfterClosing) break;
      this.#lastClosedStartMs = startMs;
      for (const group of groups) {
        this.#groups.delete(group.key);
        this.#changed.delete(group);
        this.#account(group, -1);
        closed.push(group);
      }
    }
    if (this.#fill <= 1) return this.#rowsOf(closed, true);
    if (this.#groups.size <= queryLimits.groups) {
      const text = `the query's distinct counts and percentiles need more than ${queryLimits.valueBytes / 2 ** 20} MiB`;
      throw limitExceeded(`${text}: use approx_count_distinct() or approx_percentile(), fewer groups or fewer records`);
    }
    const advice = 'group by fewer values, use a longer window, or narrow the filter or the time range';
    throw limitExceeded(`the query has more than ${queryLimits.groups} groups: ${advice}`);
  }

  /** Returns the rows that have changed since the last call, sorted by window and group. */
  takeChanges(): AggregateRow[] {
    const rows = this.#rowsOf([...this.#changed], false);
    this.#changed.clear();
    return rows;
  }

  /** The used share of the nearer limit. */
  get #fill(): number {
    return Math.max(this.#groups.size / queryLimits.groups, this.#valueBytes / queryLimits.valueBytes);
  }

  #addFailure({ index, records, first }: AggregateFailure): void {
    const known = this.#failures.get(index);
    this.#failures.set(index, { index, records: records + (known?.records ?? 0), first: known?.first ?? first });
  }

  #account(group: Group, sign: 1 | -1): void {
    let valueBytes = 0;
    for (const { values } of group.accumulators) valueBytes += values?.bytes ?? 0;
    // The first entry is part of a group's fixed size, so that a plain `min` of strings never counts toward this limit.
    valueBytes += 256 * Math.max(0, (group.candidates?.size ?? 0) - 1);
    this.#valueBytes += sign * valueBytes;
    this.bytes += sign * (256 + 64 * group.accumulators.length + 3 * checkedLength(group) + valueBytes);
  }

  #rowsOf(groups: Group[], isClosed: boolean): AggregateRow[] {
    const { columns, functions } = this.#plan;
    return groups.sort(compareGroups).map(({ key, cells, accumulators }) => ({
      key,
      isClosed,
      cells: columns.map(({ isKey, index }) =>
        isKey
          ? (cells[index] as string)
          : scalarToJson(resultOf(functions[index] as Aggregate, accumulators[index] as Accumulator)),
      ),
    }));
  }
}

function compareGroups(left: Group, right: Group): number {
  for (const [index, value] of left.order.entries()) {
    const difference = compareScalars(value, right.order[index] ?? null);
    if (difference !== 0) return difference;
  }
  return 0;
}
