/**
 * Transcodes a produced Kafka batch into FleetMQ's format. Keys, values and headers are copied and never decoded.
 *
 * Invariant: the result has the same records in the same order, or the batch is refused as a whole. Offsets and
 * sequence numbers therefore mean the same in both formats.
 */
import {
  type BuildOptions,
  ClosedRecords,
  codecId,
  defaultBatchLimits,
  headerRoom,
  type InflationLimits,
  ordinaryBytesMax,
  requireCodec,
  storedInflationLimits,
  timestampBytesMax,
} from '@fleetmq/record';
import { inSlices, type RecordError, StepMeter, type Steps, viewOf } from '@fleetmq/shared';
import {
  attributeBits,
  compression,
  ensureCapacity,
  header,
  magic,
  noTimestamp,
  recordsPerStep,
  type TranscodingPorts,
} from './batch-layout.ts';
import { decompress, storedCodecOf } from './decompress.ts';
import { KafkaError, RefusedRecords } from './errors.ts';
import { EncodedTime, RecordReader } from './record-reader.ts';

/** A Kafka batch whose header and checksum are valid. */
export interface KafkaBatch {
  readonly compression: number;
  readonly isTransactional: boolean;
  /** -1 without a producer ID. */
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly baseTimestampMs: number;
  readonly recordCount: number;
  readonly records: Uint8Array;
}

export interface FromKafkaOptions {
  readonly producer: Omit<BuildOptions, 'codec'>;
  /** Refuses records without a key, as Kafka does in a compacted topic. */
  readonly requiresKeys: boolean;
  /** The approximate append time, which records without a timestamp will get. */
  readonly nowMs: number;
  /** Drops the records' timestamps unchecked, for a topic with LogAppendTime. */
  readonly usesAppendTime?: boolean | undefined;
  /** The maximum number of headers in a record. Default 1,000. */
  readonly headersMax?: number;
  /** How far the batch may be decompressed. Default: as far as a stored batch. */
  readonly inflationLimits?: InflationLimits;
  /** How far a timestamp may be from that time. By default there is no limit. */
  readonly timestampLimits?: Readonly<Record<'timestampBeforeMaxMs' | 'timestampAfterMaxMs', number | undefined>>;
}

const timestampRange = { minMs: -62_135_596_800_000, maxMs: 253_402_300_799_999 };
/** An upper bound on how much longer a record without headers becomes. */
const recordGrowthMax = timestampBytesMax + 4;

/** A refusal names at most this many records. */
const faultsMax = 1_000;

export type BatchSequence = Pick<KafkaBatch, 'producerId' | 'baseSequence'>;

/** Reads the sequence of a batch without checking the batch. Returns undefined if it has no producer ID. */
export function peekSequence(bytes: Uint8Array): BatchSequence | undefined {
  if (bytes.length < header.records) return undefined;
  const view = viewOf(bytes);
  const producerId = view.getBigInt64(header.producerId);
  return producerId < 0n ? undefined : { producerId, baseSequence: view.getInt32(header.baseSequence) };
}

/** Returns the fields by which a log takes a batch for a retry: producer ID, epoch, first sequence and record count. */
export function retryKeyOf(bytes: Uint8Array): string {
  return bytes.subarray(header.producerId, header.records).join();
}

/** Reads the `records` of a produce request, which must be exactly one batch. Throws a KafkaError. */
export function readKafkaBatch(bytes: Uint8Array, { crc32c }: TranscodingPorts): KafkaBatch {
  if (bytes.length > header.magic && bytes[header.magic] !== magic) {
    throw invalid(`message format ${bytes[header.magic]} is not supported: expected ${magic} (Kafka 0.11 and later)`);
  }
  const view = viewOf(bytes);
  if (bytes.length < header.records || view.getInt32(header.length) !== bytes.length - header.leaderEpoch) {
    throw invalid('a produce request must have exactly one record batch per partition');
  }
  if (crc32c(bytes.subarray(header.attributes)) !== view.getUint32(header.crc)) {
    throw new KafkaError('CORRUPT_MESSAGE', 'the checksum of the record batch is wrong');
  }
  const attributes = view.getInt16(header.attributes);
  if ((attributes & attributeBits.control) !== 0) throw invalid('only brokers can write control batches');
  const batch = {
    compression: attributes & attributeBits.compression,
    isTransactional: (attributes & attributeBits.transactional) !== 0,
    producerId: view.getBigInt64(header.producerId),
    producerEpoch: view.getInt16(header.producerEpoch),
    baseSequence: view.getInt32(header.baseSequence),
    baseTimestampMs: Number(view.getBigInt64(header.baseTimestamp)),
    recordCount: view.getInt32(header.recordCount),
    records: bytes.subarray(header.records),
  };
  const { recordCount, producerId } = batch;
  if (recordCount < 1 || view.getInt32(header.lastOffsetDelta) !== recordCount - 1) {
    throw invalid(`the batch declares ${recordCount} records, which does not match its offset range`);
  }
  if (recordCount > defaultBatchLimits.recordsMax) {
    const text = `the batch has ${recordCount} records; the limit is ${defaultBatchLimits.recordsMax}`;
    throw new KafkaError('MESSAGE_TOO_LARGE', text);
  }
  if (producerId >= 0n && (batch.producerEpoch < 0 || batch.baseSequence < 0)) {
    throw invalid('a batch with a producer ID needs an epoch and a sequence number');
  }
  return batch;
}

