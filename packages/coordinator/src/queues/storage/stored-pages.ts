/**
 * Collects the records of a queue's pages while the state log is replayed. Most records are overwritten by later ones, so a page
 * is decoded only in order to evict it, or when the queue is opened.
 *
 * The summary of an evicted page cannot be updated. If the replay finds a later change record, the page is *incomplete*, and is
 * read again after the replay.
 */
import { assert } from '@fleetmq/shared';
import { EvictedIds } from '../paging/evicted-ids.ts';
import { isActive, jobsToUnlist, type PageSummary, summaryOf } from '../paging/evicted-page.ts';
import type { Job } from '../values.ts';
import { foldPage, type PartName } from './change-codec.ts';
import { changeOverheadBytes } from './page-records.ts';
import type { TablePage } from './table-page.ts';

/** One record of a page: the page itself, or a change record. */
interface Part {
  readonly page: StoredPage;
  readonly slot: number;
  readonly logOffset: number;
  readonly version: number;
  readonly isChange: boolean;
  readonly length: number;
  value: Uint8Array | undefined;
}

interface StoredPage {
  readonly partition: number;
  readonly number: number;
  readonly parts: Part[];
  evicted: { readonly parts: LiveParts; readonly jobs: Job[]; readonly summary: PageSummary } | undefined;
}

/** The page's own record, followed by the change records that apply to it, in order. */
type LiveParts = readonly [Part, ...Part[]];

/** Records that must be read back from the state log. */
export interface PendingRead {
  readonly logOffsets: readonly number[];
  /** Call this with the values of those records, in the same order. */
  finish(values: readonly Uint8Array[]): void;
}

/** A change record of up to this size stays in memory, which is cheaper than reading it again. */
const smallBytes = 256;
const standInsMax = 24;

export class StoredPages {
  /** This is filled during the replay, because filling it all at once would block the event loop for a second per million IDs. */
  readonly evictedIds: EvictedIds = new EvictedIds();
  readonly evictedKeys: EvictedIds = new EvictedIds();
  /** The highest version of any record. */
  version = 0;
  readonly #parts = new Map<number, Part>();
  readonly #pages = new Map<string, StoredPage>();
  readonly #wallMs: () => number;

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  valueAt(slot: number): Uint8Array | undefined {
    return this.#parts.get(slot)?.value;
  }

  add(slot: number, name: PartName, value: Uint8Array, logOffset: number): void {
    const { partition, number, version, isChange } = name;
    const page = this.#pages.get(keyOf(name)) ?? { partition, number, parts: [], evicted: undefined };
    const part: Part = { page, slot, logOffset, version, isChange, length: value.length, value };
    page.parts.push(part);
    this.#pages.set(keyOf(name), page);
    this.#parts.set(slot, part);
    this.version = Math.max(this.version, version);
  }

  delete(slot: number): void {
    const part = this.#parts.get(slot);
    if (part === undefined) return;
    const { page } = part;
    this.#parts.delete(slot);
    page.parts.splice(page.parts.indexOf(part), 1);
    if (page.evicted?.parts.includes(part)) this.#forgetSummary(page);
    if (page.parts.length === 0) this.#pages.delete(keyOf(page));
  }

  /** Frees the memory of a slot's record, if it belongs to a page. Throws INVALID_REQUEST. */
  evict(slot: number): void {
    const part = this.#parts.get(slot);
    if (part?.value === undefined) return;
    if (!part.isChange) this.#evictPage(part.page);
    else if (part.length > smallBytes) part.value = undefined;
  }

  /** Yields a read for each incomplete page. Finishing it throws INVALID_REQUEST if a record is malformed. */
  *reads(): Generator<PendingRead, void> {
    for (const page of this.#pages.values()) {
      const parts = livePartsOf(page);
      if (parts === undefined || isSummarized(page, parts)) continue;
      const missing = parts.filter(({ value }) => value === undefined);
      if (missing.length === 0) continue;
      const finish = (values: readonly Uint8Array[]): void => {
        for (const [index, part] of missing.entries()) part.value = values[index];
        this.#evictPage(page);
      };
      yield { logOffsets: missing.map(({ logOffset }) => logOffset), finish };
    }
  }

