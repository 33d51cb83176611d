/**
 * Holds a queue's jobs by position, in the pages in which they are stored, and tracks what has yet to be stored. Every
 * offset below a partition's cursor that is not in a page is finished.
 *
 * A page's record is keyed by a slot that later pages reuse. The number of keys, and so of tombstones, then depends on
 * the backlog and not on how many jobs have ever run.
 *
 * A page may be evicted (paging.ts). A method that needs its jobs then throws a PageFault before it changes anything.
 */
import { assert, type WireReader } from '@fleetmq/shared';
import type { EvictedIds } from './evicted-ids.ts';
import { type PageSummary, stateIn } from './evicted-page.ts';
import { LoadedPages } from './loaded-pages.ts';
import {
  cursorsSlot,
  decodeCursors,
  decodePage,
  encodeCursors,
  encodePage,
  openAttachment,
  type Page,
  pageOffsets,
} from './record-codec.ts';
import type { StoredSlots } from './stored-slots.ts';
import { jobsOf, type TablePage } from './table-page.ts';
import { isFinished, isTombstone, type Job, type JobPosition, type JobState, type QueueRecord } from './values.ts';

export class JobTable {
  readonly loaded: LoadedPages = new LoadedPages();
  readonly evictedIds: EvictedIds;
  readonly #topicId: string;
  #cursors: number[] = [];
  /** By partition, and then by page number. */
  readonly #pages: Map<number, TablePage>[] = [];
  /** The evicted pages by slot. */
  readonly #evicted = new Map<number, TablePage>();
  /** By slot: the offset of its latest record in the state log. */
  readonly #logOffsets: number[] = [];
  /** The changed pages by slot, in the order of their first change. */
  readonly #dirty = new Map<number, TablePage>();
  #areCursorsDirty = false;
  #storedCursors: readonly number[];
  /** The stored attachments that their owners have not taken, by slot. */
  readonly attachments: Map<number, Uint8Array> = new Map();
  /** The encoders of the changed attachments by slot. Undefined deletes one. */
  readonly #dirtyAttachments = new Map<number, (() => Uint8Array) | undefined>();
  readonly #freeSlots: number[] = [];
  #lastSlot = cursorsSlot;

  constructor(topicId: string, { slots: stored, evictedIds }: StoredSlots) {
    this.evictedIds = evictedIds;
    this.#topicId = topicId;
    for (const [slot, { value, logOffset }] of stored) {
      this.#lastSlot = Math.max(this.#lastSlot, slot);
      this.#logOffsets[slot] = logOffset;
      if (!(value instanceof Uint8Array)) this.#insertStored(value, slot, value.summary);
      else if (slot === cursorsSlot) this.#cursors = decodeCursors(value);
      else if (openAttachment(value) !== undefined) this.attachments.set(slot, value);
      else this.#insertStored(decodePage(value), slot, undefined);
    }
    this.#storedCursors = [...this.#cursors];
    for (let slot = this.#lastSlot; slot > cursorsSlot; slot--) if (!stored.has(slot)) this.#freeSlots.push(slot);
    for (const page of this.pages()) this.#forgetUnread(page);
  }

  /** Two slots have the same page if a repair of the state log has given up the deletion of one. The newer record counts. */
  #insertStored(stored: Page, slot: number, summary: PageSummary | undefined): void {
    const rival = this.#pages[stored.partition]?.get(stored.number);
    if (rival !== undefined && this.logOffsetOf(rival.slot) > this.logOffsetOf(slot)) {
      this.#deleteObsolete(slot, summary);
      return;
    }
    if (rival !== undefined) {
      this.loaded.delete(rival);
      this.#deleteObsolete(rival.slot, rival.summary);
    }
    this.#insert(stored, slot, summary);
  }

