/** Collects the IDs of a new segment, in the blocks that they will be stored in. */
import { WireWriter } from '@fleetmq/shared';
import type { Job } from '../values.ts';
import { blockIndexOf, bytesOfId, hashOf, withoutEntry, writeEntry } from './id-block.ts';

/** The typical size of an entry, whose ID is a UUID. */
const entryBytes = 48;
/** The target size of a block. Smaller blocks would make a lookup read less, but would need more slots. */
const blockBytes = 16_384;
/** Hashing fills the blocks only about equally, so each has this much more capacity than its target size. */
const slack = 1.25;
/**
 * The segment is full once any block has this size, so that IDs that were chosen to collide cannot make a block too large for a
 * record.
 */
const blockBytesMax = 131_072;

export class SegmentBuilder {
  idCount = 0;
  lastMs = 0;
  /** By partition: the offset after the last job. */
  readonly ends: number[] = [];
  readonly blocks: WireWriter[];
  isFull = false;
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(idCount: number, bytesMax: number) {
    const blockCount = Math.ceil(Math.min(idCount * entryBytes, bytesMax) / blockBytes);
    this.#bytesMax = blockCount * blockBytes;
    this.blocks = Array.from({ length: blockCount }, () => new WireWriter(slack * blockBytes));
  }

  /** The memory of the blocks. */
  get bytes(): number {
    return slack * this.#bytesMax;
  }

  add(job: Job): void {
    const { partition, offset, dueMs } = job;
    const id = bytesOfId(job.id);
    const block = this.blocks[blockIndexOf(hashOf(id), this.blocks.length)] as WireWriter;
    const before = block.length;
    writeEntry(block, id, job);
    this.idCount++;
    this.lastMs = Math.max(this.lastMs, dueMs);
    while (this.ends.length <= partition) this.ends.push(0);
    this.ends[partition] = Math.max(this.ends[partition] as number, offset + 1);
    this.#bytes += block.length - before;
    this.isFull ||= this.#bytes >= this.#bytesMax || block.length >= blockBytesMax;
  }

  delete(id: Uint8Array): void {
    const index = blockIndexOf(hashOf(id), this.blocks.length);
    const block = this.blocks[index] as WireWriter;
    this.blocks[index] = withoutEntry(block.finish(), id) ?? block;
  }
}
