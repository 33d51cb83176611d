/**
 * Turns one partition's fetch response into ranges for an import.
 *
 * Invariant: the ranges are contiguous, and have every record that a committed read of Kafka delivers, at its own offset. A
 * record that FleetMQ cannot store is reported, and never left out silently.
 */
import { corruptBatch, headersMaxOf, storedInflationLimits } from '@fleetmq/record';
import { concatBytes, isDomainError } from '@fleetmq/shared';
import { compression, type TranscodingPorts } from '../batch-layout.ts';
import { decompress, storedCodecOf } from '../decompress.ts';
import { contentFault, timestampFault } from '../from-kafka.ts';
import { RecordReader } from '../record-reader.ts';
import { type AbortedTransaction, type FetchedBatch, fetchedBatches } from './fetched-batches.ts';
import { type CopiedRange, RangeBuilder, recordOverheadBytes } from './range-builder.ts';

export interface CopyPorts extends TranscodingPorts {
  /** Decompresses gzip or zstd in pieces, so that a batch of any size needs little memory. Throws CORRUPT_BATCH. */
  readonly decompressStream: (type: number, bytes: Uint8Array) => AsyncIterable<Uint8Array>;
}

export interface FetchedRecords {
  readonly records: Uint8Array | null;
  readonly abortedTransactions: readonly AbortedTransaction[] | null;
}

export interface RangeRequest {
  readonly fromOffset: number;
  /** The ranges end here at the latest. */
  readonly toOffset: number;
  readonly isDigestOnly: boolean;
  /** See `ListImportsResponse.large_record_bytes`. Default: 0. */
  readonly largeRecordBytes?: number;
  /** Receives each batch before its records, and whether compaction has removed offsets in it or just before it. */
  readonly onBatch: (batch: FetchedBatch, isCompacted: boolean) => void;
  /** Throws to stop, or returns to leave a gap. */
  readonly onUnstorable: (record: UnstorableRecord) => void;
}

export class UnstorableRecord extends Error {
  readonly offset: number;

  constructor(offset: number, fault: string) {
    super(`the record at offset ${offset} ${fault}`);
    this.offset = offset;
  }
}

const recordBytesMax = storedInflationLimits.inflatedBytesMax - recordOverheadBytes;
/** The highest `max.message.bytes`. */
const topicBytesMax = 15 * 1024 * 1024;
const wholeBytesMax = 8 * 1024 * 1024;
/** LZ4 and snappy cannot be read in pieces here, but they shrink data at most 255-fold. */
const unstreamedBytesMax = 512 * 1024 * 1024;
const anyTime = { nowMs: 0 };

/** Throws a DomainError or a KafkaError for a batch that cannot be read. */
export async function* readRanges(
  fetched: FetchedRecords,
  request: RangeRequest,
  ports: CopyPorts,
): AsyncGenerator<CopiedRange> {
  const { fromOffset, toOffset } = request;
  const builder = new RangeBuilder(fromOffset, request.isDigestOnly, ports);
  let nextOffset = fromOffset;
  for (const batch of fetchedBatches(fetched.records ?? new Uint8Array(0), fetched.abortedTransactions ?? [], ports)) {
    const { baseOffset, endOffset } = batch;
    if (endOffset <= nextOffset) continue;
    request.onBatch(batch, baseOffset > nextOffset || batch.recordCount < endOffset - baseOffset);
    if (batch.isDelivered && baseOffset < toOffset) {
      const copy = new BatchCopy(batch, builder, request, nextOffset);
      for await (const piece of plainPieces(batch, ports)) yield* copy.add(piece);
      copy.assertComplete();
    }
    nextOffset = Math.min(endOffset, toOffset);
    if (nextOffset === toOffset) break;
  }
  if (nextOffset > fromOffset) yield builder.take(nextOffset);
}

