/**
 * Decides what a compaction pass keeps of each frame (record/src/compact.ts has the resulting forms). The key map
 * determines which records are superseded, and the producer state which batches must stay identifiable. A batch that
 * cannot be decoded is kept intact and reported, because the absence of a record then proves nothing
 * (compaction-state.ts).
 */
import {
  attribute,
  type BatchHeader,
  type Codecs,
  type FrameCursor,
  isGap,
  type OpenBatch,
  openBatchInBackground,
  type RecordView,
  type Trailer,
  thinnedFrame,
  viewRecords,
} from '@fleetmq/record';
import { type Checksum, isDomainError } from '@fleetmq/shared';
import type { ProducerMemory } from '../producers/producer-snapshot.ts';
import { noProducer } from '../producers/producers.ts';
import type { AbortedRanges } from '../producers/transactions.ts';
import type { KeyMap } from './key-map.ts';

export interface ThinningRules {
  readonly keys: KeyMap;
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly nowMs: number;
  readonly idempotencyWindowMs: number;
  readonly maxFrameBytes: number;
  /** Base offsets of the batches that the producers are known by. */
  readonly identities: ReadonlySet<number>;
  readonly producers: Pick<ProducerMemory, 'table' | 'transactions'>;
  /** Below it tombstones go, and markers of which nothing is left. */
  readonly tombstonesEnd: number;
}

/** The frame as it is, who sent it, nothing, or another frame. */
export type Left = 'all' | 'identity' | 'nothing' | Uint8Array;

export class Thinning {
  readonly #rules: ThinningRules;
  droppedRecords = 0;
  /** Every record could be looked at. */
  isComplete = true;
  hasTombstones = false;
  /** Producers of whose transaction this pass has found something, and whether anything of that is left. */
  readonly #transactions = new Map<bigint, boolean>();
  /** All that ended where compaction looks: below the last stable offset nothing is added to them. */
  readonly #aborted: AbortedRanges;

  constructor(rules: ThinningRules) {
    this.#rules = rules;
    this.#aborted = rules.producers.transactions.abortedRanges();
  }

  /** Notes the keys of the frame under the cursor. */
  async mapFrame(cursor: FrameCursor, header: BatchHeader): Promise<void> {
    const batch = this.#isAborted(header, cursor.trailer) ? undefined : await this.#open(cursor);
    if (batch === undefined) return;
    for (const { key, offset } of viewRecords(batch)) if (key !== undefined) this.#rules.keys.note(key, offset);
  }

  /** What is left of the frame under the cursor. */
  async whatIsLeft(cursor: FrameCursor, header: BatchHeader): Promise<Left> {
    const { trailer } = cursor;
    if (isGap(cursor)) return 'nothing';
    if ((header.attributes & attribute.control) !== 0) return this.#needsMarker(header, trailer) ? 'all' : 'nothing';
    const left = await this.#leftOfBatch(cursor, header);
    if ((header.attributes & attribute.transactional) !== 0) {
      const { producerId } = header;
      this.#transactions.set(producerId, left !== 'nothing' || this.#transactions.get(producerId) === true);
    }
    return left;
  }

