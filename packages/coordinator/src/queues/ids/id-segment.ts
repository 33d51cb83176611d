/**
 * A segment holds the job IDs that one spill has moved out of the pages. They are divided among blocks by their hashes, so only a
 * Bloom filter stays in memory, and a lookup reads one block. A segment is stored as its blocks, followed by its head, which is a
 * `fleetmq.storage.v1.QueueIdSegment`.
 */
import { QueueIdSegmentField } from '@fleetmq/gen/fields';
import { DomainError, readBytes, readUint53, visitFields, type WireReader } from '@fleetmq/shared';
import { attachmentKind, attachmentWriter, decodeCursors, encodeCursors } from '../storage/record-codec.ts';
import type { JobPosition } from '../values.ts';
import { hashOf, type IdBlock, idsOf } from './id-block.ts';
import { IdFilter, probesOf } from './id-filter.ts';

/** The fields of `QueueIdSegment`, which proto/storage/queues.proto describes. */
export interface SegmentHead {
  readonly number: number;
  readonly lastMs: number;
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}

/** The estimated memory of a segment, without its filter and its blocks. */
const segmentBytes = 768;
/** The memory for each block: its slot, and that slot's offset in the state log. */
const blockBytes = 16;

export class IdSegment {
  head: SegmentHead;
  /** The slot of the head. It is undefined until all blocks have been attached. */
  slot: number | undefined;
  readonly idCount: number;
  /** The slot of each block, or 0 if a repair of the state log has discarded that block. */
  readonly slots: Uint32Array;
  readonly filter: IdFilter;

  constructor(head: SegmentHead, blockCount: number, idCount: number) {
    this.head = head;
    this.idCount = idCount;
    this.slots = new Uint32Array(blockCount);
    this.filter = new IdFilter(idCount);
  }

  get bytes(): number {
    return segmentBytes + blockBytes * this.slots.length + this.filter.bytes;
  }

  /** Whether the entry for this job still counts. A purge or a truncation narrows the range of offsets that do. */
  covers({ partition, offset }: JobPosition): boolean {
    return offset >= (this.head.starts[partition] ?? 0) && offset < (this.head.ends[partition] ?? 0);
  }

  addBlock(index: number, slot: number, entries: Uint8Array): void {
    for (const id of idsOf(entries)) this.filter.add(probesOf(hashOf(id)));
    this.slots[index] = slot;
  }
}

/**
 * Builds the segments' filters while the state log is replayed, so that the blocks need not stay in memory. The segments get
 * their heads only when the queue is opened.
 */
export class ReplayedIds {
  /** The segments by their numbers. */
  readonly segments: Map<number, IdSegment> = new Map();
  /** The segment of each block, by the block's slot. */
  readonly blocks: Map<number, IdSegment> = new Map();

  /** Adds a block that was replayed. Throws INVALID_REQUEST if it is malformed. */
  add(slot: number, { segment: number, index, blockCount, idCount, entries }: IdBlock): void {
    const segment =
      this.segments.get(number) ?? new IdSegment({ number, lastMs: 0, starts: [], ends: [] }, blockCount, idCount);
    if (index >= segment.slots.length)
      throw new DomainError('INVALID_REQUEST', 'a block of job IDs is not in its segment');
    segment.addBlock(index, slot, entries);
    this.segments.set(number, segment);
    this.blocks.set(slot, segment);
  }

  delete(slot: number): void {
    const segment = this.blocks.get(slot);
    if (segment === undefined) return;
    const { slots, head } = segment;
    this.blocks.delete(slot);
    if (slots.includes(slot)) slots[slots.indexOf(slot)] = 0;
    if (slots.every((each) => each === 0)) this.segments.delete(head.number);
  }
}

export function encodeSegmentHead({ number, lastMs, starts, ends }: SegmentHead): Uint8Array {
  return attachmentWriter(attachmentKind.idSegment)
    .varintField(QueueIdSegmentField.number, number)
    .varintField(QueueIdSegmentField.lastMs, lastMs)
    .bytesField(QueueIdSegmentField.starts, encodeCursors(starts))
    .bytesField(QueueIdSegmentField.ends, encodeCursors(ends))
    .finish();
}

export function decodeSegmentHead(message: WireReader): SegmentHead {
  const head = { number: 0, lastMs: 0, starts: [] as number[], ends: [] as number[] };
  visitFields(message, (field, reader) => {
    if (field === QueueIdSegmentField.number) head.number = readUint53(reader, 'number');
    else if (field === QueueIdSegmentField.lastMs) head.lastMs = readUint53(reader, 'last_time');
    else if (field === QueueIdSegmentField.starts) head.starts = decodeCursors(readBytes(reader, 'starts'));
    else if (field === QueueIdSegmentField.ends) head.ends = decodeCursors(readBytes(reader, 'ends'));
  });
  return head;
}
