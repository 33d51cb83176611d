/**
 * Holds a queue's jobs by partition and offset, in the pages in which they are stored, and tracks what has yet to be stored. A
 * job that is below its partition's cursor and in no page is finished.
 *
 * The key of a page's record in the state log is a slot number, which later pages reuse. The number of keys that compaction must
 * track therefore depends on the size of the backlog, and not on how many jobs have ever run.
 *
 * Jobs may be evicted (paging.ts). A method that needs a job asserts that its caller has loaded it (operations.ts).
 */
import { assert, type WireReader } from '@fleetmq/shared';
import type { ReplayedIds } from '../ids/id-segment.ts';
import type { EvictedIds } from '../paging/evicted-ids.ts';
import { type PageSummary, stateIn } from '../paging/evicted-page.ts';
import { LoadedPages } from '../paging/loaded-pages.ts';
import type { ResultBlock } from '../results/result-block.ts';
import {
  isFinished,
  isTombstone,
  type Job,
  type JobPosition,
  type JobState,
  jobState,
  type QueueRecord,
  shortKeyOf,
} from '../values.ts';
import { partNameOf } from './change-codec.ts';
import {
  changeOf,
  changeOverheadBytes,
  changesMax,
  type JobChange,
  type PendingPage,
  shouldFold,
} from './page-records.ts';
import { cursorsSlot, decodeCursors, encodeCursors, encodePage, openAttachment, pageOf } from './record-codec.ts';
import type { StoredSlots } from './stored-slots.ts';
import { hasUnfinished, jobAt, jobsOf, lowerBound, type TablePage } from './table-page.ts';

export class JobTable {
  /** The candidates for eviction: `loaded` has pages whose jobs are all in memory, and `partial` those that are partly evicted. */
  readonly loaded: LoadedPages = new LoadedPages();
  readonly partial: LoadedPages = new LoadedPages();
  /** The evicted pages that must be loaded so that they can be folded. */
  readonly unfolded: Set<TablePage> = new Set();
  pageCount = 0;
  readonly evictedIds: EvictedIds;
  readonly evictedKeys: EvictedIds;
  readonly #topicId: string;
  #cursors: number[] = [];
  /** By partition, and then by page number. */
  readonly #pages: Map<number, TablePage>[] = [];
  /** The pages that have evicted jobs, by slot. */
  readonly #evicted = new Map<number, TablePage>();
  /** By slot: the offset of its latest record in the state log. */
  readonly #logOffsets: number[] = [];
  /** The changed pages by slot, in the order of their first change. */
  readonly #dirty = new Map<number, PendingPage>();
  /** The changed pages that have reserved a slot for a change record, by that slot. */
  readonly #changing = new Map<number, PendingPage>();
  /** The highest version of any page or change record. Each new one gets the next. */
  #version: number;
  #areCursorsDirty = false;
  #storedCursors: readonly number[];
  /** The attachments that were found when the queue was opened, by slot, until their owners `take` them. */
  readonly attachments: Map<number, Uint8Array> = new Map();
  /** The blocks of results that the replay has evicted, until `Results` takes them. */
  readonly evictedResults: ResultBlock[];
  /** The blocks of spilled IDs that the replay has evicted, until `SpilledIds` takes them. */
  readonly replayedIds: ReplayedIds;
  /** The changed attachments by slot, each as the function that encodes it, or as undefined if it is deleted. */
  readonly #dirtyAttachments = new Map<number, (() => Uint8Array) | undefined>();
  readonly #freeSlots: number[] = [];
  #lastSlot = cursorsSlot;

  /** Throws INVALID_REQUEST if a record is malformed. */
  constructor(topicId: string, stored: StoredSlots) {
    this.#topicId = topicId;
    this.evictedIds = stored.pages.evictedIds;
    this.evictedKeys = stored.pages.evictedKeys;
    this.evictedResults = [...stored.evictedResults.values()];
    this.replayedIds = stored.ids;
    this.#version = stored.pages.version;
    for (const [slot, logOffset] of stored.logOffsets) {
      this.#lastSlot = Math.max(this.#lastSlot, slot);
      this.#logOffsets[slot] = logOffset;
    }
    for (let slot = this.#lastSlot; slot > cursorsSlot; slot--)
      if (!stored.logOffsets.has(slot)) this.#freeSlots.push(slot);
    for (const [slot, value] of stored.values) {
      if (slot === cursorsSlot) this.#cursors = decodeCursors(value);
      else if (partNameOf(value) === undefined) this.attachments.set(slot, value);
    }
    this.#storedCursors = [...this.#cursors];
    const { pages, obsoleteSlots } = stored.pages.open();
    for (const slot of obsoleteSlots) this.detach(slot);
    for (const page of pages) {
      this.#insert(page);
      this.#forgetUnread(page);
      // A restore leaves empty pages.
      if (page.jobs.length === 0 && page.summary === undefined) this.fold(page);
    }
  }

  /**
   * Drops a page's jobs that are past the cursor, which a failover can leave behind. They will be read again, and must not run
   * before that.
   */
  #forgetUnread({ partition, number, jobs, summary }: TablePage): void {
    const cursor = this.cursor(partition);
    if (number < pageOf(cursor)) return;
    if (summary !== undefined) summary.validBefore = cursor;
    for (const job of jobs.filter((each) => each.offset >= cursor && !isTombstone(each))) this.delete(job);
  }