  async #leftOfBatch(cursor: FrameCursor, header: BatchHeader): Promise<Left> {
    const { trailer } = cursor;
    const isIdentity = header.producerId !== noProducer && this.#rules.identities.has(trailer.baseOffset);
    if (trailer.recordCount === 0) return isIdentity ? 'all' : 'nothing';
    if (this.#isAborted(header, trailer)) {
      this.droppedRecords += trailer.recordCount;
      return isIdentity ? 'identity' : 'nothing';
    }
    if (this.isKeyed(header, trailer)) return this.#leftAlone();
    const batch = await this.#open(cursor);
    if (batch === undefined) return 'all';
    const kept = this.#countKept(batch);
    if (kept === batch.recordCount) return 'all';
    if (kept > 0) return this.#thinned(cursor, header, batch, kept);
    this.droppedRecords += batch.recordCount;
    return isIdentity ? 'identity' : 'nothing';
  }

  #isAborted({ attributes, producerId }: BatchHeader, { baseOffset }: Trailer): boolean {
    const isOfTransaction = (attributes & attribute.transactional) !== 0;
    return isOfTransaction && this.#aborted.has(producerId, baseOffset);
  }

  /**
   * A marker stays while there is anything that it ends, while readers may look for it, and while it is what its producer is known by. All
   * that it ends lies before it, and was looked at in the same pass. What goes in this one a new replica may have copied just before: it needs
   * the marker, too.
   */
  #needsMarker({ producerId, producerEpoch }: BatchHeader, { baseOffset }: Trailer): boolean {
    const isLeft = this.#transactions.get(producerId);
    this.#transactions.delete(producerId);
    if (isLeft === true) return true;
    const known = this.#rules.producers.table.get(producerId);
    if (known?.producerEpoch === producerEpoch && known.batches.length === 0) return true;
    // It goes as a tombstone does: a pass of its own is worth it.
    const isInGrace = isLeft === false || baseOffset >= this.#rules.tombstonesEnd;
    this.hasTombstones ||= isInGrace;
    return isInGrace;
  }

  async #thinned(
    { trailer, start, end }: FrameCursor,
    header: BatchHeader,
    batch: OpenBatch,
    kept: number,
  ): Promise<'all' | Uint8Array> {
    const codec = header.compressedEntries > 0 ? this.#rules.codecs.get(header.compressionType) : undefined;
    const { checksum, maxFrameBytes } = this.#rules;
    try {
      const thinned = await thinnedFrame(batch, trailer, (record) => this.#keeps(record), { codec, checksum });
      if (thinned.length > Math.max(end - start, maxFrameBytes)) return this.#leftAlone();
      this.droppedRecords += batch.recordCount - kept;
      return thinned;
    } catch (error) {
      // A codec that can only inflate.
      if (isDomainError(error) && error.code === 'UNSUPPORTED_CODEC') return this.#leftAlone();
      throw error;
    }
  }

  /** It may hold records that are void, so nothing may rely on their absence. */
  #leftAlone(): 'all' {
    this.isComplete = false;
    return 'all';
  }

  #countKept(batch: OpenBatch): number {
    let kept = 0;
    for (const record of viewRecords(batch)) {
      if (!this.#keeps(record)) continue;
      kept++;
      this.hasTombstones ||= record.value === undefined;
    }
    return kept;
  }

  #keeps({ key, value, offset }: RecordView): boolean {
    if (key === undefined) return true;
    const newest = this.#rules.keys.newest(key);
    if (newest !== undefined && newest > offset) return false;
    return value !== undefined || offset >= this.#rules.tombstonesEnd;
  }

  /** Its idempotency key may still be asked for, with all of its records. */
  isKeyed({ idempotencyKey }: BatchHeader, { appendTimeMs }: Trailer): boolean {
    return idempotencyKey !== '' && appendTimeMs + this.#rules.idempotencyWindowMs > this.#rules.nowMs;
  }

  /** The batch under the cursor; undefined when it has no records, or its records cannot be looked at. */
  async #open(cursor: FrameCursor): Promise<OpenBatch | undefined> {
    if (cursor.trailer.recordCount === 0) return;
    try {
      const batch = await openBatchInBackground(cursor.bytes.subarray(cursor.batchStart, cursor.end), {
        codecs: this.#rules.codecs,
      });
      if (batch.recordCount === cursor.trailer.recordCount && isWellFormed(batch)) return batch;
    } catch (error) {
      if (!isDomainError(error)) throw error;
    }
    this.isComplete = false;
    return;
  }
}

/** Whether all records of a batch with gaps can be walked: offsets that a producer claims inside of a compressed batch may make no sense. */
function isWellFormed(batch: OpenBatch): boolean {
  if (batch.endOffset - batch.baseOffset === batch.recordCount) return true;
  let count = 0;
  for (const record of viewRecords(batch)) if (record.offset < batch.endOffset) count++;
  return count === batch.recordCount;
}
