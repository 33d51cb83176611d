/**
 * One subject's rows in a membership table, from a lookup and from the live feed, in either order. Where a row has records in
 * several partitions, the one that was stored last decides, and a removal wins a tie.
 */
import { assert } from '@fleetmq/shared';
import type { KeyedRecord } from './block.ts';

export interface Row {
  readonly key: string;
  readonly partition: number;
  readonly offset: number;
  readonly appendTimeMs: number;
  readonly isRemoved: boolean;
}

export class SubjectRows {
  /** Each key's newest record in each partition. */
  readonly #byKey = new Map<string, Row[]>();
  /** The feed's records that have arrived during the lookup. */
  #early: { readonly row: Row; readonly erased: KeyedRecord['erased'] }[] | undefined = [];
  /** For each partition, the offset before which the lookup has found everything. */
  #loadedTo: ReadonlyMap<number, number> = new Map();

  get size(): number {
    return this.#byKey.size;
  }

  get isLoaded(): boolean {
    return this.#early === undefined;
  }

  /** `rows` has each key's newest record before `loadedTo`. */
  load(rows: readonly Row[], loadedTo: ReadonlyMap<number, number>): void {
    const early = this.#early;
    assert(early !== undefined, "a subject's rows are loaded only once");
    this.#early = undefined;
    this.#loadedTo = loadedTo;
    for (const row of rows) this.#put(row);
    for (const { row, erased } of early) this.follow(row, erased);
  }

  /** Applies the feed's next record, which is an erasure marker if it has `erased`. */
  follow(row: Row, erased: KeyedRecord['erased']): void {
    if (this.#early !== undefined) {
      this.#early.push({ row, erased });
      return;
    }
    if (row.offset < (this.#loadedTo.get(row.partition) ?? 0)) return;
    if (erased === undefined) {
      this.#put(row);
      return;
    }
    const known = this.#byKey.get(row.key)?.find(({ partition }) => partition === row.partition);
    if (known !== undefined && known.offset >= erased.fromOffset && known.offset < erased.toOffset)
      this.#put({ ...known, isRemoved: true });
  }

  /** Returns the row if it exists, and has not expired by falling before the start of its partition. */
  find(key: string, startOf: (partition: number) => number): Row | undefined {
    const rows = this.#byKey.get(key) ?? [];
    const [newest] = rows.toSorted(
      (a, b) => b.appendTimeMs - a.appendTimeMs || Number(b.isRemoved) - Number(a.isRemoved),
    );
    return newest === undefined || newest.isRemoved || newest.offset < startOf(newest.partition) ? undefined : newest;
  }

  #put(row: Row): void {
    const others = (this.#byKey.get(row.key) ?? []).filter(({ partition }) => partition !== row.partition);
    this.#byKey.set(row.key, [...others, row]);
  }
}
