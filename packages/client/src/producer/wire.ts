/**
 * Encodes ProduceBatch and streamed Produce requests, and decodes their responses. Batches go into a request as pieces,
 * without a copy.
 */

import { fromBinary } from '@bufbuild/protobuf';
import { ProduceBatchResponseSchema, ProduceResponseSchema } from '@fleetmq/gen/client/producer';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import {
  ProduceBatchRequestField,
  ProduceBatchResponseField,
  ProducePartitionDataField,
  ProducePartitionResponseField,
  ProduceRequestField,
  ProduceResponseField,
} from '@fleetmq/gen/fields';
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
  readonly hasDefaultTimes?: boolean;
}

export interface LoosePart {
  readonly topic: string;
  readonly partition: number;
  /** Unbatched records, as `looseRecords` returns them. */
  readonly records: Uint8Array;
  readonly identity: { readonly producerId: bigint; readonly producerEpoch: number } | undefined;
  /** Sent only with an identity. */
  readonly baseSequence: number;
  readonly hasDefaultTimes?: boolean;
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
  for (const { topic, partition, batch, hasDefaultTimes = false } of parts) {
    const place = encodeTopicPartition({ topic, partition });
    let batchLength = 0;
    for (const piece of batch) batchLength += piece.length;
    const flagLength = hasDefaultTimes ? 2 : 0;
    const length = 1 + varintSize(place.length) + place.length + flagLength + 1 + varintSize(batchLength) + batchLength;
    const lead = WireWriter.transient(64 + place.length);
    lead.bytesHeader(ProduceBatchRequestField.partitions, length);
    lead.bytesField(ProducePartitionDataField.topicPartition, place);
    lead.varintField(ProducePartitionDataField.defaultTimestamps, Number(hasDefaultTimes));
    lead.bytesHeader(ProducePartitionDataField.batch, batchLength);
    pieces.push(lead.finish(), ...batch);
  }
  return pieces;
}

/** Encodes a batch as a ProduceRequest, with unbatched records and the producer identity in separate fields. */
export function encodeProduce(
  head: ProduceHead,
  { topic, partition, records, identity, baseSequence, hasDefaultTimes = false }: LoosePart,
  correlationId: number,
  trace?: TraceHeaders,
): Uint8Array[] {
  const { clientId, transactionalId, acks, timeoutMs } = head;
  const place = encodeTopicPartition({ topic, partition });
  const writer = WireWriter.transient(256);
  writeText(writer, ProduceRequestField.clientId, clientId);
  writer.bytesField(ProduceRequestField.topicPartition, place);
  writer.presentVarintField(ProduceRequestField.acks, ackLevel(acks));
  writer.varintField(ProduceRequestField.inlineErrors, 1);
  writer.varintField(ProduceRequestField.customAckCount, customAckCount(acks));
  writer.bytesField(ProduceRequestField.timeout, encodeMs(timeoutMs));
  writer.varintField(ProduceRequestField.correlationId, correlationId);
  writer.varintField(ProduceRequestField.defaultTimestamps, Number(hasDefaultTimes));
  if (identity !== undefined) {
    writer.varint64Field(ProduceRequestField.producerId, identity.producerId);
    writer.varintField(ProduceRequestField.producerEpoch, identity.producerEpoch);
    writer.presentVarintField(ProduceRequestField.baseSequence, baseSequence);
  }
  if (transactionalId !== undefined) {
    writer.varintField(ProduceRequestField.transactional, 1);
    writeText(writer, ProduceRequestField.transactionalId, transactionalId);
  }
  if (trace !== undefined) {
    writeText(writer, ProduceRequestField.traceparent, trace.traceparent);
    writeText(writer, ProduceRequestField.tracestate, trace.tracestate ?? '');
  }
  return [writer.finish(), records];
}

function ackLevel(acks: Acks): AcknowledgmentLevel {
  return typeof acks === 'number' ? AcknowledgmentLevel.ACK_CUSTOM : ackLevels[acks];
}

function customAckCount(acks: Acks): number {
  return typeof acks === 'number' ? acks : 0;
}

function encodeHead({ clientId, transactionalId = '', acks, timeoutMs }: ProduceHead): Uint8Array {
  const writer = WireWriter.transient(64);
  writeText(writer, ProduceBatchRequestField.clientId, clientId);
  writeText(writer, ProduceBatchRequestField.transactionalId, transactionalId);
  writer.presentVarintField(ProduceBatchRequestField.acks, ackLevel(acks));
  writer.varintField(ProduceBatchRequestField.inlineErrors, 1);
  writer.bytesField(ProduceBatchRequestField.timeout, encodeMs(timeoutMs));
  writer.varintField(ProduceBatchRequestField.customAckCount, customAckCount(acks));
  return writer.finish();
}

export function decodeProduceBatchResponse(bytes: Uint8Array): WireResult & { readonly partitions: BatchResult[] } {
  const partitions: BatchResult[] = [];
  let hasError = false;
  visitFields(new WireReader(bytes), (field, reader) => {
    if (field === ProduceBatchResponseField.errorCode) hasError = true;
    if (field !== ProduceBatchResponseField.partitions) return;
    const result = { errorCode: 0, errorMessage: '', offset: 0n, logAppendTimeMs: 0n };
    visitFields(readMessage(reader, 'partitions'), (inner, value) => {
      if (inner === ProducePartitionResponseField.errorCode) hasError = true;
      else if (inner === ProducePartitionResponseField.offset) result.offset = readUint64(value, 'offset');
      else if (inner === ProducePartitionResponseField.logAppendTimeMs)
        result.logAppendTimeMs = readUint64(value, 'log_append_time_ms');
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
  [ProduceResponseField.errorCode]: property('errorCode', 'error_code', readUint32),
  [ProduceResponseField.offset]: property('offset', 'offset', readUint64),
  [ProduceResponseField.logAppendTime]: property('logAppendTimeMs', 'log_append_time', readUint64),
  [ProduceResponseField.correlationId]: property('correlationId', 'correlation_id', readUint64),
};

/** Decodes a ProduceResponse. There may be one per record, so only failures use the slower generated decoder. */
export function decodeProduceResponse(bytes: Uint8Array): StreamedResult {
  const result = { errorCode: 0, errorMessage: '', offset: 0n, logAppendTimeMs: 0n, correlationId: 0n };
  readFields(new WireReader(bytes), successFields, result);
  return result.errorCode === 0 ? result : { ...result, ...fromBinary(ProduceResponseSchema, bytes) };
}
