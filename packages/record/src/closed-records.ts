/**
 * Holds the records of a batch that is closed to appends, and turns them into the batch's bytes: the header, followed
 * by the records or their compressed form. Building can happen later than closing, and can compress on another thread.
 *
 * Invariant: the records follow `headerRoom` bytes of memory that nothing else writes to until the batch is built.
 */
import { RecordBatchTag } from '@fleetmq/gen/fields';
import { type Checksum, type Lease, varintSize, writeVarint } from '@fleetmq/shared';
import { type Codec, compressesInBackground } from './compression.ts';
import { encodeHeader } from './encode.ts';
import { attribute, codecId } from './layout.ts';

export interface BuildOptions {
  /** By default, the batch is not compressed. */
  readonly codec?: Codec;
  readonly producerId?: bigint;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly continuedEpochs?: number;
  readonly transactional?: boolean;
  readonly idempotencyKey?: string;
}

export interface BuiltBatch {
  /** The encoded batch, in memory that nothing else uses. */
  readonly bytes: Uint8Array;
  /** The lease on that memory. Release it once the bytes are no longer needed; simply dropping it is also safe. */
  readonly lease: Lease | undefined;
}

interface Facts {
  readonly byteLength: number;
  readonly recordCount: number;
  /** 0 if no record has a timestamp. */
  readonly firstTimestampMs: number;
  readonly maxTimestampMs: number;
}

/**
 * The space reserved for the header before the records. If an idempotency key makes the header longer than this, the
 * records have to be copied.
 */
export const headerRoom = 128;

export class ClosedRecords {
  readonly #memory: Uint8Array;
  readonly #lease: Lease | undefined;
  readonly #facts: Facts;

  /** Takes ownership of `lease`, which is passed on or released when the batch is built. */
  constructor(memory: Uint8Array, lease: Lease | undefined, facts: Facts) {
    this.#memory = memory;
    this.#lease = lease;
    this.#facts = facts;
  }

  /** The size of the records before compression. */
  get byteLength(): number {
    return this.#facts.byteLength;
  }

  get recordCount(): number {
    return this.#facts.recordCount;
  }

  /**
   * Builds the batch, which can be done only once. If the codec throws, the error propagates and the records are left
   * unchanged.
   */
  build(options: BuildOptions, checksum: Checksum): BuiltBatch {
    const { codec } = options;
    return codec === undefined
      ? this.#buildPlain(options, checksum)
      : this.#join(options, checksum, codec.compress(this.#records()));
  }

  /** Whether the codec can compress on another thread and the batch is large enough to benefit. */
  isWorthBackground({ codec }: BuildOptions): boolean {
    return compressesInBackground(codec, this.byteLength);
  }

  /** Like `build`, but compresses on another thread if the codec can. It rejects wherever `build` would throw. */
  async buildInBackground(options: BuildOptions, checksum: Checksum): Promise<BuiltBatch> {
    const background = options.codec?.background;
    if (background === undefined) return this.build(options, checksum);
    return this.#join(options, checksum, await background.compress(this.#records()));
  }

  #records(): Uint8Array {
    return this.#memory.subarray(headerRoom, headerRoom + this.byteLength);
  }

  /** Writes the header in place before the records, and passes the memory and its lease on to the batch. */
  #buildPlain(options: BuildOptions, checksum: Checksum): BuiltBatch {
    const records = this.#records();
    const header = this.#header(options, checksum.crc32(records));
    if (header.length > headerRoom) return this.#joined(header, records, 0);
    const start = headerRoom - header.length;
    this.#memory.set(header, start);
    return { bytes: this.#memory.subarray(start, headerRoom + this.byteLength), lease: this.#lease };
  }

  /** If compression did not shrink the records, they are sent uncompressed, which saves readers from decompressing. */
  #join({ codec, ...plain }: BuildOptions, checksum: Checksum, carried: Uint8Array): BuiltBatch {
    if (codec === undefined || carried.length >= this.byteLength) return this.#buildPlain(plain, checksum);
    const options = { ...plain, codec };
    return this.#joined(this.#header(options, checksum.crc32(carried)), carried, 1 + varintSize(carried.length));
  }

  /**
   * Copies the header and the records into new memory. If `lead` is not 0, it is the size of the tag and length that
   * make the records a `compressed_records` field.
   */
  #joined(header: Uint8Array, carried: Uint8Array, lead: number): BuiltBatch {
    const bytes = new Uint8Array(header.length + lead + carried.length);
    bytes.set(header);
    if (lead > 0) {
      bytes[header.length] = RecordBatchTag.compressedRecords;
      writeVarint(bytes, header.length + 1, carried.length);
    }
    bytes.set(carried, header.length + lead);
    this.#lease?.release();
    return { bytes, lease: undefined };
  }

  #header(options: BuildOptions, crc: number): Uint8Array {
    const { recordCount, firstTimestampMs, maxTimestampMs } = this.#facts;
    return encodeHeader({
      compressionType: options.codec?.id ?? codecId.none,
      recordCount,
      firstTimestampMs,
      maxTimestampMs,
      crc,
      producerId: options.producerId ?? 0n,
      producerEpoch: options.producerEpoch ?? 0,
      baseSequence: options.baseSequence ?? 0,
      continuedEpochs: options.continuedEpochs,
      attributes: options.transactional === true ? attribute.transactional : 0,
      idempotencyKey: options.idempotencyKey ?? '',
    });
  }
}
