/**
 * Collects Kafka's records into the ranges that an import appends. It splits large batches and joins small ones, so a range
 * always fits into one request, and a log of tiny batches does not grow by being copied.
 */
import { RecordTag } from '@fleetmq/gen/fields';
import {
  codecId,
  type Digest,
  DigestBuilder,
  defaultBatchLimits,
  type ImportedBatch,
  inflationCap,
  requireCodec,
  storedInflationLimits,
} from '@fleetmq/record';
import { varintSize, writeVarint } from '@fleetmq/shared';
import { ensureCapacity, type TranscodingPorts } from '../batch-layout.ts';
import { EncodedTime, type RecordReader } from '../record-reader.ts';

export interface CopiedRange {
  readonly fromOffset: number;
  readonly toOffset: number;
  readonly batches: readonly ImportedBatch[];
  /** Computed from Kafka's bytes, not from `batches`. */
  readonly digest: Digest;
  /** About the size of the records without compression. */
  readonly plainBytes: number;
}

/** Records share a batch only if they agree in both. */
export type BatchKind = Pick<ImportedBatch, 'compressionType' | 'logAppendTimeMs'>;

/** The most that a record's tag, length, timestamp and offset take. */
export const recordOverheadBytes = 32;

const mebibyte = 1024 * 1024;
const joinedBytes = 64 * 1024;
const batchBytesMax = mebibyte;
const batchOffsetsMax = 2 ** 30;
const rangeBytesMax = 2 * mebibyte;
const rangePlainBytesMax = 8 * mebibyte;
/** A batch's own fields in a request. */
const batchOverheadBytes = 40;

export class RangeBuilder {
  readonly #ports: TranscodingPorts;
  readonly #isDigestOnly: boolean;
  readonly #time = new EncodedTime();
  #fromOffset: number;
  #digest: DigestBuilder;
  #batches: ImportedBatch[] = [];
  #closedBytes = 0;
  #plainBytes = 0;
  /** The open batch, whose records are in `#buffer[0, #length)`. */
  #kind: BatchKind = { compressionType: codecId.none };
  #buffer: Uint8Array = new Uint8Array(0);
  #length = 0;
  #recordCount = 0;
  #baseOffset = 0;
  #endOffset = 0;

  constructor(fromOffset: number, isDigestOnly: boolean, ports: TranscodingPorts) {
    this.#ports = ports;
    this.#isDigestOnly = isDigestOnly;
    this.#fromOffset = fromOffset;
    this.#digest = new DigestBuilder(ports.checksum);
  }

  /** Call this before the records of each of Kafka's batches. */
  beginBatch(kind: BatchKind): void {
    const { compressionType, logAppendTimeMs } = this.#kind;
    const isSameKind = kind.compressionType === compressionType && kind.logAppendTimeMs === logAppendTimeMs;
    if (!isSameKind || this.#length >= joinedBytes) this.#closeBatch();
    this.#kind = kind;
  }

  /** If this is false, the range must be taken first. An empty range accepts any record. */
  fits({ convertedBytes }: RecordReader): boolean {
    if (this.#plainBytes === 0) return true;
    const requestBytes = this.#closedBytes + this.#length + convertedBytes;
    return requestBytes <= rangeBytesMax && this.#plainBytes + convertedBytes <= rangePlainBytesMax;
  }

  add(record: RecordReader, offset: number, timestampMs: number): void {
    const bytesMax = record.convertedBytes + recordOverheadBytes;
    record.addTo(this.#digest, offset, timestampMs);
    this.#plainBytes += bytesMax;
    if (this.#isDigestOnly) return;

    const isFull = this.#length + bytesMax > batchBytesMax || this.#recordCount === defaultBatchLimits.recordsMax;
    if (isFull || offset - this.#baseOffset > batchOffsetsMax) this.#closeBatch();
    if (this.#recordCount === 0) this.#baseOffset = offset;
    const delta = offset - this.#baseOffset;
    const deltaBytes = delta === this.#recordCount ? 0 : 1 + varintSize(delta);
    // Kafka's -1 is stored as a time, because a record without one would get the time of the import.
    this.#time.set(this.#kind.logAppendTimeMs === undefined ? timestampMs : undefined);
    this.#buffer = ensureCapacity(this.#ports, this.#buffer, this.#length, this.#length + bytesMax);
    this.#length = record.convert(this.#buffer, this.#length, this.#time, deltaBytes);
    if (deltaBytes > 0) {
      this.#buffer[this.#length] = RecordTag.offsetDelta;
      this.#length = writeVarint(this.#buffer, this.#length + 1, delta);
    }
    this.#recordCount++;
    this.#endOffset = offset + 1;
  }

  /** Ends the range before `toOffset`, where the next one starts. */
  take(toOffset: number): CopiedRange {
    this.#closeBatch();
    const range = {
      fromOffset: this.#fromOffset,
      toOffset,
      batches: this.#batches,
      digest: this.#digest.digest,
      plainBytes: this.#plainBytes,
    };
    this.#fromOffset = toOffset;
    this.#digest = new DigestBuilder(this.#ports.checksum);
    this.#batches = [];
    this.#closedBytes = 0;
    this.#plainBytes = 0;
    return range;
  }

  #closeBatch(): void {
    if (this.#recordCount === 0) return;
    const content = this.#compress(this.#buffer.subarray(0, this.#length));
    this.#batches.push({ ...this.#kind, ...content, baseOffset: this.#baseOffset, endOffset: this.#endOffset });
    this.#closedBytes += content.records.length + batchOverheadBytes;
    this.#length = 0;
    this.#recordCount = 0;
  }

  /** The records stay uncompressed if they do not shrink, or shrink so much that readers would refuse them. */
  #compress(plain: Uint8Array): Pick<ImportedBatch, 'compressionType' | 'records'> {
    const { compressionType } = this.#kind;
    if (compressionType !== codecId.none && plain.length <= storedInflationLimits.inflatedBytesMax) {
      const compressed = requireCodec(this.#ports.codecs, compressionType).compress(plain);
      const isUsable =
        compressed.length < plain.length && plain.length <= inflationCap(compressed.length, storedInflationLimits);
      // The copy frees the codec's output buffer, which can be as large as the input.
      if (isUsable) return { compressionType, records: compressed.slice() };
    }
    return { compressionType: codecId.none, records: plain.slice() };
  }
}
