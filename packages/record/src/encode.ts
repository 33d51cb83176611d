/**
 * Writes the header fields of a batch. They always precede the records, although readers accept any order (header.ts).
 * The fields that only a leader sets belong to the trailer and are not written here.
 */
import { WireWriter } from '@fleetmq/shared';
import { batchField, batchMagic } from './layout.ts';
import { timestampBytesMax, writeTimestamp } from './timestamp.ts';

export interface BatchFields {
  readonly compressionType: number;
  readonly recordCount: number;
  /** Defaults to `recordCount - 1`, which is correct unless the offsets have gaps. */
  readonly lastOffsetDelta?: number;
  /** 0 if absent. */
  readonly firstTimestampMs: number;
  /** 0 if absent. */
  readonly maxTimestampMs: number;
  readonly crc: number;
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly continuedEpochs?: number | undefined;
  /** Set only when a stored batch is rewritten. */
  readonly usesAppendTime?: boolean;
  readonly attributes: number;
  readonly idempotencyKey: string;
}

const timestampScratch = new Uint8Array(timestampBytesMax);

/** Encodes a batch's header, which must be followed by its `records` entries or by `compressed_records`. */
export function encodeHeader(fields: BatchFields): Uint8Array {
  const writer = WireWriter.transient(128);
  writer.varintField(batchField.magic, batchMagic);
  writer.varintField(batchField.compressionType, fields.compressionType);
  writer.varintField(batchField.lastOffsetDelta, fields.lastOffsetDelta ?? fields.recordCount - 1);
  timestampField(writer, batchField.firstTimestamp, fields.firstTimestampMs);
  timestampField(writer, batchField.maxTimestamp, fields.maxTimestampMs);
  writer.varintField(batchField.crc32, fields.crc);
  writer.varintField(batchField.recordCount, fields.recordCount);
  writer.varint64Field(batchField.producerId, fields.producerId);
  writer.varintField(batchField.producerEpoch, fields.producerEpoch);
  writer.varintField(batchField.baseSequence, fields.baseSequence);
  writer.varintField(batchField.continuedEpochs, fields.continuedEpochs ?? 0);
  writer.varintField(batchField.attributes, fields.attributes);
  if (fields.usesAppendTime) writer.varintField(batchField.usesAppendTime, 1);
  if (fields.idempotencyKey !== '') {
    writer.textField(batchField.idempotencyKey, fields.idempotencyKey);
  }
  return writer.finish();
}

function timestampField(writer: WireWriter, field: number, timestampMs: number): void {
  if (timestampMs === 0) return;
  writer.bytesField(field, timestampScratch.subarray(0, writeTimestamp(timestampScratch, 0, timestampMs)));
}