  /** The partition's next offset to read. */
  cursor(partition: number): number {
    return this.#cursors[partition] ?? 0;
  }

  /** Whether the next coordinator would read this position after a failover, because the stored cursor has not passed it. */
  mayBeRead({ partition, offset }: JobPosition): boolean {
    return offset >= (this.#storedCursors[partition] ?? 0);
  }

  setCursor(partition: number, offset: number): void {
    if (offset === this.cursor(partition)) return;
    while (this.#cursors.length <= partition) this.#cursors.push(0);
    this.#cursors[partition] = offset;
    this.#areCursorsDirty = true;
  }

  /** Returns the job at this position, if there is one. It must not be evicted. */
  get(position: JobPosition): Job | undefined {
    const job = this.getLoaded(position);
    assert(job !== undefined || this.evictedState(position) === undefined, 'a job was used before it was loaded');
    return job;
  }

  /** Like `get`, but returns undefined for a job that is evicted. */
  getLoaded(position: JobPosition): Job | undefined {
    const page = this.pageAt(position);
    return page && jobAt(page, position.offset);
  }

  /** Returns the job's state if it is evicted. */
  evictedState(position: JobPosition): JobState | undefined {
    const summary = this.pageAt(position)?.summary;
    return summary && stateIn(summary, position.offset);
  }

  /** Returns the job's state without loading its page. */
  stateOf(position: JobPosition): JobState | undefined {
    return this.getLoaded(position)?.state ?? this.evictedState(position);
  }

  isUnfinished(position: JobPosition): boolean {
    const page = this.pageAt(position);
    const job = page && jobAt(page, position.offset);
    if (job !== undefined) return !isFinished(job);
    if (page?.summary === undefined || !hasUnfinished(page)) return false;
    return (stateIn(page.summary, position.offset) ?? jobState.finished) !== jobState.finished;
  }

  /** Asserts that this position's page, if it exists, has no evicted jobs, so that a job can be added to it. */
  requirePage(position: JobPosition): void {
    const page = this.pageAt(position);
    if (page !== undefined) jobsOf(page);
  }

  add(job: Job): void {
    const { offset } = job;
    const page = this.pageAt(job) ?? this.#createPage(job);
    const jobs = jobsOf(page);
    if (offset > (jobs.at(-1)?.offset ?? -1)) jobs.push(job);
    else {
      const index = lowerBound(jobs, offset);
      assert(jobs[index]?.offset !== offset, 'two jobs have the same position');
      jobs.splice(index, 0, job);
    }
    this.touch(job);
  }

  /** Marks a job as changed. */
  touch(job: Job, change: JobChange = 'anything'): void {
    const page = this.pageAt(job) as TablePage;
    assert(jobAt(page, job.offset) === job, 'a job was changed that is not in its page');
    page.counts = undefined;
    const { jobs } = this.#pendingOf(page);
    if (change === 'anything' || !jobs.has(job.offset)) jobs.set(job.offset, change);
  }

  /** Makes the next commit store the whole page. An evicted page is stored once it has been loaded. */
  fold(page: TablePage): void {
    if (page.summary === undefined) this.#pendingOf(page).mustFold = true;
    else this.unfolded.add(page);
  }

  /**
   * Folds a page if it has change records. That lets compaction remove its older records, which still have the errors of removed
   * jobs.
   */
  foldChanges(page: TablePage): void {
    if (page.changeSlots.length > 0) this.fold(page);
  }

  #pendingOf(page: TablePage): PendingPage {
    const pending = this.#dirty.get(page.slot) ?? { page, jobs: new Map(), mustFold: false, changeSlot: undefined };
    this.#dirty.set(page.slot, pending);
    return pending;
  }

  delete(job: Job): void {
    const { jobs } = this.pageAt(job) as TablePage;
    this.touch(job);
    jobs.splice(lowerBound(jobs, job.offset), 1);
  }

  /** Deletes all jobs of a page, without loading it. */
  clear(page: TablePage): void {
    this.replace(page, [], undefined);
    this.fold(page);
  }

  /** Sets which of a page's jobs are in memory, and the summary of the others. */
  replace(page: TablePage, jobs: Job[], summary: PageSummary | undefined): void {
    assert(summary === undefined || !this.#dirty.has(page.slot), 'a page was evicted before its changes were stored');
    this.evictedIds.delete(page.slot, page.summary?.idHashes);
    this.evictedIds.add(page.slot, summary?.idHashes);
    this.evictedKeys.delete(page.slot, page.summary?.keyHashes);
    this.evictedKeys.add(page.slot, summary?.keyHashes);
    page.jobs = jobs;
    page.summary = summary;
    page.counts = undefined;
    this.#register(page);
    if (this.unfolded.delete(page)) this.fold(page);
  }

  #register(page: TablePage): void {
    if (page.summary === undefined) {
      this.#evicted.delete(page.slot);
      this.partial.delete(page);
      this.loaded.use(page);
    } else {
      this.#evicted.set(page.slot, page);
      this.loaded.delete(page);
      this.partial.use(page);
    }
  }

  /** Yields the jobs of a partition in order, from this offset on. The table must not change meanwhile, and none may be evicted. */
  *from({ partition, offset }: JobPosition): Generator<Job, void> {
    for (const page of this.pagesOf(partition, offset)) {
      for (const job of jobsOf(page)) if (job.offset >= offset) yield job;
    }
  }

  /** Returns the pages that overlap a range of offsets, in order. */
  pagesOf(partition: number, startOffset = 0, endOffset: number = Number.POSITIVE_INFINITY): TablePage[] {
    const [first, last] = [pageOf(startOffset), pageOf(endOffset - 1)];
    if (first === last) return [this.#pages[partition]?.get(first) ?? []].flat();
    const pages = [...(this.#pages[partition]?.values() ?? [])];
    return pages.filter(({ number }) => number >= first && number <= last).sort((a, b) => a.number - b.number);
  }

  /** Yields every page, in no particular order. */
  *pages(): Generator<TablePage, void> {
    for (const pages of this.#pages) yield* pages.values();
  }

  /** Visits every job that is in memory, in no particular order. */
  visit(visitor: (job: Job) => void): void {
    for (const { jobs } of this.pages()) for (const job of jobs) visitor(job);
  }

  slotOf(position: JobPosition): number | undefined {
    return this.pageAt(position)?.slot;
  }

  evictedAt(slot: number): TablePage | undefined {
    return this.#evicted.get(slot);
  }

  /** Returns the pages whose unlisted jobs (evicted-page.ts) may have this key. */
  pagesWithKey(key: number): TablePage[] {
    if (key === 0 || this.evictedKeys.isEmpty) return [];
    return this.evictedKeys.slotsOfHash(shortKeyOf(key)).map((slot) => this.#evicted.get(slot) as TablePage);
  }

  /** Returns the offset in the state log of the slot's last stored record. */
  logOffsetOf(slot: number): number {
    const logOffset = this.#logOffsets[slot];
    assert(logOffset !== undefined, 'a slot has never been stored');
    return logOffset;
  }

  newSlot(): number {
    return this.#freeSlots.pop() ?? ++this.#lastSlot;
  }

  /** Yields the stored attachments of one kind, and forgets them. Their owner calls this when the queue is opened. */
  *take(kind: number): Generator<{ readonly slot: number; readonly reader: WireReader }, void> {
    for (const [slot, value] of this.attachments) {
      const opened = openAttachment(value);
      if (opened?.kind === kind && this.attachments.delete(slot)) yield { slot, reader: opened.reader };
    }
  }

  /** Marks an attachment as changed. */
  attach(slot: number, encode: () => Uint8Array): void {
    this.#dirtyAttachments.set(slot, encode);
  }

  /** Deletes an attachment. The caller must not use the slot again, because it becomes free for other records. */
  detach(slot: number): void {
    this.#dirtyAttachments.set(slot, undefined);
  }

  isPending(slot: number): boolean {
    return this.#dirtyAttachments.has(slot) || this.#dirty.has(slot);
  }

  /** Whether the page of this position has yet to be stored. */
  hasChangeAt(position: JobPosition): boolean {
    return this.#dirty.has(this.slotOf(position) ?? cursorsSlot);
  }

  get changedPageCount(): number {
    return this.#dirty.size;
  }

  get hasChanges(): boolean {
    return this.#areCursorsDirty || this.#dirty.size > 0 || this.#dirtyAttachments.size > 0;
  }

  /**
   * Returns the records that have yet to be stored. A failover may keep only the first few, so attachments come first and cursors
   * last. That way, no job is skipped, and none is finished without its result.
   */
  changes(): QueueRecord[] {
    const topicId = this.#topicId;
    const records: QueueRecord[] = [];
    for (const [slot, encode] of this.#dirtyAttachments) records.push({ topicId, slot, value: encode?.() });
    for (const pending of this.#dirty.values()) records.push(this.#recordOf(pending));
    if (this.#areCursorsDirty) records.push({ topicId, slot: cursorsSlot, value: encodeCursors(this.#cursors) });
    return records;
  }

  #recordOf(pending: PendingPage): QueueRecord {
    const topicId = this.#topicId;
    const { partition, number, slot, jobs } = pending.page;
    const version = ++this.#version;
    if (shouldFold(pending)) {
      assert(pending.page.summary === undefined, 'a page would be stored without its evicted jobs');
      return { topicId, slot, value: jobs.length === 0 ? undefined : encodePage({ partition, number, jobs, version }) };
    }
    pending.changeSlot ??= this.newSlot();
    this.#changing.set(pending.changeSlot, pending);
    return { topicId, slot: pending.changeSlot, value: changeOf(pending, version) };
  }

  /** Call this when a record from `changes` has been appended to the state log, before the table changes again. */
  onStored({ slot, value }: QueueRecord, logOffset = 0): void {
    this.#logOffsets[slot] = logOffset;
    if (this.#dirtyAttachments.delete(slot) && value === undefined) this.#freeSlots.push(slot);
    if (slot === cursorsSlot) {
      this.#areCursorsDirty = false;
      this.#storedCursors = [...this.#cursors];
    }
    const pending = this.#dirty.get(slot) ?? this.#changing.get(slot);
    if (pending === undefined) return;
    const { page, changeSlot } = pending;
    this.#dirty.delete(page.slot);
    if (changeSlot !== undefined) this.#changing.delete(changeSlot);
    // Folding alone does not count as a use, so such a page keeps its position in the order of eviction.
    if (pending.jobs.size > 0) this.#register(page);
    if (slot === page.slot) this.#onFolded(pending);
    else {
      page.changeSlots.push(slot);
      page.changeBytes += (value?.length ?? 0) + changeOverheadBytes;
      if (page.changeSlots.length >= changesMax) this.fold(page);
    }
  }

  /** Deletes the change records of a page that has been stored whole. Doing that any earlier could lose them in a failover. */
  #onFolded({ page, changeSlot }: PendingPage): void {
    for (const slot of page.changeSlots.splice(0)) this.detach(slot);
    page.changeBytes = 0;
    if (changeSlot !== undefined) this.#freeSlots.push(changeSlot);
    if (page.jobs.length > 0) return;
    this.#pages[page.partition]?.delete(page.number);
    this.pageCount--;
    this.#freeSlots.push(page.slot);
  }

  /** Returns the cursors, the pages and the attachments that no owner has taken, by slot. No job may be evicted. */
  values(): Map<number, Uint8Array> {
    const values = new Map(this.attachments).set(cursorsSlot, encodeCursors(this.#cursors));
    for (const page of this.pages()) values.set(page.slot, encodePage({ ...page, jobs: jobsOf(page) }));
    return values;
  }

  /** The slots that may have a record. */
  slots(): number[] {
    const free = new Set(this.#freeSlots);
    return Array.from({ length: this.#lastSlot + 1 }, (_, slot) => slot).filter((slot) => !free.has(slot));
  }

  pageAt({ partition, offset }: JobPosition): TablePage | undefined {
    return this.#pages[partition]?.get(pageOf(offset));
  }

  #createPage({ partition, offset }: JobPosition): TablePage {
    const page: TablePage = {
      partition,
      number: pageOf(offset),
      slot: this.newSlot(),
      jobs: [],
      summary: undefined,
      changeSlots: [],
      changeBytes: 0,
      counts: undefined,
    };
    this.#insert(page);
    this.fold(page);
    return page;
  }

  #insert(page: TablePage): void {
    while (this.#pages.length <= page.partition) this.#pages.push(new Map());
    this.#pages[page.partition]?.set(page.number, page);
    this.pageCount++;
    this.#register(page);
  }
}
