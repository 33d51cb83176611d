/**
 * Keeps and finds the IDs of finished jobs that have been *spilled*, which means moved from their pages into segments
 * (id-spill.ts). An ID takes 22 bytes of memory in an evicted page, and 2.5 bytes here. If a page has a job with the
 * same ID, that job takes precedence.
 *
 * Segments are never merged, because each expires as a whole, and they do so in about the order in which they were written.
 */
import { assert } from '@fleetmq/shared';
import type { JobTable } from '../storage/job-table.ts';
import { attachmentKind, openAttachment } from '../storage/record-codec.ts';
import type { PendingRead } from '../storage/stored-pages.ts';
import type { Job } from '../values.ts';
import { blockIndexOf, bytesOfId, decodeIdBlock, encodeIdBlock, findEntry, hashOf, withoutEntry } from './id-block.ts';
import { probesOf } from './id-filter.ts';
import { decodeSegmentHead, encodeSegmentHead, IdSegment, type SegmentHead } from './id-segment.ts';
import type { SegmentBuilder } from './segment-builder.ts';

/** A block that may have a given ID, according to its segment's filter. */
interface Candidate {
  readonly segment: IdSegment;
  readonly index: number;
  readonly slot: number;
}

/** A block is rarely needed twice, so all are evicted once more than this many are in memory. */
const loadedMax = 8;

export class SpilledIds {
  /** The builder of the spill that is in progress. Setting it to undefined abandons that spill. */
  builder: SegmentBuilder | undefined;
  readonly #table: JobTable;
  /** Sorted by when their last jobs finished, oldest first. */
  #segments: IdSegment[] = [];
  #segmentsBytes = 0;
  #lastNumber = 0;
  /** The entries of the blocks in memory, by slot. */
  readonly #loaded = new Map<number, Uint8Array>();
  /** The result of the last lookup, because one operation asks about the same ID several times. */
  #lastLookup: { readonly id: string; readonly candidates: readonly Candidate[] } | undefined;