  /**
   * Returns the pages, and the slots of obsolete records whose deletion was lost in a failover or a repair. Throws
   * INVALID_REQUEST if a record is malformed.
   */
  open(): { readonly pages: TablePage[]; readonly obsoleteSlots: number[] } {
    const pages: TablePage[] = [];
    const obsoleteSlots: number[] = [];
    for (const page of this.#pages.values()) {
      const parts = livePartsOf(page);
      for (const part of page.parts) if (!parts?.includes(part)) obsoleteSlots.push(part.slot);
      if (parts === undefined) continue;
      if (!isSummarized(page, parts)) this.#forgetSummary(page);
      const [{ slot }, ...changes] = parts;
      pages.push({
        partition: page.partition,
        number: page.number,
        slot,
        jobs: page.evicted?.jobs ?? jobsOf(parts),
        summary: page.evicted?.summary,
        changeSlots: changes.map((change) => change.slot),
        changeBytes: changes.reduce((sum, { length }) => sum + length + changeOverheadBytes, 0),
        counts: undefined,
      });
    }
    return { pages, obsoleteSlots };
  }

  #evictPage(page: StoredPage): void {
    const parts = livePartsOf(page);
    if (parts === undefined || parts.some(({ value }) => value === undefined)) return;
    const all = jobsOf(parts);
    const jobs = all.filter(isActive);
    // Only a page that was written at metadata.version 22 may be evicted in part.
    if (jobs.length > 0 && parts.at(-1)?.version === 0) return;
    const gone = all.filter((job) => !isActive(job));
    const wallMs = this.#wallMs();
    const current = summaryOf(gone, wallMs, parts.length - 1, undefined, new Set(jobsToUnlist(gone, wallMs)));
    // If the due jobs would leave too many stand-ins, they are summarized as if they were still delayed. The open queue then
    // loads the page once it has memory for their keys.
    const isSmall = current !== undefined && current.standIns.length <= standInsMax;
    const summary = isSmall ? current : summaryOf(gone, 0, parts.length - 1);
    if (summary === undefined) return;
    this.#forgetSummary(page);
    page.evicted = { parts, jobs, summary };
    this.evictedIds.add(parts[0].slot, summary.idHashes);
    this.evictedKeys.add(parts[0].slot, summary.keyHashes);
    for (const part of parts) part.value = undefined;
  }

  #forgetSummary(page: StoredPage): void {
    if (page.evicted === undefined) return;
    const { parts, summary } = page.evicted;
    this.evictedIds.delete(parts[0].slot, summary.idHashes);
    this.evictedKeys.delete(parts[0].slot, summary.keyHashes);
    page.evicted = undefined;
  }
}

function keyOf({ partition, number }: Pick<StoredPage, 'partition' | 'number'>): string {
  return `${partition}:${number}`;
}

/**
 * Returns the records that make up a page, or undefined if it has been deleted. If a repair of the state log has discarded a
 * deletion, two slots can have the same page, and the newer record counts.
 */
function livePartsOf({ parts }: StoredPage): LiveParts | undefined {
  const sorted = parts.toSorted((left, right) => left.version - right.version || left.logOffset - right.logOffset);
  const index = sorted.findLastIndex(({ isChange }) => !isChange);
  const own = sorted[index];
  return own && [own, ...sorted.slice(index + 1)];
}

/**
 * Whether the page has a summary that covers all these parts. Deleting a part discards the summary, so only an added part can
 * make it outdated.
 */
function isSummarized({ evicted }: StoredPage, parts: LiveParts): boolean {
  return evicted?.parts[0] === parts[0] && evicted.parts.length === parts.length;
}

function jobsOf([own, ...changes]: LiveParts): Job[] {
  const bytesOf = ({ value }: Part): Uint8Array => {
    assert(value !== undefined, 'a queue was opened before its incomplete pages were read');
    return value;
  };
  return foldPage(bytesOf(own), changes.map(bytesOf)).jobs;
}
