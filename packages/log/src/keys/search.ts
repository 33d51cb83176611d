/**
 * Searches the trees of one run. Every page's parent knows its range of offsets, so a best-first traversal yields the
 * entries of any selection in the order of their offsets, and reads only the pages that overlap those offsets.
 */
import type { WireReader } from '@fleetmq/shared';
import { firstWhere } from '@fleetmq/shared';
import { Heap } from './heap.ts';
import { compareKeys, type KeyRange, type KeyRanges } from './key-ranges.ts';
import { Entry, type PageRef } from './pages.ts';
import type { Offsets, Run } from './run.ts';

export interface Filter extends Offsets {
  readonly keys: KeyRanges;
}

/** Leaves are decoded without yielding, so all searches can share this. */
const entry = new Entry();

function mayMatch(ref: PageRef, { keys, from, to }: Filter): boolean {
  return ref.maxOffset >= from && ref.minOffset < to && keys.overlaps(ref.firstKey, ref.lastKey);
}

function matchingChildren(children: readonly PageRef[], filter: Filter): PageRef[] {
  const { ranges } = filter.keys;
  const lowest = (ranges[0] as KeyRange).low;
  const highest = (ranges.at(-1) as KeyRange).high;
  const first = firstWhere(children, ({ lastKey }) => compareKeys(lastKey, lowest) >= 0);
  const end = firstWhere(children, ({ firstKey }) => compareKeys(firstKey, highest) >= 0);
  return children.slice(first, end).filter((child) => mayMatch(child, filter));
}

function visitLeaf(leaf: Uint8Array, { keys, from, to }: Filter, visit: (entry: Entry) => boolean): boolean {
  let range = keys.ranges[0];
  for (entry.open(leaf); range !== undefined && entry.next();) {
    const { key, keyLength, offset } = entry;
    if (compareKeys(key, range.low, keyLength) < 0) continue;
    range = keys.firstEndingAfter(key, keyLength);
    const isSelected = range !== undefined && compareKeys(key, range.low, keyLength) >= 0;
    if (isSelected && offset >= from && offset < to && !visit(entry)) return false;
  }
  return true;
}

/** Visits the matching entries in the order of their keys, until `visit` returns false. */
export async function visitEntries(
  run: Run,
  ref: PageRef | undefined,
  filter: Filter,
  visit: (entry: Entry) => boolean,
): Promise<boolean> {
  if (ref === undefined || !mayMatch(ref, filter)) return true;
  const page = await run.page(ref);
  if (page instanceof Uint8Array) return visitLeaf(page, filter, visit);
  for (const child of matchingChildren(page, filter)) {
    if (!(await visitEntries(run, child, filter, visit))) return false;
  }
  return true;
}

/** An entry whose record may no longer be in the log. */
export interface Candidate {
  readonly key: Uint8Array;
  readonly offset: number;
  /** Undefined for an erasure marker. */
  readonly locator: WireReader | undefined;
}

export interface SearchOptions {
  readonly keys: KeyRanges;
  readonly isDescending: boolean;
  readonly includesMarkers: boolean;
  readonly isErased: (key: Uint8Array, offsets: Offsets) => Promise<boolean>;
}

interface PendingPage {
  /** No entry of the page comes before this. It is the offset, negated in descending order. */
  rank: number;
  readonly ref: PageRef;
  readonly isOfMarkers: boolean;
  /** A leaf that has been read, with the ranks of its remaining matches. The next one is last. */
  readonly leaf?: { readonly bytes: Uint8Array; readonly ranks: number[] };
}

/** Limits the memory of a search whose pages all overlap. */
const pendingMax = 4096;

export class RunSearch {
  readonly #run: Run;
  readonly #options: SearchOptions;
  readonly #sign: number;
  readonly #pending = new Heap<PendingPage>((a, b) => a.rank - b.rank);

  constructor(run: Run, options: SearchOptions) {
    this.#run = run;
    this.#options = options;
    this.#sign = options.isDescending ? -1 : 1;
    const { records, markers } = run.summary;
    if (records !== undefined) this.#push(records, false);
    if (markers !== undefined && options.includesMarkers) this.#push(markers, true);
  }

  /** Returns the next entry in `range`, which may only shrink from call to call. It is `costly` after `pagesMax` pages. */
  async next(range: Offsets, pagesMax: number): Promise<Candidate | 'done' | 'costly'> {
    const filter = { from: range.from, to: range.to, keys: this.#options.keys };
    let pages = 0;
    for (let page = this.#pending.first; page !== undefined; page = this.#pending.first) {
      if (page.leaf !== undefined) {
        const candidate = this.#take(page, page.leaf, range);
        if (candidate !== undefined) return candidate;
        continue;
      }
      if (pages >= pagesMax || (this.#pending.size > pendingMax && Number.isFinite(pagesMax))) return 'costly';
      this.#pending.pop();
      if (!mayMatch(page.ref, filter) || (await this.#isErased(page, range))) continue;
      await this.#expand(page, filter);
      pages++;
    }
    return 'done';
  }

  /** A marker that covers a million records lets the search skip whole subtrees. */
  async #isErased({ ref, isOfMarkers }: PendingPage, range: Offsets): Promise<boolean> {
    if (isOfMarkers || compareKeys(ref.firstKey, ref.lastKey) !== 0) return false;
    const from = Math.max(ref.minOffset, range.from);
    return this.#options.isErased(ref.firstKey, { from, to: Math.min(ref.maxOffset + 1, range.to) });
  }

  async #expand({ ref, isOfMarkers }: PendingPage, filter: Filter): Promise<void> {
    const page = await this.#run.page(ref);
    if (!(page instanceof Uint8Array)) {
      for (const child of matchingChildren(page, filter)) this.#push(child, isOfMarkers);
      return;
    }
    const ranks: number[] = [];
    visitLeaf(page, filter, ({ offset }) => ranks.push(this.#sign * offset) > 0);
    const rank = ranks.sort((a, b) => b - a).at(-1);
    if (rank !== undefined) this.#pending.push({ rank, ref, isOfMarkers, leaf: { bytes: page, ranks } });
  }

  #push(ref: PageRef, isOfMarkers: boolean): void {
    this.#pending.push({ rank: this.#options.isDescending ? -ref.maxOffset : ref.minOffset, ref, isOfMarkers });
  }

  /** Advances the first pending leaf, and returns the entry that it was at if that is still in the range. */
  #take(page: PendingPage, { bytes, ranks }: NonNullable<PendingPage['leaf']>, range: Offsets): Candidate | undefined {
    const isInRange = (rank: number): boolean => Math.abs(rank) >= range.from && Math.abs(rank) < range.to;
    const taken = ranks.pop() as number;
    while (ranks.length > 0 && !isInRange(ranks.at(-1) as number)) ranks.pop();
    page.rank = ranks.at(-1) ?? taken;
    if (ranks.length > 0) this.#pending.reorderFirst();
    else this.#pending.pop();
    if (!isInRange(taken)) return undefined;
    const offset = Math.abs(taken);
    for (entry.open(bytes); entry.next() && entry.offset !== offset;);
    return { key: entry.key.slice(0, entry.keyLength), offset, locator: page.isOfMarkers ? undefined : entry.payload };
  }
}