  /** Throws INVALID_REQUEST if a record is malformed. */
  constructor(table: JobTable) {
    const replayed = table.replayedIds;
    this.#table = table;
    for (const { slot, reader } of table.take(attachmentKind.idBlock)) replayed.add(slot, decodeIdBlock(reader));
    for (const { slot, reader } of table.take(attachmentKind.idSegment)) {
      const head = decodeSegmentHead(reader);
      const segment = replayed.segments.get(head.number);
      if (segment === undefined || segment.slot !== undefined) table.detach(slot);
      else this.#add(Object.assign(segment, { head, slot }));
    }
    for (const [slot, segment] of replayed.blocks) {
      this.#lastNumber = Math.max(this.#lastNumber, segment.head.number);
      if (segment.slot === undefined || !segment.slots.includes(slot)) table.detach(slot);
    }
    replayed.blocks.clear();
    replayed.segments.clear();
    // After a restore, the offsets past the cursors will be read again or reused, so their entries must not count.
    this.#narrow((head) => ({
      ...head,
      ends: head.ends.map((end, partition) => Math.min(end, table.cursor(partition))),
    }));
  }

  /** The memory of the filters. */
  get bytes(): number {
    return this.#segmentsBytes;
  }

  /** The memory of the blocks that can be evicted. */
  get loadedBytes(): number {
    let bytes = 0;
    for (const { length } of this.#loaded.values()) bytes += length;
    return bytes;
  }

  get oldest(): IdSegment | undefined {
    return this.#segments[0];
  }

  get isOverBudget(): boolean {
    return this.#loaded.size > loadedMax;
  }

  /** Returns the slots that `find` and `delete` need. */
  missing(id: string): number[] {
    return this.#candidatesOf(id)
      .map(({ slot }) => slot)
      .filter((slot) => !this.#loaded.has(slot));
  }

  /** Returns the job with this ID that finished last. It is built from its entry and is in no page, and its ID may have expired. */
  find(id: string): Job | undefined {
    let last: Job | undefined;
    for (const { segment, slot } of this.#candidatesOf(id)) {
      const job = findEntry(this.#entriesAt(slot), id);
      if (job !== undefined && segment.covers(job) && job.dueMs >= (last?.dueMs ?? 0)) last = job;
    }
    return last;
  }

  delete(id: string): void {
    this.builder?.delete(bytesOfId(id));
    for (const { segment, index, slot } of this.#candidatesOf(id)) {
      const others = withoutEntry(this.#entriesAt(slot), bytesOfId(id));
      if (others !== undefined) this.#storeBlock(segment, index, slot, others.finish());
    }
  }

  /**
   * Call this when a new job takes an expired ID. A stored entry can stay, but the segment that is being built must not get two
   * entries with that ID.
   */
  onExpired(id: string): void {
    this.builder?.delete(bytesOfId(id));
  }

  /** Frees the IDs of a partition's jobs below this offset. */
  dropBefore(partition: number, offset: number): void {
    this.#narrow((head) => {
      const startOf = (index: number): number => Math.max(head.starts[index] ?? 0, index === partition ? offset : 0);
      return { ...head, starts: head.ends.map((_, index) => startOf(index)) };
    });
  }

  /** Frees the IDs of a partition's jobs from this offset on. */
  dropFrom(partition: number, offset: number): void {
    this.#narrow((head) => ({
      ...head,
      ends: head.ends.map((end, index) => (index === partition ? Math.min(end, offset) : end)),
    }));
  }

  dropOldest(): void {
    this.#drop(this.oldest as IdSegment);
  }

  /** Returns the read that loads the slot's block, or undefined unless the slot has a block that is not in memory. */
  read(slot: number): PendingRead | undefined {
    const segment = this.#loaded.has(slot) ? undefined : this.#segments.find(({ slots }) => slots.includes(slot));
    if (segment === undefined) return undefined;
    const logOffset = this.#table.logOffsetOf(slot);
    const finish = ([value]: readonly Uint8Array[]): void => {
      const opened = openAttachment(value as Uint8Array);
      const isCurrent = this.#segments.includes(segment) && this.#table.logOffsetOf(slot) === logOffset;
      assert(opened?.kind === attachmentKind.idBlock, 'a slot does not hold job IDs');
      if (isCurrent && !this.#loaded.has(slot)) this.#loaded.set(slot, decodeIdBlock(opened.reader).entries);
    };
    return { logOffsets: [logOffset], finish };
  }

  evict(pinned: ReadonlySet<number | undefined>): void {
    for (const slot of this.#loaded.keys())
      if (!pinned.has(slot) && !this.#table.isPending(slot)) this.#loaded.delete(slot);
  }

  /** Creates the segment for a builder's IDs. Each of them can be found as soon as `addBlock` has added its block. */
  addSegment({ lastMs, ends, blocks, idCount }: SegmentBuilder): IdSegment {
    // The number comes from the time, so that it is not reused. The state log may still have blocks of a segment that was dropped
    // before the last failover.
    this.#lastNumber = Math.max(this.#lastNumber + 1, lastMs);
    const segment = new IdSegment({ number: this.#lastNumber, lastMs, starts: [], ends }, blocks.length, idCount);
    this.#add(segment);
    return segment;
  }

  addBlock(segment: IdSegment, index: number, entries: Uint8Array): void {
    const slot = this.#table.newSlot();
    segment.addBlock(index, slot, entries);
    this.#storeBlock(segment, index, slot, entries);
    this.#lastLookup = undefined;
  }

  /**
   * Completes a segment. Call this after its last block. Attachments are stored in order and before pages, so the IDs cannot
   * leave their pages before the head is stored.
   */
  storeHead(segment: IdSegment): void {
    segment.slot ??= this.#table.newSlot();
    this.#table.attach(segment.slot, () => encodeSegmentHead(segment.head));
  }

  #storeBlock({ head, slots, idCount }: IdSegment, index: number, slot: number, entries: Uint8Array): void {
    this.#loaded.set(slot, entries);
    this.#table.attach(slot, () =>
      encodeIdBlock({ segment: head.number, index, blockCount: slots.length, idCount, entries }),
    );
  }

  #entriesAt(slot: number): Uint8Array {
    const entries = this.#loaded.get(slot);
    assert(entries !== undefined, 'a spilled ID was used before it was loaded');
    return entries;
  }

  #candidatesOf(id: string): readonly Candidate[] {
    if (this.#segments.length === 0 || id === '') return [];
    if (this.#lastLookup?.id === id) return this.#lastLookup.candidates;
    const hash = hashOf(bytesOfId(id));
    const probes = probesOf(hash);
    const candidates: Candidate[] = [];
    for (const segment of this.#segments) {
      if (!segment.filter.mayHave(probes)) continue;
      const index = blockIndexOf(hash, segment.slots.length);
      const slot = segment.slots[index] as number;
      if (slot !== 0) candidates.push({ segment, index, slot });
    }
    this.#lastLookup = { id, candidates };
    return candidates;
  }

  /**
   * Narrows the range of offsets that each segment covers, and drops those that become empty. It also abandons a spill in
   * progress, and drops its segment if that has no head yet, since those IDs are still in their pages.
   */
  #narrow(narrowed: (head: SegmentHead) => SegmentHead): void {
    this.builder = undefined;
    for (const segment of this.#segments) {
      const head = narrowed(segment.head);
      const isEmpty = head.ends.every((end, partition) => end <= (head.starts[partition] ?? 0));
      const isSame = `${head.starts} ${head.ends}` === `${segment.head.starts} ${segment.head.ends}`;
      segment.head = head;
      if (isEmpty || segment.slot === undefined) this.#drop(segment);
      else if (!isSame) this.storeHead(segment);
    }
  }

  #add(segment: IdSegment): void {
    this.#segments = [...this.#segments, segment].sort((left, right) => left.head.lastMs - right.head.lastMs);
    this.#segmentsBytes += segment.bytes;
  }

  #drop(segment: IdSegment): void {
    if (segment.slot === undefined) this.builder = undefined;
    this.#segments = this.#segments.filter((other) => other !== segment);
    this.#segmentsBytes -= segment.bytes;
    this.#lastLookup = undefined;
    for (const slot of [segment.slot ?? 0, ...segment.slots].filter((each) => each !== 0)) {
      this.#table.detach(slot);
      this.#loaded.delete(slot);
    }
  }
}
