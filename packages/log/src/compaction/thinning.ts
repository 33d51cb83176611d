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
  eachRecordOf,
  type FrameCursor,
  isErasureMarker,
  isGap,
  type OpenBatch,
  openBatchInBackground,
  type RecordView,
  type Trailer,
  thinnedFrame,
  viewRecords,
} from '@fleetmq/record';
import { type Checksum, inSlices, isDomainError, type Steps, type Timers } from '@fleetmq/shared';
import type { ProducerMemory } from '../producers/producer-snapshot.ts';
import { noProducer } from '../producers/producers.ts';
import type { AbortedRanges } from '../producers/transactions.ts';
import type { KeyMap } from './key-map.ts';

export interface ThinningRules {
  readonly keys: KeyMap;
  /** See `CompactionRequest`. */
  readonly isNeeded?: ((startOffset: number, endOffset: number) => boolean) | undefined;
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly timers: Timers | undefined;
  readonly nowMs: number;
  readonly idempotencyWindowMs: number;
  readonly maxFrameBytes: number;
  /** The base offsets of the recent producers' remembered batches when the pass began. */
  readonly identities: ReadonlySet<number>;
  readonly producers: Pick<ProducerMemory, 'table' | 'transactions'>;
  /** Below this offset, tombstones are removed, as are markers whose transaction has no batches left. */
  readonly tombstonesEnd: number;
}

/** What remains of a frame: all of it, only its producer's identity, nothing, or a thinned replacement frame. */
export type Left = 'all' | 'identity' | 'nothing' | Uint8Array;

export class Thinning {
  readonly #rules: ThinningRules;
  droppedRecords = 0;
  /** Whether every record so far could be examined. */
  isComplete = true;
  hasTombstones = false;
  /** For each producer whose current transaction this pass has seen, whether any of its batches remain. */
  readonly #transactions = new Map<bigint, boolean>();
  /** The aborted transactions. This copy stays complete, because compaction stops at the last stable offset. */
  readonly #aborted: AbortedRanges;

  constructor(rules: ThinningRules) {
    this.#rules = rules;
    this.#aborted = rules.producers.transactions.abortedRanges();
  }

  /** Adds the keys of the cursor's current frame to the key map. */
  async mapFrame(cursor: FrameCursor, header: BatchHeader): Promise<void> {
    const batch = this.#isAborted(header, cursor.trailer) ? undefined : await this.#open(cursor);
    if (batch === undefined) return;
    const { keys, timers } = this.#rules;
    const noting = eachRecordOf(batch, ({ key, offset }) => {
      if (key !== undefined) keys.note(key, offset);
    });
    await inSlices(timers, noting);
  }

  /** Decides what remains of the cursor's current frame. The key map has no records from `mapEnd` on. */
  async whatIsLeft(cursor: FrameCursor, header: BatchHeader, mapEnd: number): Promise<Left> {
    const { trailer } = cursor;
    if (isGap(cursor)) return 'nothing';
    // A reader that was offline for any length of time may still show the erased records.
    if (isErasureMarker(header)) return 'all';
    if ((header.attributes & attribute.control) !== 0) return this.#needsMarker(header, trailer) ? 'all' : 'nothing';
    const left = await this.#leftOfBatch(cursor, header, mapEnd);
    if ((header.attributes & attribute.transactional) !== 0) {
      const { producerId } = header;
      this.#transactions.set(producerId, left !== 'nothing' || this.#transactions.get(producerId) === true);
    }
    return left;
  }

  async #leftOfBatch(cursor: FrameCursor, header: BatchHeader, mapEnd: number): Promise<Left> {
    const { trailer } = cursor;
    const isIdentity = header.producerId !== noProducer && this.#isRemembered(header, trailer);
    if (trailer.recordCount === 0) return isIdentity ? 'all' : 'nothing';
    if (this.#isAborted(header, trailer)) {
      this.droppedRecords += trailer.recordCount;
      return isIdentity ? 'identity' : 'nothing';
    }
    if (this.isKeyed(header, trailer)) return this.#leftAlone();
    // Nothing in the map supersedes these records, and the pass that maps them will find their tombstones.
    if (trailer.baseOffset >= mapEnd) return 'all';
    if (this.#rules.isNeeded?.(trailer.baseOffset, trailer.endOffset) === false) {
      this.droppedRecords += trailer.recordCount;
      return isIdentity ? 'identity' : 'nothing';
    }
    const batch = await this.#open(cursor);
    if (batch === undefined) return 'all';
    const kept = await inSlices(this.#rules.timers, this.#countKept(batch));
    if (kept === batch.recordCount) return 'all';
    if (kept > 0) return this.#thinned(cursor, header, batch, kept);
    this.droppedRecords += batch.recordCount;
    return isIdentity ? 'identity' : 'nothing';
  }