/** Returns an encoded RecordBatch, compressed if the Kafka batch was, unless it is large. Rejects with a KafkaError or a DomainError. */
export async function fromKafkaBatch(
  batch: KafkaBatch,
  options: FromKafkaOptions,
  ports: TranscodingPorts,
): Promise<Uint8Array> {
  const id = storedCodecOf(batch.compression);
  const isPlain = batch.compression === compression.none;
  const { inflationLimits = storedInflationLimits } = options;
  const source = isPlain ? batch.records : await decompress(batch.compression, batch.records, ports, inflationLimits);
  const converting = inSlices(ports.timers, convertRecords(source, batch, options, ports));
  const records = converting instanceof Promise ? await converting : converting;
  const mayBeLarge = inflationLimits.inflatedBytesMax > storedInflationLimits.inflatedBytesMax;
  const staysPlain = id === codecId.none || (mayBeLarge && records.byteLength > ordinaryBytesMax);
  const build = staysPlain ? options.producer : { ...options.producer, codec: requireCodec(ports.codecs, id) };
  const isSlow = records.isWorthBackground(build);
  return (isSlow ? await records.buildInBackground(build, ports.checksum) : records.build(build, ports.checksum)).bytes;
}

function* convertRecords(
  source: Uint8Array,
  { recordCount, baseTimestampMs }: KafkaBatch,
  options: FromKafkaOptions,
  ports: TranscodingPorts,
): Steps<ClosedRecords> {
  const meter = new StepMeter(recordsPerStep);
  const { requiresKeys, nowMs } = options;
  const record = new RecordReader(source);
  const time = new EncodedTime();
  let target = ports.allocate(headerRoom + source.length + Math.min(recordCount, source.length) * recordGrowthMax);
  let at = headerRoom;
  let firstTimestampMs = 0;
  let maxTimestampMs = 0;
  let hasUndated = false;
  const faults: RecordError[] = [];
  let hasBadTime = false;
  for (let index = 0; index < recordCount && faults.length < faultsMax; index++) {
    record.next(index);
    if (record.offsetDelta !== index) throw invalid(`record ${index} has the wrong offset delta`);
    const timestampMs = options.usesAppendTime ? noTimestamp : baseTimestampMs + record.timestampDelta;
    const fault = contentFault(record, requiresKeys, options.headersMax);
    const message = fault ?? timestampFault(timestampMs, options);
    if (message !== undefined) {
      faults.push({ index, message });
      hasBadTime ||= fault === undefined;
      continue;
    }
    time.set(timestampMs === noTimestamp ? undefined : timestampMs);
    if (timestampMs === noTimestamp) hasUndated = true;
    if (index === 0) firstTimestampMs = Math.max(0, timestampMs);
    if (timestampMs > maxTimestampMs) maxTimestampMs = timestampMs;

    target = ensureCapacity(ports, target, at, at + record.convertedBytes + time.length + 6);
    at = record.convert(target, at, time);
    if (meter.add(record.convertedBytes)) yield;
  }
  if (faults.length > 0) throw new RefusedRecords(hasBadTime ? 'INVALID_TIMESTAMP' : 'INVALID_RECORD', faults);
  if (!record.isLast) throw invalid(`the batch has more than the ${recordCount} records that it declares`);
  if (hasUndated && maxTimestampMs > 0) maxTimestampMs = Math.max(maxTimestampMs, Math.floor(nowMs));
  const facts = { byteLength: at - headerRoom, recordCount, firstTimestampMs, maxTimestampMs };
  return new ClosedRecords(target, undefined, facts);
}

export function contentFault(
  { keyLength, headerCount }: RecordReader,
  requiresKeys: boolean,
  headersMax: number = defaultBatchLimits.headersMax,
): string | undefined {
  if (requiresKeys && keyLength < 0) return 'has no key, but the topic is compacted';
  return headerCount > headersMax ? `has ${headerCount} headers; the limit is ${headersMax}` : undefined;
}

export function timestampFault(
  timestampMs: number,
  { nowMs, timestampLimits }: Pick<FromKafkaOptions, 'nowMs' | 'timestampLimits'>,
): string | undefined {
  if (timestampMs < timestampRange.minMs || timestampMs > timestampRange.maxMs)
    return `has timestamp ${timestampMs}, which is outside the years 1 to 9999`;
  if (timestampLimits === undefined || timestampMs === noTimestamp) return undefined;
  const isAfter = timestampMs > nowMs;
  const limitMs = isAfter ? timestampLimits.timestampAfterMaxMs : timestampLimits.timestampBeforeMaxMs;
  if (limitMs === undefined || Math.abs(timestampMs - nowMs) <= limitMs) return undefined;
  return `has timestamp ${timestampMs}, which exceeds message.timestamp.${isAfter ? 'after' : 'before'}.max.ms (${limitMs})`;
}

function invalid(message: string): KafkaError {
  return new KafkaError('INVALID_RECORD', message);
}