  #deleteObsolete(slot: number, summary: PageSummary | undefined): void {
    this.evictedIds.delete(slot, summary?.idHashes);
    this.#evicted.delete(slot);
    this.detach(slot);
  }

  /** A failover can leave jobs past the cursor. They will be read again, so they must not run before that. */
  #forgetUnread({ partition, number, jobs, summary }: TablePage): void {
    const cursor = this.cursor(partition);
    if (number < pageOf(cursor)) return;
    if (summary !== undefined) summary.validBefore = cursor;
    else for (const job of jobs.filter((each) => each.offset >= cursor && !isTombstone(each))) this.delete(job);
  }

  /** The partition's next offset to read. */
  cursor(partition: number): number {
    return this.#cursors[partition] ?? 0;
  }

  /** Whether a successor might read this position. */
  mayBeRead({ partition, offset }: JobPosition): boolean {
    return offset >= (this.#storedCursors[partition] ?? 0);
  }

  setCursor(partition: number, offset: number): void {
    if (offset === this.cursor(partition)) return;
    while (this.#cursors.length <= partition) this.#cursors.push(0);
    this.#cursors[partition] = offset;
    this.#areCursorsDirty = true;
  }

  /** Throws a PageFault. */
  get(position: JobPosition): Job | undefined {
    const page = this.#pageOf(position);
    if (page === undefined || (page.summary && stateIn(page.summary, position.offset) === undefined)) return undefined;
    const jobs = jobsOf(page);
    const job = jobs[lowerBound(jobs, position.offset)];
    return job?.offset === position.offset ? job : undefined;
  }

  /** Like `get`, but returns undefined for a job that is evicted. */
  getLoaded(position: JobPosition): Job | undefined {
    return this.#pageOf(position)?.summary === undefined ? this.get(position) : undefined;
  }

  /** Returns the job's state if it is evicted. */
  evictedState(position: JobPosition): JobState | undefined {
    const summary = this.#pageOf(position)?.summary;
    return summary && stateIn(summary, position.offset);
  }

  /** Returns the job's state without loading its page. */
  stateOf(position: JobPosition): JobState | undefined {
    return this.getLoaded(position)?.state ?? this.evictedState(position);
  }

  isUnfinished(position: JobPosition): boolean {
    const job = this.getLoaded(position);
    return job === undefined ? (this.evictedState(position) ?? 'acknowledged') !== 'acknowledged' : !isFinished(job);
  }

  /** Throws a PageFault unless a job could be added at this position. */
  requirePage(position: JobPosition): void {
    const page = this.#pageOf(position);
    if (page !== undefined) jobsOf(page);
  }

  add(job: Job): void {
    const { partition, offset } = job;
    const page =
      this.#pageOf(job) ?? this.#insert({ partition, number: pageOf(offset), jobs: [] }, this.newSlot(), undefined);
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
  touch(job: Job): void {
    const page = this.#pageOf(job) as TablePage;
    assert(page.summary === undefined, 'a job of an evicted page was changed');
    page.counts = undefined;
    this.#dirty.set(page.slot, page);
  }

  delete(job: Job): void {
    const { jobs } = this.#pageOf(job) as TablePage;
    const index = lowerBound(jobs, job.offset);
    assert(jobs[index] === job, 'a job was deleted that is not in its page');
    this.touch(job);
    jobs.splice(index, 1);
  }

  /** Deletes all jobs of a page, without loading it. */
  clear(page: TablePage): void {
    this.replace(page, [], undefined);
    this.#dirty.set(page.slot, page);
  }

  /** Evicts a page, or without a summary loads it. */
  replace(page: TablePage, jobs: Job[], summary: PageSummary | undefined): void {
    assert(summary === undefined || !this.#dirty.has(page.slot), 'a page was evicted before its changes were stored');
    this.evictedIds.delete(page.slot, page.summary?.idHashes);
    this.evictedIds.add(page.slot, summary?.idHashes);
    page.jobs = jobs;
    page.summary = summary;
    page.counts = undefined;
    this.#register(page);
  }

  #register(page: TablePage): void {
    if (page.summary !== undefined) {
      this.#evicted.set(page.slot, page);
      return;
    }
    this.#evicted.delete(page.slot);
    this.loaded.use(page);
  }

  /** Yields the jobs of a partition in order, from this offset on. The table must not change meanwhile. Throws a PageFault. */
  *from({ partition, offset }: JobPosition): Generator<Job, void> {
    for (const page of this.pagesOf(partition, offset)) {
      for (const job of jobsOf(page)) if (job.offset >= offset) yield job;
    }
  }

  /** Returns the pages that overlap a range of offsets, in order. */
  pagesOf(partition: number, startOffset = 0, endOffset: number = Number.POSITIVE_INFINITY): TablePage[] {
    const [first, last] = [pageOf(startOffset), pageOf(endOffset - 1)];
    const pages = [...(this.#pages[partition]?.values() ?? [])];
    return pages.filter(({ number }) => number >= first && number <= last).sort((a, b) => a.number - b.number);
  }

  /** Yields every page, in no particular order. */
  *pages(): Generator<TablePage, void> {
    for (const pages of this.#pages) yield* pages.values();
  }

  /** Visits every job that is in memory, including stand-ins, in no particular order. */
  visit(visitor: (job: Job) => void): void {
    for (const { jobs } of this.pages()) for (const job of jobs) visitor(job);
  }

  slotOf(position: JobPosition): number | undefined {
    return this.#pageOf(position)?.slot;
  }

  evictedAt(slot: number): TablePage | undefined {
    return this.#evicted.get(slot);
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

  /** Passes the stored attachments of one kind to their owner, once. */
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

  /** Deletes an attachment. Its slot must not be used again. */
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

  /** Returns what has yet to be stored, in such an order that no prefix skips a job or finishes one without its result. */
  changes(): QueueRecord[] {
    const topicId = this.#topicId;
    const records: QueueRecord[] = [];
    for (const [slot, encode] of this.#dirtyAttachments) records.push({ topicId, slot, value: encode?.() });
    for (const [slot, page] of this.#dirty)
      records.push({ topicId, slot, value: page.jobs.length === 0 ? undefined : encodePage(page) });
    if (this.#areCursorsDirty) records.push({ topicId, slot: cursorsSlot, value: encodeCursors(this.#cursors) });
    return records;
  }

  /** Call this when a record from `changes` is in the log, before anything else changes. */
  onStored({ slot, value }: QueueRecord, logOffset = 0): void {
    this.#logOffsets[slot] = logOffset;
    if (this.#dirtyAttachments.delete(slot) && value === undefined) this.#freeSlots.push(slot);
    const page = this.#dirty.get(slot);
    this.#dirty.delete(slot);
    if (slot === cursorsSlot) [this.#areCursorsDirty, this.#storedCursors] = [false, [...this.#cursors]];
    if (page === undefined) return;
    this.loaded.use(page);
    if (page.jobs.length > 0) return;
    this.#pages[page.partition]?.delete(page.number);
    this.#freeSlots.push(slot);
  }

  /** Returns the cursors, the pages and the attachments that no owner has taken, by slot. Throws a PageFault. */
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

  #pageOf({ partition, offset }: JobPosition): TablePage | undefined {
    return this.#pages[partition]?.get(pageOf(offset));
  }

  #insert({ partition, number, jobs }: Page, slot: number, summary: PageSummary | undefined): TablePage {
    const page: TablePage = { partition, number, slot, jobs, summary, counts: undefined };
    while (this.#pages.length <= partition) this.#pages.push(new Map());
    this.#pages[partition]?.set(number, page);
    this.#register(page);
    return page;
  }
}

const pageOf = (offset: number): number => Math.floor(offset / pageOffsets);

/** Returns the index of the first job at or after the offset. */
function lowerBound(jobs: readonly Job[], offset: number): number {
  let [low, high] = [0, jobs.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((jobs[middle] as Job).offset < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}