  #isRemembered({ producerId }: BatchHeader, { baseOffset }: Trailer): boolean {
    const { identities, producers } = this.#rules;
    if (identities.has(baseOffset)) return true;
    return producers.table.get(producerId)?.batches.some((batch) => batch.baseOffset === baseOffset) === true;
  }

  #isAborted({ attributes, producerId }: BatchHeader, { baseOffset }: Trailer): boolean {
    const isOfTransaction = (attributes & attribute.transactional) !== 0;
    return isOfTransaction && this.#aborted.has(producerId, baseOffset);
  }

  /**
   * A marker is kept while any batch of its transaction remains, while readers may still look for it, and while it is
   * the only record of its producer's epoch. The transaction's batches all precede it, so this pass has already seen
   * them. If this pass removed them, a new replica may have copied them just before, and still needs the marker.
   */
  #needsMarker({ producerId, producerEpoch, continuedEpochs }: BatchHeader, { baseOffset }: Trailer): boolean {
    const isLeft = this.#transactions.get(producerId);
    this.#transactions.delete(producerId);
    if (isLeft === true) return true;
    const known = this.#rules.producers.table.get(producerId);
    if (known?.producerEpoch === producerEpoch && (known.batches.length === 0 || continuedEpochs > 0)) return true;
    // A marker expires like a tombstone, so count it as one. Its removal then triggers a pass of its own.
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
    const { checksum, maxFrameBytes, timers } = this.#rules;
    try {
      const thinned = await thinnedFrame(batch, trailer, (record) => this.#keeps(record), { codec, checksum, timers });
      if (thinned.length > Math.max(end - start, maxFrameBytes)) return this.#leftAlone();
      this.droppedRecords += batch.recordCount - kept;
      return thinned;
    } catch (error) {
      // The codec can only decompress, or its output would exceed the decompression limits.
      if (isDomainError(error) && error.code === 'UNSUPPORTED_CODEC') return this.#leftAlone();
      throw error;
    }
  }

  /** Keeps a batch intact. It may still hold superseded records, so nothing may rely on their removal. */
  #leftAlone(): 'all' {
    this.isComplete = false;
    return 'all';
  }

  *#countKept(batch: OpenBatch): Steps<number> {
    let kept = 0;
    yield* eachRecordOf(batch, (record) => {
      if (!this.#keeps(record)) return;
      kept++;
      this.hasTombstones ||= record.value === undefined && this.#rules.isNeeded === undefined;
    });
    return kept;
  }

  #keeps({ key, value, offset }: RecordView): boolean {
    if (this.#rules.isNeeded !== undefined) return this.#rules.isNeeded(offset, offset + 1);
    if (key === undefined) return true;
    const newest = this.#rules.keys.newest(key);
    if (newest !== undefined && newest > offset) return false;
    return value !== undefined || offset >= this.#rules.tombstonesEnd;
  }

  /** Whether the batch's idempotency key is still in the window. A retry is compared with all of its records. */
  isKeyed({ idempotencyKey }: BatchHeader, { appendTimeMs }: Trailer): boolean {
    return idempotencyKey !== '' && appendTimeMs + this.#rules.idempotencyWindowMs > this.#rules.nowMs;
  }

  /** Opens the cursor's current batch. Returns undefined if it has no records or they cannot be decoded. */
  async #open(cursor: FrameCursor): Promise<OpenBatch | undefined> {
    if (cursor.trailer.recordCount === 0) return;
    const batch = await openFrame(cursor, this.#rules.codecs);
    if (batch === undefined) this.isComplete = false;
    return batch;
  }
}

/** Opens the cursor's current batch. Returns undefined if its records cannot be decoded. */
export async function openFrame(cursor: FrameCursor, codecs: Codecs): Promise<OpenBatch | undefined> {
  try {
    const batch = await openBatchInBackground(cursor.bytes.subarray(cursor.batchStart, cursor.end), { codecs });
    if (batch.recordCount === cursor.trailer.recordCount && isWellFormed(batch)) return batch;
  } catch (error) {
    if (!isDomainError(error)) throw error;
  }
  return undefined;
}

/**
 * Whether all the records of a batch with gaps can be iterated. Offsets that a producer put inside a compressed batch
 * may be invalid.
 */
function isWellFormed(batch: OpenBatch): boolean {
  if (batch.endOffset - batch.baseOffset === batch.recordCount) return true;
  let count = 0;
  for (const record of viewRecords(batch)) if (record.offset < batch.endOffset) count++;
  return count === batch.recordCount;
}