async function* plainPieces(
  { compression: type, records }: FetchedBatch,
  ports: CopyPorts,
): AsyncGenerator<Uint8Array> {
  if (type === compression.none) return yield records;
  const canStream = type === compression.gzip || type === compression.zstd;
  const bytesMax = canStream ? wholeBytesMax : unstreamedBytesMax;
  const limits = { ...storedInflationLimits, inflatedBytesMax: bytesMax, ratioFreeBytes: bytesMax };
  const whole = await decompress(type, records, ports, limits).catch((error: unknown) => {
    // The stream also accepts several frames and large windows, which a stored batch must not have.
    if (!canStream || !isDomainError(error)) throw error;
  });
  if (whole === undefined) yield* ports.decompressStream(type, records);
  else yield whole;
}

/** Adds the records of one batch to the builder, as their bytes arrive. */
class BatchCopy {
  readonly #batch: FetchedBatch;
  readonly #builder: RangeBuilder;
  readonly #request: RangeRequest;
  readonly #fromOffset: number;
  #previousOffset: number;
  #index = 0;
  /** The start of a record whose end has not arrived. */
  #pending: Uint8Array[] = [];
  #missingBytes = 0;

  constructor(batch: FetchedBatch, builder: RangeBuilder, request: RangeRequest, fromOffset: number) {
    this.#batch = batch;
    this.#builder = builder;
    this.#request = request;
    this.#fromOffset = fromOffset;
    this.#previousOffset = batch.baseOffset - 1;
    const logAppendTimeMs = batch.usesAppendTime && batch.maxTimestampMs >= 0 ? batch.maxTimestampMs : undefined;
    builder.beginBatch({ compressionType: storedCodecOf(batch.compression), logAppendTimeMs });
  }

  /** Yields the ranges that these records fill. */
  *add(piece: Uint8Array): Generator<CopiedRange> {
    const { baseOffset, endOffset, usesAppendTime, baseTimestampMs, maxTimestampMs } = this.#batch;
    this.#pending.push(piece);
    this.#missingBytes -= piece.length;
    if (this.#missingBytes > 0) return;
    const record = new RecordReader(this.#pending.length === 1 ? piece : concatBytes(this.#pending));
    while (record.missingBytes === 0) {
      record.next(this.#index++);
      const offset = baseOffset + record.offsetDelta;
      if (offset <= this.#previousOffset || offset >= endOffset)
        throw corruptBatch(`Kafka's batch at offset ${baseOffset} has a record with offset ${offset}`);
      this.#previousOffset = offset;
      if (offset < this.#fromOffset || offset >= this.#request.toOffset) continue;
      const timestampMs = usesAppendTime ? maxTimestampMs : baseTimestampMs + record.timestampDelta;
      const fault = faultOf(record, timestampMs, this.#request);
      if (fault !== undefined) {
        this.#request.onUnstorable(new UnstorableRecord(offset, fault));
        continue;
      }
      if (!this.#builder.fits(record)) yield this.#builder.take(offset);
      this.#builder.add(record, offset, timestampMs);
    }
    this.#pending = record.isLast ? [] : [record.rest];
    this.#missingBytes = record.missingBytes;
  }

  assertComplete(): void {
    const { baseOffset, recordCount } = this.#batch;
    if (this.#pending.length === 0 && this.#index === recordCount) return;
    throw corruptBatch(
      `Kafka's batch at offset ${baseOffset} does not have the ${recordCount} records that it declares`,
    );
  }
}

function faultOf(
  record: RecordReader,
  timestampMs: number,
  { largeRecordBytes = 0 }: RangeRequest,
): string | undefined {
  const { convertedBytes } = record;
  const bytesMax = Math.max(recordBytesMax, largeRecordBytes);
  if (convertedBytes > bytesMax) {
    const canRaise = largeRecordBytes > 0 && convertedBytes <= topicBytesMax;
    const advice = canRaise ? ", until you raise the gateway's limits.message-bytes to 16 MiB" : '';
    return `has ${convertedBytes} bytes; the limit is ${bytesMax}${advice}`;
  }
  if (!record.hasUtf8HeaderNames()) return 'has a header whose name is not UTF-8';
  const headersMax = headersMaxOf({ mayHaveLargeRecords: largeRecordBytes > 0 });
  return contentFault(record, false, headersMax) ?? timestampFault(timestampMs, anyTime);
}
