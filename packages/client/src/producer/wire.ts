/**
 * Encodes ProduceBatch and streamed Produce requests, and decodes their responses. Batches go into a request as pieces,
 * without a copy.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { ProduceBatchResponseSchema, ProduceResponseSchema } from '@fleetmq/gen/client/producer';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import {
  encodeMs,
  encodeTopicPartition,
  type FieldTable,
  property,
  readFields,
  readMessage,
  readUint32,
  readUint64,
  type TraceHeaders,
  varintSize,
  visitFields,
  WireReader,
  WireWriter,
  writeText,
} from '@fleetmq/shared';
import type { WireResult } from '../rpc/errors.ts';
import { type Acks, ackLevels } from './acks.ts';

export interface ProducePart {
  readonly topic: string;
  readonly partition: number;
  /** The RecordBatch, as pieces. */
  readonly batch: readonly Uint8Array[];
}

export interface LoosePart {
  readonly topic: string;
  readonly partition: number;
  /** Unbatched records, as `looseRecords` returns them. */
  readonly records: Uint8Array;
  readonly identity: { readonly producerId: bigint; readonly producerEpoch: number } | undefined;
  /** Sent only with an identity. */
  readonly baseSequence: number;
}

export interface ProduceHead {
  readonly clientId: string;
  /** Undefined outside a transaction. */
  readonly transactionalId?: string | undefined;
  readonly acks: Acks;
  /** How long the server waits for acknowledgments, in milliseconds. */
  readonly timeoutMs: number;
}

/** Encodes a ProduceBatchRequest. */
export function encodeProduceBatch(head: ProduceHead, parts: readonly ProducePart[]): Uint8Array[] {
  const pieces = [encodeHead(head)];
  for (const { topic, partition, batch } of parts) {
    const place = encodeTopicPartition({ topic, partition });
    let batchLength = 0;
    for (const piece of batch) batchLength += piece.length;
    const length = 1 + varintSize(place.length) + place.length + 1 + varintSize(batchLength) + batchLength;
    const lead = WireWriter.transient(64 + place.length)
      .bytesHeader(3, length)
      .bytesField(1, place)
      .bytesHeader(2, batchLength);
    pieces.push(lead.finish(), ...batch);
  }
  return pieces;
}

/** Encodes a batch as a ProduceRequest, with unbatched records and the producer identity in separate fields. */
export function encodeProduce(
  head: ProduceHead,
  { topic, partition, records, identity, baseSequence }: LoosePart,
  correlationId: number,
  trace?: TraceHeaders,
): Uint8Array[] {
  const { clientId, transactionalId, acks, timeoutMs } = head;
  const place = encodeTopicPartition({ topic, partition });
  const writer = writeText(WireWriter.transient(256), 2, clientId)
    .bytesField(3, place)
    .varintField(5, ackLevel(acks))
    .varintField(6, customAckCount(acks))
    .bytesField(7, encodeMs(timeoutMs))
    .varintField(9, correlationId);
  if (identity !== undefined) {
    writer.varint64Field(10, identity.producerId).varintField(11, identity.producerEpoch).varintField(12, baseSequence);
  }
  if (transactionalId !== undefined) writeText(writer.varintField(13, 1), 14, transactionalId);
  if (trace !== undefined) writeText(writeText(writer, 15, trace.traceparent), 16, trace.tracestate ?? '');
  return [writer.finish(), records];
}

function ackLevel(acks: Acks): AcknowledgmentLevel {
  return typeof acks === 'number' ? AcknowledgmentLevel.ACK_CUSTOM : ackLevels[acks];
}

function customAckCount(acks: Acks): number {
  return typeof acks === 'number' ? acks : 0;
}

function encodeHead({ clientId, transactionalId = '', acks, timeoutMs }: ProduceHead): Uint8Array {
  return writeText(writeText(WireWriter.transient(64), 2, clientId), 7, transactionalId)
    .varintField(4, ackLevel(acks))
    .bytesField(5, encodeMs(timeoutMs))
    .varintField(6, customAckCount(acks))
    .finish();
}

export function decodeProduceBatchResponse(bytes: Uint8Array): WireResult & { readonly partitions: BatchResult[] } {
  const partitions: BatchResult[] = [];
  let hasError = false;
  visitFields(new WireReader(bytes), (field, reader) => {
    if (field === 1) hasError = true;
    if (field !== 3) return;
    const result = { errorCode: 0, errorMessage: '', offset: 0n, logAppendTimeMs: 0n };
    visitFields(readMessage(reader, 'partitions'), (inner, value) => {
      if (inner === 2) hasError = true;
      else if (inner === 4) result.offset = readUint64(value, 'offset');
      else if (inner === 5) result.logAppendTimeMs = readUint64(value, 'log_append_time_ms');
    });
    partitions.push(result);
  });
  // The generated decoder is several times slower, so it reads only the responses that have errors.
  return hasError ? fromBinary(ProduceBatchResponseSchema, bytes) : { errorCode: 0, errorMessage: '', partitions };
}

/** What a server reports about one batch. */
export interface BatchResult extends WireResult {
  readonly offset: bigint;
  readonly logAppendTimeMs: bigint;
}

export interface StreamedResult extends BatchResult {
  readonly correlationId: bigint;
}

const successFields: FieldTable<StreamedResult> = {
  1: property('errorCode', 'error_code', readUint32),
  3: property('offset', 'offset', readUint64),
  5: property('logAppendTimeMs', 'log_append_time', readUint64),
  7: property('correlationId', 'correlation_id', readUint64),
};

/** Decodes a ProduceResponse. There may be one per record, so only failures use the slower generated decoder. */
export function decodeProduceResponse(bytes: Uint8Array): StreamedResult {
  const result = { errorCode: 0, errorMessage: '', offset: 0n, logAppendTimeMs: 0n, correlationId: 0n };
  readFields(new WireReader(bytes), successFields, result);
  return result.errorCode === 0 ? result : { ...result, ...fromBinary(ProduceResponseSchema, bytes) };
}
